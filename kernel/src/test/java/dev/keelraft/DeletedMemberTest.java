package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Message;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.Fault;
import dev.keelraft.testkit.Host;
import dev.keelraft.testkit.HostChoices;
import dev.keelraft.testkit.HostLog;
import dev.keelraft.testkit.MemoryDisk;
import dev.keelraft.testkit.SerialHost;
import dev.keelraft.testkit.SimulatedDisk;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.testkit.Violation;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A host may delete the log of a removed member, if it announces that with {@link Site#deletes}. */
class DeletedMemberTest {
    private final Map<Long, DeletableDisk> disks = new HashMap<>();
    private int deletions;

    @Test
    void a_host_that_announces_the_deletion_of_its_removed_member_passes() {
        assertThat(firstViolation(RawNode::isRemoved, true)).isEmpty();
        assertThat(deletions).isPositive();
    }

    @Test
    void without_the_announcement_the_log_counts_as_lost() {
        assertThat(firstViolation(RawNode::isRemoved, false).orElseThrow().rule())
                .isEqualTo(Violation.Rule.LOG_RECOVERY);
    }

    @Test
    void a_host_that_deletes_a_member_of_the_group_is_reported() {
        Predicate<RawNode> isFirstAndFollows =
                node -> node.leader() > 1 && node.status().id() == 1;
        assertThat(firstViolation(isFirstAndFollows, true).orElseThrow())
                .hasMessageContainingAll("node 1 deletes its log", "until its isRemoved() is true");
    }

    @Test
    void a_host_that_deletes_a_joiner_before_its_addition_is_reported() {
        assertThat(firstViolation(node -> node.status().confState().isEmpty(), true)
                        .orElseThrow())
                .hasMessageContaining("deletes its log, but has not applied its removal");
    }

    private Optional<Violation> firstViolation(Predicate<RawNode> isToDelete, boolean announces) {
        SimulationOptions options = SimulationOptions.defaults()
                .withMembers(5)
                .withClients(1)
                .withMillis(8_000)
                .withFaultsPerMinute(200)
                .withKinds(EnumSet.of(Fault.Kind.ADD_MEMBER, Fault.Kind.REMOVE, Fault.Kind.CRASH))
                .withHostChoices(HostChoices.CAREFUL)
                .withConfig(config -> config.asyncStorageWrites(false))
                .withDisks((id, dice) -> {
                    DeletableDisk disk = new DeletableDisk();
                    disks.put(id, disk);
                    return disk;
                })
                .withHosts(site -> new DeletingHost(site, isToDelete, announces));
        return LongStream.rangeClosed(1, 10)
                .mapToObj(seed -> Simulation.run(options, seed))
                .flatMap(report -> report.violation().stream())
                .findFirst();
    }

    /** Decides at each tick whether it deletes its member. The process then continues, and refuses all requests. */
    private final class DeletingHost implements Host {
        private final Site site;
        private final Host host;
        private final Predicate<RawNode> isToDelete;
        private final boolean announces;
        private boolean isDeleted;

        DeletingHost(Site site, Predicate<RawNode> isToDelete, boolean announces) {
            this.site = site;
            this.host = new SerialHost(site);
            this.isToDelete = isToDelete;
            this.announces = announces;
        }

        @Override
        public void tick() {
            tell(node -> {
                node.tick();
                if (isToDelete.test(node)) {
                    delete();
                }
            });
        }

        private void delete() {
            if (announces) {
                site.deletes();
            }
            Objects.requireNonNull(disks.get(site.config().id())).content = new MemoryDisk();
            isDeleted = true;
            deletions++;
        }

        @Override
        public void step(Message message) {
            tell(node -> node.step(message));
        }

        @Override
        public void submit(byte[] command, Reply reply) {
            if (isDeleted) {
                reply.refused(0);
            } else {
                host.submit(command, reply);
            }
        }

        @Override
        public void query(byte[] question, boolean lease, Reply reply) {
            if (isDeleted) {
                reply.refused(0);
            } else {
                host.query(question, lease, reply);
            }
        }

        @Override
        public void tell(Consumer<RawNode> call) {
            if (!isDeleted) {
                host.tell(call);
            }
        }
    }

    private static final class DeletableDisk implements SimulatedDisk {
        private SimulatedDisk content = new MemoryDisk();

        @Override
        public HostLog open() throws Exception {
            return content.open();
        }

        @Override
        public void kill() {
            content.kill();
        }

        @Override
        public void losePower(Dice dice) {
            content.losePower(dice);
        }

        @Override
        public SimulatedDisk copy() {
            return content.copy();
        }
    }
}
