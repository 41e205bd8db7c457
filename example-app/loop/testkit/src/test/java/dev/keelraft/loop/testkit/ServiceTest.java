package dev.keelraft.loop.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The simulator judges a user's state machine without a model. */
class ServiceTest {
    private static final SimulationOptions SHORT =
            SimulatedLoop.OPTIONS.withMillis(8_000).withThinkMillis(100);

    @Test
    void a_right_service_passes_under_the_hosts_of_the_testkit() {
        for (long seed = 1; seed <= 5; seed++) {
            Report report = Simulation.run(Accounts.in(SimulationOptions.defaults(), Accounts::new), seed);
            report.check();
            assertThat(report.operations()).isPositive();
        }
    }

    @Test
    void a_field_that_the_snapshot_omits_is_found() {
        assertThat(failure(() -> new Accounts() {
                    @Override
                    public byte[] snapshot() {
                        byte[] all = super.snapshot();
                        ByteBuffer.wrap(all).putLong(0);
                        return all;
                    }
                }))
                .contains("put its whole state into a snapshot");
    }

    @Test
    void a_restore_that_keeps_old_state_is_found() {
        assertThat(failure(() -> new Accounts() {
                    @Override
                    public void restore(byte[] snapshot) {
                        load(snapshot);
                    }
                }))
                .contains("replace its whole state");
    }

    @Test
    void a_result_that_depends_on_the_member_is_found() {
        AtomicInteger members = new AtomicInteger();
        assertThat(failure(() -> new Accounts() {
                    private final int member = members.incrementAndGet();

                    @Override
                    public byte[] apply(long index, byte[] command) {
                        return index % 20 == 0 ? new byte[member] : super.apply(index, command);
                    }
                }))
                .contains("not on its member");
    }

    @Test
    void a_query_that_changes_the_state_is_found() {
        assertThat(failure(() -> new Accounts() {
                    @Override
                    public byte[] query(byte[] question) {
                        receipts++;
                        return super.query(question);
                    }
                }))
                .contains("earlier queries");
    }

    @Test
    void a_broken_invariant_is_found_with_its_command() {
        assertThat(failure(() -> new Accounts() {
                    @Override
                    void add(byte account, int coins) {
                        super.add(account, account == 3 ? 1 : coins);
                    }
                }))
                .contains("the invariant is broken after the command \"0x03");
    }

    @Test
    void an_exception_is_shown_with_its_command() {
        assertThat(failure(() -> new Accounts() {
                    @Override
                    void add(byte account, int coins) {
                        throw new IllegalStateException("no account");
                    }
                }))
                .contains("apply of \"0x", "no account");
    }

    @Test
    void a_wrong_set_up_is_named() {
        Accounts shared = new Accounts();
        assertThat(failure(() -> shared)).contains("each call must make a new one");
        assertThat(Simulation.run(SHORT.withService(Accounts::new, random -> new byte[0], random -> new byte[1]), 1)
                        .toString())
                .contains("empty command");
        assertThat(Simulation.run(SHORT.withMachines(Accounts::new), 1).toString())
                .contains("use withService");
    }

    private static String failure(Supplier<Accounts> machines) {
        return LongStream.rangeClosed(1, 20)
                .mapToObj(seed -> Simulation.run(Accounts.in(SHORT, machines), seed))
                .filter(report -> report.violation().isPresent())
                .map(Report::toString)
                .findFirst()
                .orElse("no run fails");
    }
}
