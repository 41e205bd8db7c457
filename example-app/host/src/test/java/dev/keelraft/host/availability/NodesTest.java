package dev.keelraft.host.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The simulation of availability for processes that all have one command line. {@code CarelessNodesTest} has their operator's mistakes. */
@Sampled
@ExtendWith(QuietHosts.class)
class NodesTest {
    private final Fleet fleet = new Fleet(1);

    @Test
    void processes_come_and_lose_their_disks_and_a_majority_serves_all_commands() {
        Fleet.simulate(Runs.ofSimulation(5, 20), NodesTest::run);
    }

    private static void run(Fleet fleet, Dice dice) {
        List<Pod> members = fleet.start(dice.between(3, 5));
        for (int step = 0; step < 6; step++) {
            switch (dice.nextInt(members.size() < 5 ? 4 : 3)) {
                case 0, 1 -> loseDisk(fleet, members.get(dice.nextInt(members.size())), dice);
                case 2 -> {
                    fleet.story.add("all restart");
                    members.forEach(Pod::kill);
                }
                default -> {
                    fleet.story.add("a process is added");
                    members.add(fleet.add(members.size()));
                }
            }
            members.forEach(Pod::start);
            // A fault in the middle of the change.
            fleet.pass(dice.between(0, 1_500));
            Pod struck = members.get(dice.nextInt(members.size()));
            struck.kill();
            fleet.pass(dice.between(0, 1_500));
            struck.start();
            fleet.requireVoters(members, members);
        }
        // One member stays down, and must neither hold up the others nor be removed.
        Pod down = members.get(dice.nextInt(members.size()));
        fleet.story.add(down.address + " stays down");
        down.kill();
        members.add(fleet.add(members.size()));
        members.get(members.size() - 1).start();
        fleet.requireVoters(members, members.stream().filter(pod -> pod != down).toList());
        loseMinority(fleet, members, dice);
    }

    private static void loseDisk(Fleet fleet, Pod pod, Dice dice) {
        fleet.story.add(pod.address + " loses its disk");
        pod.wipe();
        pod.cutOff(dice.nextBoolean());
        pod.start();
        fleet.pass(pod.group().isEmpty() && dice.nextBoolean() ? 0 : dice.between(0, 4_000));
        pod.cutOff(false);
    }

    /* The worst minority has as many initial members as it can. */
    private static void loseMinority(Fleet fleet, List<Pod> members, Dice dice) {
        fleet.story.add("a minority loses its disks while the rest is down");
        List<Pod> minority = members.subList(0, (members.size() - 1) / 2);
        members.forEach(Pod::kill);
        minority.forEach(Pod::wipe);
        minority.forEach(Pod::start);
        fleet.pass(dice.between(5_000, 20_000));
        members.forEach(Pod::start);
        fleet.requireVoters(members, members);
        assertThat(fleet.founders).containsExactlyInAnyOrder(1L, 2L, 3L);
    }

    @Test
    void initial_members_that_are_a_wiped_minority_make_no_second_cluster_while_the_rest_is_cut_off() {
        List<Pod> pods = fleet.start(5);
        pods.subList(2, 5).forEach(pod -> pod.cutOff(true));
        pods.subList(0, 2).forEach(Pod::wipe);
        pods.forEach(Pod::start);
        fleet.pass(60_000);
        assertThat(pods.subList(0, 2)).allMatch(pod -> pod.id == 0);

        pods.forEach(pod -> pod.cutOff(false));
        fleet.requireVoters(pods, pods);
    }

    @Test
    void a_cluster_outgrows_its_initial_members_only_with_a_longer_list() {
        List<Pod> pods = fleet.start(6);
        Pod seventh = fleet.add(6);
        seventh.start();
        fleet.pass(30_000);
        fleet.requireVoters(pods, pods);

        pods.add(seventh);
        fleet.list(pods.subList(0, 4), pods);
        fleet.requireVoters(pods, pods);
        loseMinority(fleet, pods, new Dice(1));
    }

    @Test
    void a_removal_does_not_make_the_initial_members_a_minority() {
        List<Pod> pods = fleet.start(5);
        fleet.hosts.answer(pods.get(4).tool("remove", pods.remove(0).id));
        assertThat(fleet.hosts.thrown(pods.get(3).tool("remove", pods.get(0).id)))
                .hasMessageContaining(
                        "the change of member 2 would leave the initial members a minority of the voters");
        fleet.requireVoters(pods, pods);
    }

    @Test
    void wiped_initial_members_make_no_second_cluster_when_a_later_member_has_called() {
        List<Pod> pods = fleet.start(4);
        pods.get(3).kill();
        pods.subList(0, 3).forEach(Pod::wipe);
        pods.forEach(Pod::start);
        fleet.pass(60_000);
        assertThat(fleet.founders).hasSize(3);
    }

    @Test
    void a_new_cluster_waits_for_all_initial_members() {
        List<Pod> pods = IntStream.range(0, 3).mapToObj(fleet::add).toList();
        pods.subList(0, 2).forEach(Pod::start);
        fleet.pass(60_000);
        assertThat(fleet.founders).isEmpty();

        pods.get(2).start();
        fleet.requireVoters(pods, pods);
    }

    @Test
    void founders_keep_their_addresses_when_the_order_of_the_list_changes() {
        List<Pod> pods =
                new ArrayList<>(IntStream.range(0, 3).mapToObj(fleet::add).toList());
        pods.forEach(Pod::start);
        fleet.pass(10_000);

        pods.add(0, fleet.add("first-in-the-alphabet:1"));
        pods.forEach(Pod::kill);
        fleet.list(pods, List.of());
        pods.forEach(Pod::start);
        fleet.requireVoters(pods, pods);
    }
}
