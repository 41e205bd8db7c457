package dev.keelraft.host.careless;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The careless operator of processes that all have one command line. There is always one cluster, with all commands. */
@Sampled
@ExtendWith(QuietHosts.class)
class CarelessNodesTest {
    @Test
    void no_mistake_makes_a_second_cluster_or_loses_a_command() {
        Fleet.simulate(Seeds.of(3, 10), (fleet, dice) -> new Story(fleet, dice).run());
    }

    private static final class Story {
        private final Fleet fleet;
        private final Dice dice;
        private final List<Pod> members;
        private List<Pod> listed;

        Story(Fleet fleet, Dice dice) {
            this.fleet = fleet;
            this.dice = dice;
            this.members = fleet.start(dice.between(3, 6));
            this.listed = List.copyOf(members.subList(0, 3));
        }

        void run() {
            for (int step = 0; step < 6; step++) {
                Pod pod = members.get(dice.nextInt(members.size()));
                switch (dice.nextInt(5)) {
                    case 0 -> removeAndReturn(pod);
                    case 1 -> claimAddress(pod);
                    case 2 -> changeList();
                    case 3 -> grow();
                    default -> wipeMinority();
                }
                members.forEach(Pod::start);
                fleet.requireVoters(members, members);
                assertThat(fleet.founders).containsExactlyInAnyOrder(1L, 2L, 3L);
            }
        }

        private void removeAndReturn(Pod pod) {
            fleet.story.add(pod.address + " is removed, and returns with its old disk");
            // A removal in the first moment of a process counts as one before its start.
            fleet.pass(300);
            if (dice.nextBoolean()) {
                pod.kill();
                fleet.pass(3_000);
            }
            List<Pod> rest = members.stream().filter(each -> each != pod).toList();
            fleet.hosts.answer(rest.get(0).tool("remove", pod.id));
            fleet.pass(5_000);
            fleet.requireVoters(rest, rest);
            // Then no leader can tell it at its start.
            (dice.nextBoolean() ? members : List.of(pod)).forEach(Pod::kill);
        }

        private void claimAddress(Pod pod) {
            fleet.story.add("a second process claims " + pod.address);
            Pod second = fleet.add(pod.address);
            second.start();
            fleet.pass(10_000);
            assertThat(second.id).as("the id of the second process").isZero();
            second.kill();
        }

        /* The order of the new list gives other ids than the founders have. */
        private void changeList() {
            List<Pod> shuffled = new ArrayList<>(members);
            Collections.shuffle(shuffled, new Random(dice.nextLong()));
            listed = List.copyOf(shuffled.subList(0, dice.between((members.size() + 1) / 2, members.size())));
            fleet.list(listed, shuffled);
        }

        /* The operator does not think of the list. */
        private void grow() {
            Pod added = fleet.add((dice.nextBoolean() ? "new-" : "replica-") + fleet.story.size() + ":1");
            fleet.story.add(added.address + " is started");
            added.start();
            if (2 * listed.size() > members.size()) {
                members.add(added);
            } else {
                fleet.pass(10_000);
                added.kill();
            }
        }

        private void wipeMinority() {
            List<Pod> minority = Stream.concat(listed.stream(), members.stream())
                    .distinct()
                    .limit((members.size() - 1) / 2)
                    .toList();
            fleet.story.add("a minority is wiped, and starts alone");
            members.forEach(Pod::kill);
            minority.forEach(Pod::wipe);
            minority.forEach(Pod::start);
            fleet.pass(10_000);
        }
    }
}
