package dev.keelraft.loop.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Machine;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link SimulatedLoop#withService} judges a user's {@link Machine}. */
class MachineTest {
    @Test
    void a_right_machine_passes() {
        assertThat(failure(Counters::new)).isEqualTo("no run fails");
    }

    @Test
    void a_capture_that_shares_the_state_is_found() {
        assertThat(failure(() -> new Counters() {
                    @Override
                    public Capture capture() {
                        return out -> out.write(counts);
                    }
                }))
                .contains("copy or pin the state in capture()");
    }

    @Test
    void a_clear_that_leaves_a_part_is_found() {
        assertThat(failure(() -> new Counters() {
                    @Override
                    public void clear() {
                        Arrays.fill(counts, 1, counts.length, (byte) 0);
                    }
                }))
                .contains("clear() has left a part of the state");
    }

    @Test
    void a_machine_that_changes_its_command_or_keeps_its_result_passes() {
        assertThat(failure(() -> new Counters() {
                    @Override
                    public byte[] apply(long index, byte[] command) {
                        super.apply(index, command);
                        command[0] = -1;
                        return counts;
                    }
                }))
                .isEqualTo("no run fails");
    }

    @Test
    void an_exception_of_apply_is_shown_with_its_command() {
        assertThat(failure(() -> new Counters() {
                    @Override
                    public byte[] apply(long index, byte[] command) {
                        if (command[0] == 3 && counts[3] == 4) {
                            throw new IllegalStateException("planned");
                        }
                        return super.apply(index, command);
                    }
                }))
                .contains("apply of \"0x03", "planned")
                .doesNotContain("restore has failed");
    }

    private static String failure(Supplier<Counters> machines) {
        SimulationOptions options = SimulatedLoop.withService(
                        machines,
                        random -> new byte[] {(byte) random.nextInt(4)},
                        random -> new byte[] {(byte) random.nextInt(4)},
                        counters -> true)
                .withMillis(8_000)
                .withThinkMillis(100);
        return LongStream.rangeClosed(1, 5)
                .mapToObj(seed -> Simulation.run(options, seed))
                .filter(report -> report.violation().isPresent())
                .map(Report::toString)
                .findFirst()
                .orElse("no run fails");
    }

    private static class Counters implements Machine {
        final byte[] counts = new byte[4];

        @Override
        public byte[] apply(long index, byte[] command) {
            return new byte[] {++counts[command[0]]};
        }

        @Override
        public byte[] query(byte[] question) {
            return new byte[] {counts[question[0]]};
        }

        @Override
        public Capture capture() {
            byte[] copy = counts.clone();
            return out -> out.write(copy);
        }

        @Override
        public void clear() {
            Arrays.fill(counts, (byte) 0);
        }

        @Override
        public void restore(InputStream snapshot) throws IOException {
            snapshot.readNBytes(counts, 0, counts.length);
        }
    }

    @Test
    void a_change_without_members_reaches_the_machine_and_its_replay() {
        assertThat(failure(() -> new Counters() {
                    @Override
                    public void applyChange(ConfChange change, ConfState members) {
                        counts[0] = (byte) change.changes().getFirst().nodeId();
                    }
                }))
                .contains("applyChange of", "NoSuchElementException");
    }

    @Test
    void a_state_that_depends_on_each_change_passes_unless_its_snapshot_lacks_that() {
        class Digesting extends Counters {
            @Override
            public void applyChange(ConfChange change, ConfState members) {
                counts[1] += (byte) (members.voters().size() + change.changes().size());
            }
        }
        class Forgetting extends Counters {
            private byte voters;

            @Override
            public void applyChange(ConfChange change, ConfState members) {
                voters = (byte) members.voters().size();
            }

            @Override
            public byte[] query(byte[] question) {
                return new byte[] {voters};
            }

            @Override
            public void clear() {
                super.clear();
                voters = 0;
            }
        }

        assertThat(failure(Digesting::new)).isEqualTo("no run fails");
        assertThat(failure(Forgetting::new)).contains("restored from a snapshot");
    }

    @Test
    void a_clock_that_seldom_advances_is_not_blamed_on_clear() {
        int[] readings = {0};

        assertThat(failure(() -> new Counters() {
                    @Override
                    public byte[] apply(long index, byte[] command) {
                        return new byte[] {(byte) (readings[0]++ / 130)};
                    }
                }))
                .contains("STATE_MACHINE_SAFETY")
                .doesNotContain("clear() has left");
    }

    @Test
    void an_invariant_that_asserts_is_reported_by_that_name() {
        SimulationOptions options =
                SimulatedLoop.withService(Counters::new, _ -> new byte[1], _ -> new byte[1], counters -> {
                    assertThat(counters.counts[0]).isLessThan((byte) 3);
                    return true;
                });

        assertThat(Simulation.run(options, 1).toString())
                .contains("STATE_MACHINE_SAFETY: the invariant is broken after", "less than");
    }

    @ParameterizedTest
    @CsvSource({"30, true", "500, true", "100, false"})
    void a_program_may_propose_or_read_by_a_timer(int millis, boolean proposes) {
        SimulationOptions options = SimulatedLoop.withService(
                        Counters::new, _ -> new byte[1], _ -> new byte[1], _ -> true)
                .withMillis(3_000)
                .withHostsOfRun(() -> SimulatedLoop.hosts(site -> new Program() {
                    @Override
                    public void start(AsyncLoop loop, Wal wal) {
                        var _ = proposes
                                ? loop.propose(new byte[] {1})
                                : loop.read(new byte[1], ReadPolicy.LINEARIZABLE);
                        site.later(millis, () -> start(loop, wal));
                    }
                }));

        Simulation.check(options, millis);
    }
}
