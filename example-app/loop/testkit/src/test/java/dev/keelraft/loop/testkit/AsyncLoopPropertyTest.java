package dev.keelraft.loop.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Ready;
import dev.keelraft.testkit.Schedule;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.wal.testkit.WalDisk;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The loop keeps all rules of the simulator. */
@Sampled
class AsyncLoopPropertyTest {
    @Property(tries = 200)
    void no_rule_is_violated(@ForAll Random random) {
        Simulation.check(SimulatedLoop.OPTIONS, random.nextLong());
    }

    @Property(tries = 50)
    void nor_with_the_service_of_a_user(@ForAll Random random) {
        Simulation.check(Accounts.in(SimulatedLoop.OPTIONS, Accounts::new), random.nextLong());
    }

    /** The leader is cut off during its pause. So it steps down soon after it has handled the last answer. */
    @Example
    void without_leases_the_waiting_answers_may_come_before_the_overdue_ticks() {
        SimulationOptions options = SimulatedLoop.OPTIONS
                .withMillis(7_000)
                .withThinkMillis(5)
                .withConfig(config ->
                        config.asyncStorageWrites(true).leaseReads(false).checkQuorum(true));
        Simulation.check(options, 26, Schedule.parse("3449:PAUSE:0:0:0:1548,3500:ISOLATION:0:0:0:3000"));
    }

    @Example
    void readys_share_a_sync_and_are_durable_before_they_are_visible() {
        AtomicInteger shared = new AtomicInteger();
        AtomicInteger invisible = new AtomicInteger();
        SimulationOptions options = SimulatedLoop.OPTIONS.withMillis(3_000).withThinkMillis(5);
        Simulation.check(options.withHosts(site -> new LoopHost(counting(site, shared, invisible))), 1, Schedule.NONE);
        assertThat(shared).hasPositiveValue();
        assertThat(invisible).hasPositiveValue();
    }

    private static Site counting(Site site, AtomicInteger shared, AtomicInteger invisible) {
        List<Long> firstIndexes = new ArrayList<>();
        return (Site) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {Site.class}, (proxy, method, args) -> {
                    if (method.getName().equals("appends")) {
                        ((Ready) args[0]).entries().stream().limit(1).forEach(entry -> firstIndexes.add(entry.index()));
                    } else if (method.getName().equals("synced") && !firstIndexes.isEmpty()) {
                        long visible = WalDisk.walOf(site.log()).storage().lastIndex();
                        shared.addAndGet(firstIndexes.size() - 1);
                        invisible.addAndGet(firstIndexes.get(0) > visible ? 1 : 0);
                        firstIndexes.clear();
                    }
                    return method.invoke(site, args);
                });
    }
}
