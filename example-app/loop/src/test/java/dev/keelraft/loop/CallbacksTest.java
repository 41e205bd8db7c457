package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The page's table of failures holds for any exception: Kotlin and Lombok throw checked ones that no method declares. */
class CallbacksTest {
    private final Group group = new Group();
    private String failing = "";
    private Throwable failure = new Throwable();

    static Stream<Throwable> failures() {
        return Stream.of(
                new TimeoutException("planned"),
                new IOException("planned"),
                new AssertionError("planned"),
                new NoClassDefFoundError("planned"));
    }

    @SuppressWarnings("unchecked")
    private <T extends Throwable> boolean enter(String callback) throws T {
        if (callback.equals(failing)) {
            throw (T) failure;
        }
        return false;
    }

    private AsyncLoop start(String callback, Throwable thrown) {
        group.start(1L, 2L, 3L).stop(1);
        group.start(1, group.member(1).disk, new Failing());
        group.tick(50);
        group.call(group.call(1, RawNode::leader), node -> node.transferLeadership(1));
        group.tick(2);
        group.isLost = (to, packet) -> to == 3 && enter("send");
        group.compaction = new Compaction() {
            @Override
            public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
                return !enter("isDue");
            }

            @Override
            public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
                enter("releaseUpTo");
                return defaultIndex;
            }
        };
        failing = callback;
        failure = thrown;
        return group.member(1).loop;
    }

    @ParameterizedTest
    @MethodSource("failures")
    void the_transport_and_a_snapshot_cost_only_a_warning(Throwable thrown) {
        AsyncLoop loop = start("", thrown);
        for (String callback : List.of("send", "capture", "writeTo", "close", "isDue", "releaseUpTo")) {
            failing = callback;
            group.warnings.clear();
            group.tick(600);

            group.write(3, 1);

            assertThat(group.warnings).as(callback).anyMatch(line -> line.matches("member 1 cannot .*planned"));
            assertThat(loop.stopped()).as(callback).isNotDone();
        }
    }

    @ParameterizedTest
    @MethodSource("failures")
    void a_query_and_a_call_fail_alone(Throwable thrown) {
        AsyncLoop loop = start("query", thrown);

        assertThat(group.settled(loop.read(new byte[1], ReadPolicy.LINEARIZABLE))
                        .kind())
                .isEqualTo(Kind.INVALID);
        assertThatThrownBy(() -> group.call(1, node -> enter("query"))).hasCause(thrown);
        group.write(1, 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"apply", "applyChange"})
    void a_checked_exception_of_the_machine_stops_the_member(String callback) {
        AsyncLoop loop = start(callback, new TimeoutException("planned"));

        CompletableFuture<? extends Outcome<?>> outcome = callback.equals("apply")
                ? loop.propose(new byte[1])
                : loop.changeMembers(ConfChange.of(new ConfChange.Change(ChangeType.ADD_LEARNER, 4)));

        assertThat(group.settled(outcome).kind()).isEqualTo(Kind.UNKNOWN);
        assertThatThrownBy(() -> group.settled(loop.stopped())).hasRootCauseMessage("planned");
    }

    @ParameterizedTest
    @ValueSource(strings = {"send", "capture", "writeTo"})
    void a_full_heap_stops_the_member(String callback) {
        AsyncLoop loop = start(callback, new OutOfMemoryError("planned"));

        group.settled(group.propose(1, 1));

        assertThatThrownBy(() -> group.settled(loop.stopped())).hasRootCauseMessage("planned");
    }

    @Test
    void a_start_that_fails_with_a_checked_exception_closes_the_log() {
        start("clear", new TimeoutException("planned"));
        group.stop(1);

        assertThatThrownBy(() -> group.start(1, group.member(1).disk, new Failing()))
                .hasMessage("planned");
        group.start(1, group.member(1).disk, new Tally());
    }

    @ParameterizedTest
    @ValueSource(longs = {360_000, 100_000_000, 1L << 32})
    void a_jump_of_the_clock_ends_the_lease_and_is_named(long ticks) {
        group.settings = config -> config.leaseReads(true);
        group.start(1L, 2L, 3L).write(1, 1);
        group.read(1); // Its round of heartbeats begins the lease.
        group.isolate(1);
        assertThat(group.settled(group.member(1).loop.read(new byte[1], ReadPolicy.LEASE))
                        .kind())
                .isEqualTo(Kind.OK);

        group.clock = () -> ticks;

        assertThat(group.settled(group.member(1).loop.read(new byte[1], ReadPolicy.LEASE))
                        .kind())
                .isEqualTo(Kind.UNAVAILABLE);
        assertThat(group.warnings).singleElement().asString().contains("paused", "Builder.clock");
    }

    private final class Failing extends Tally {
        @Override
        public byte[] apply(long index, byte[] command) {
            enter("apply");
            return command;
        }

        @Override
        public void applyChange(ConfChange change, ConfState members) {
            enter("applyChange");
        }

        @Override
        public byte[] query(byte[] question) {
            enter("query");
            return question;
        }

        @Override
        public void clear() {
            enter("clear");
        }

        @Override
        public Capture capture() {
            enter("capture");
            return new Capture() {
                @Override
                public void writeTo(OutputStream snapshot) throws IOException {
                    enter("writeTo");
                    snapshot.write(new byte[Integer.BYTES]);
                }

                @Override
                public void close() {
                    enter("close");
                }
            };
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void a_callback_that_waits_for_its_own_loop_fails_alone() {
        AsyncLoop loop = group.start(1L, 2L, 3L).member(1).loop;

        var joined = loop.propose(new byte[1])
                .thenApply(_ -> loop.read(new byte[1], ReadPolicy.LINEARIZABLE)
                        .thenApply(Outcome::kind)
                        .join());
        var called = loop.call(_ -> loop.stopped().join());

        assertThatThrownBy(() -> group.settled(joined)).hasMessageContaining("use thenCompose");
        assertThatThrownBy(() -> group.settled(called)).hasMessageContaining("use thenCompose");
        group.write(1, 1);
    }

    @Test
    void a_probe_of_the_stop_leaves_nothing_on_the_heap_and_ends_no_other_wait() {
        AsyncLoop loop = group.start(1L).member(1).loop;
        CompletableFuture<Boolean> waiting = loop.stopped();

        assertThat(loop.stopped()).isSameAs(waiting);
        loop.stopped().cancel(true);
        loop.stopped().complete(true);
        loop.stopped().completeExceptionally(new TimeoutException());
        assertThat(loop.stopped().orTimeout(1, TimeUnit.DAYS).cancel(true)).isTrue();
        assertThat(loop.stopped().completeOnTimeout(true, 1, TimeUnit.DAYS).cancel(true))
                .isTrue();

        assertThat(waiting).isNotDone();
        group.stop(1);
        assertThat(waiting).isCompletedWithValue(false);
    }
}
