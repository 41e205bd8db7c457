package dev.keelraft.host.overload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.simulator.internal.Line;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The simulation of overload. A seed chooses what limits the group, the round trip, where the commands arrive, and how
 * many times the capacity they are. Nothing is broken.
 */
@Sampled
@ExtendWith(QuietHosts.class)
class OverloadTest {
    private static final int SECONDS = 12;
    private static final long TIMEOUT_SECONDS =
            HostOptions.defaults().requestTimeout().toSeconds();

    @Test
    void a_group_under_overload_refuses_what_it_cannot_do_and_serves_the_rest() {
        Seeds.of(1, 4).forEach(OverloadTest::run);
    }

    private static void run(long seed) {
        Dice dice = new Dice(seed);
        Workers hosts = new Workers(seed, 0, UnaryOperator.identity());
        boolean isLine = seed % 2 == 0;
        int capacity = dice.between(40, 300);
        int bytes = isLine ? dice.between(1_000, 4_000) : 16;
        int times = dice.between(2, 10);
        long delay = dice.between(0, 50);
        long member = 1 + seed / 2 % 2;
        String story = "-Dkeel.seed=" + seed + ": " + times + " times " + capacity + " commands a second at member "
                + member + ", limited by the " + (isLine ? "line" : "state machine") + ", delay " + delay + " ms";
        Map<Long, Line> lines = hosts.narrow(delay, isLine ? (long) capacity * bytes / 1000 : 1 << 20);
        hosts.commandNanos = isLine ? 0 : TimeUnit.SECONDS.toNanos(1) / capacity;
        RaftGroup<Work> group = hosts.group(member);
        long session = hosts.answer(group.openSession());
        long term = Workers.termOf(hosts.groups);
        long before = hosts.answer(group.read(Work::count));

        long millis = SECONDS * 1000L;
        AtomicLong number = new AtomicLong();
        Offer greedy = new Offer(hosts.network, times * capacity, millis, () -> group.propose(new byte[bytes]));
        Offer modest = new Offer(
                hosts.network,
                1,
                millis,
                () -> group.propose(new CommandName(session, number.incrementAndGet(), 1), new byte[16]));
        Offer elsewhere =
                new Offer(hosts.network, 1, millis, () -> hosts.group(3).propose(new byte[16]));
        Offer reads = new Offer(hosts.network, 2, millis, () -> group.read(Work::count));
        Offer checks = new Offer(hosts.network, 1, millis, group::health);
        hosts.network.run(millis / 2);
        CompletableFuture<?> change = group.addReplica(4, VirtualHosts.address(4));
        hosts.network.run(millis / 2);
        int answeredInTime = greedy.answers();
        hosts.network.run(2 * VirtualHosts.ELECTION_MILLIS);
        story += "; " + greedy;

        assertThat(Workers.termOf(hosts.groups))
                .as("no election without a fault. %s", story)
                .isEqualTo(term);
        assertThat(answeredInTime)
                .as("the group works at its capacity. %s", story)
                .isGreaterThan(capacity * SECONDS * 7 / 10);
        assertThat(greedy.failures())
                .as("commands are refused, and none is late. %s", story)
                .containsOnlyKeys(RequestFailure.TOO_MANY_REQUESTS);
        assertThat((long) greedy.mostWaiting())
                .as("the queue is bounded. %s", story)
                .isLessThan(capacity * (TIMEOUT_SECONDS + 2L * times));
        assertThat(greedy.waiting())
                .as("the queue ends soon after the load. %s", story)
                .isZero();
        for (Offer other : List.of(modest, elsewhere, reads, checks)) {
            assertThat(other.failures()).as("the others are served. %s", story).isEmpty();
        }
        assertThat(change).as("the members can change. %s", story).isCompleted();
        assertThat(hosts.answer(group.read(Work::count)) - before)
                .as("what is refused is not executed. %s", story)
                .isEqualTo(greedy.answers() + modest.answers() + elsewhere.answers());
        assertThat(lines.values().stream().mapToLong(Line::bytes).max().orElseThrow())
                .as("nothing is sent twice. %s", story)
                .isLessThan(greedy.answers() * (bytes * 11L / 10 + 200) + 100_000);
    }
}
