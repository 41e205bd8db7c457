package dev.keelraft.multiraft.internal.disk;

import static dev.keelraft.multiraft.internal.loop.VirtualCluster.BUDGET;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.FOUNDERS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.snapshots.SnapshotReceiver;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots that hang, fail, do not fit, or meet a close. */
class CopyTroubleTest {
    private static final int PADDING = 100;

    private interface Hook<S> {
        /** Returns how many bytes of the padding it has written or read. */
        int run(S stream) throws IOException;
    }

    private Hook<OutputStream> inWriteTo = out -> 0;
    private Hook<InputStream> inStage = in -> 0;

    /** The captures and the staged states that have not ended, by process. */
    private final int[] captures = new int[4];

    private final int[] staged = new int[4];

    @SuppressWarnings("NullAway.Init")
    private VirtualCluster cluster;

    private void start(int groups, boolean isOnDisk) {
        cluster = new VirtualCluster(groups, new Limits(BUDGET, 100, 10), Hooked::new, 1, isOnDisk);
    }

    private void write(int rounds) {
        for (int i = 0; i < rounds; i++) {
            cluster.writeAll(1000);
            cluster.pass(TICK);
        }
    }

    /** Lets process 3 return, which then needs a snapshot of each group. */
    private void returnBehind(int groups) {
        start(groups, false);
        cluster.kill(3);
        write(12);
        cluster.pass(5 * TIMEOUT);
        cluster.startAndGreet(3);
    }

    /** Lets the other jobs of the cluster run while this one takes twenty timeouts. */
    private int takeLong(boolean progresses, Hook<Integer> oneByte) throws IOException {
        for (int i = 0; i < 5; i++) {
            cluster.pass(4 * TIMEOUT);
            if (progresses) {
                oneByte.run(i);
            }
        }
        return progresses ? 5 : 0;
    }

    @ParameterizedTest
    @CsvSource({
        "Capture.writeTo, false",
        "Capture.writeTo, true",
        "StateMachine.stage, false",
        "StateMachine.stage, true"
    })
    void a_long_copy_is_named_once_and_only_if_it_makes_no_progress(String method, boolean progresses) {
        returnBehind(1);
        List<Long> slow = new ArrayList<>();
        if (method.equals("Capture.writeTo")) {
            inWriteTo = out -> cluster.current.id != 3 || !slow.isEmpty() || !slow.add(3L)
                    ? 0
                    : takeLong(progresses, i -> {
                        out.write(0);
                        return 1;
                    });
        } else {
            inStage = in -> !slow.isEmpty() || !slow.add(3L) ? 0 : takeLong(progresses, i -> in.read());
        }

        for (int i = 0; i < 100 && slow.isEmpty(); i++) {
            cluster.leaderOf(0).gateway().write(0, NumberSet.add(0, "x".repeat(1000)), outcome -> {});
            cluster.until(TICK, () -> !slow.isEmpty());
        }
        cluster.pass(TIMEOUT);

        assertThat(slow).isNotEmpty();
        assertThat(cluster.member(3).warnings)
                .isEqualTo(
                        progresses
                                ? List.of()
                                : List.of(
                                        method + " of group 0 hangs: it has made no progress for 5 election timeouts"));
        assertThat(cluster.member(3).conditions.contains(method + " of group 0 no longer hangs"))
                .isEqualTo(!progresses);
        assertThat(cluster.member(1).warnings).isEmpty();
    }

    @Test
    @LongRun
    void each_state_that_cannot_be_written_is_named_once_and_at_a_bounded_rate() {
        start(20, false);
        inWriteTo = out -> {
            throw new IOException("a bad sector");
        };
        long begin = cluster.now;
        write(12);
        List<String> warnings = cluster.member(1).warnings;
        assertThat(warnings)
                .hasSizeBetween(
                        Watchdog.MAX_LINES_AT_ONCE,
                        Watchdog.MAX_LINES_AT_ONCE + 1 + (int) (cluster.now - begin) / TIMEOUT);

        write(300);

        assertThat(warnings).hasSize(20).doesNotHaveDuplicates().allMatch(line -> line.contains("a bad sector"));
    }

    @Test
    void a_copy_that_does_not_fit_is_named_once_by_its_receiver() throws IOException {
        start(3, false);
        cluster.member(3).fill(true);
        for (int attempt = 0; attempt < 6; attempt++) {
            Offer.Intake intake = cluster.host(3).admit(offer(attempt % 3)).orElseThrow();
            assertThatThrownBy(() -> {
                        try (OutputStream out = intake.create()) {
                            out.write(new byte[1 << 20]);
                        }
                    })
                    .isInstanceOf(IOException.class);
            intake.finish(false, result -> {});
            cluster.pass(TICK);
        }

        assertThat(cluster.member(3).warnings)
                .singleElement()
                .asString()
                .contains("cannot write a received snapshot", "No space");
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, true, false",
        "capture, false, true",
        "writeTo, false, true",
        "the file, false, false",
        "the file in another exception, false, false",
        "the file without an exception, false, false"
    })
    void an_export_tells_a_failure_of_the_state_from_one_of_its_file(String failing, boolean isSent, boolean isOwn) {
        start(1, true);
        write(1);
        VirtualCluster.Member leader = cluster.leaderOf(0);
        leader.database.orElseThrow().refusesCapture = failing.equals("capture");
        leader.disk.fill(failing.startsWith("the file"));
        inWriteTo = out -> {
            if (failing.equals("writeTo")) {
                throw new IOException("a bad sector");
            } else if (failing.endsWith("without an exception")) {
                new PrintStream(out).write(new byte[1 << 20], 0, 1 << 20);
                return PADDING;
            }
            try {
                out.write(new byte[1 << 20]);
            } catch (IOException e) {
                if (failing.endsWith("another exception")) {
                    throw new IllegalStateException("the scan has failed");
                }
                throw e;
            }
            return 0;
        };
        List<Export> exports = new ArrayList<>();

        cluster.group((int) leader.id, 0).state.export(Snapshot.NONE, exports::add);
        cluster.pass(2 * TICK);

        assertThat(exports).hasSize(1);
        assertThat(exports.get(0).outgoing().isPresent()).isEqualTo(isSent);
        assertThat(exports.get(0).stateFailure().isPresent()).isEqualTo(isOwn);
        assertThat(leader.warnings).hasSize(isSent ? 0 : 1).allMatch(line -> line.contains("No space") != isOwn);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_silent_stream_gives_its_place_to_the_next_offer_and_a_slow_one_does_not(boolean progresses)
            throws IOException {
        returnBehind(1);
        Offer.Intake intake = cluster.host(3).admit(offer(0)).orElseThrow();
        OutputStream stream = intake.create();
        for (int i = 0; i < SnapshotReceiver.SILENT_TIMEOUTS + 3; i++) {
            if (progresses) {
                stream.write(0);
            }
            cluster.pass(TIMEOUT);
        }
        assertThat(cluster.hasAll(3)).isEqualTo(!progresses);
        assertThat(cluster.member(3).warnings.toString().contains("the arrival of a snapshot of group 0 hangs"))
                .isEqualTo(!progresses);

        if (!progresses) {
            assertThatThrownBy(() -> stream.write(0)).hasMessageContaining("this copy has ended");
        }
        stream.close();
        List<Offer.Result> results = new ArrayList<>();
        intake.finish(!progresses, results::add);
        cluster.pass(TIMEOUT);

        assertThat(results).containsExactly(Offer.Result.FAILED);
        assertThat(cluster.hasAll(3)).isTrue();
        assertThat(intake.path()).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "false, 1", "false, 2", "true, 0"})
    void a_close_ends_each_capture_and_each_staged_state(boolean isCapture, int millis) {
        returnBehind(3);
        int[] open = isCapture ? captures : staged;
        cluster.member(3).diskMillis = 3;
        if (isCapture) {
            cluster.pass(2 * TIMEOUT);
            for (int i = 0; i < 10; i++) {
                cluster.writeAll(1000);
            }
        }
        assertThat(cluster.until(5 * TIMEOUT, () -> open[3] > 0)).isTrue();
        cluster.pass(millis);
        assertThat(open[3]).isPositive();

        cluster.kill(3);
        cluster.host(3).close();

        assertThat(List.of(captures[3], staged[3])).containsOnly(0);
    }

    private static Offer offer(long group) {
        Snapshot snapshot = new Snapshot(50, 2, ConfState.of(FOUNDERS), new byte[0]);
        return new Offer(
                group, new Message(MessageType.INSTALL_SNAPSHOT, 1, 3, 2, new Body.InstallSnapshot(snapshot)), 0, 0);
    }

    private final class Hooked implements StateMachine {
        private final StateMachine numbers = new NumberSet();

        @Override
        public byte[] apply(long index, byte[] command) {
            return numbers.apply(index, command);
        }

        @Override
        public byte[] query(byte[] query) {
            return numbers.query(query);
        }

        @Override
        public Capture capture() {
            int process = (int) cluster.current.id;
            Capture capture = numbers.capture();
            captures[process]++;
            return new Capture() {
                @Override
                public void writeTo(OutputStream out) throws IOException {
                    int written = inWriteTo.run(out);
                    if (written < PADDING) {
                        out.write(new byte[PADDING - written]);
                        capture.writeTo(out);
                    }
                }

                @Override
                public void close() {
                    captures[process]--;
                }
            };
        }

        @Override
        public Staged stage(InputStream in) throws IOException {
            int process = (int) cluster.current.id;
            in.skipNBytes(PADDING - inStage.run(in));
            Staged state = numbers.stage(in);
            staged[process]++;
            return new Staged() {
                @Override
                public void install() {
                    staged[process]--;
                    state.install();
                }

                @Override
                public void discard() {
                    staged[process]--;
                }
            };
        }
    }
}
