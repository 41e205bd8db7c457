package dev.keelraft.host.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulation of availability for processes that all have one command line. {@code CarelessNodesTest} has their operator's mistakes. */
@ExtendWith(QuietHosts.class)
class NodesTest {
    private final Fleet fleet = new Fleet(1);

    @Test
    @Sampled
    void processes_come_and_lose_their_disks_and_a_majority_serves_all_commands() {
        Fleet.simulate(Seeds.of(3, 10), NodesTest::run);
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
    @LongRun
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
    void the_operator_cannot_add_a_voter_beyond_the_limit() throws IOException {
        List<Pod> pods = fleet.start(6);
        RaftGroup<Diary> group = pods.get(0).group().orElseThrow().withTimeout(Duration.ofSeconds(10));
        String address = VirtualHosts.address(7);
        fleet.hosts.start(7).join(VirtualHosts.GROUP, Diary::new, Map.of(1L, pods.get(0).address, 7L, address));
        assertThat(fleet.hosts.thrown(group.add(7, address)))
                .hasMessageContaining("member 7 would be one voter too many");
    }

    @Test
    @LongRun
    void processes_that_start_together_do_not_pass_the_limit_as_learners() {
        fleet.start(3);
        List<Pod> added = IntStream.range(3, 8).mapToObj(fleet::add).toList();
        added.forEach(Pod::start);
        fleet.pass(30_000);
        List<Pod> members = added.stream()
                .filter(pod -> !pod.group().orElseThrow().status().members().isEmpty())
                .toList();
        assertThat(members).hasSize(3);
        assertThat(members.get(0).group().orElseThrow().status().members())
                .hasSize(6)
                .allMatch(GroupMember::isVoter);
    }

    @Test
    @LongRun
    void a_cluster_moves_to_new_initial_members_without_a_second_bootstrap() {
        List<Pod> old = fleet.start(3);
        List<Pod> next = IntStream.range(3, 6).mapToObj(fleet::add).toList();
        fleet.list(next, old);
        fleet.pass(10_000);
        next.forEach(Pod::start);
        fleet.pass(30_000);
        assertThat(next).as("processes whose own list leads to no member").allMatch(pod -> pod.id == 0);

        fleet.list(Stream.concat(Stream.of(old.get(0)), next.stream()).toList(), next);
        List<Pod> all = Stream.concat(old.stream(), next.stream()).toList();
        fleet.requireVoters(all, all);

        old.forEach(pod -> fleet.hosts.answer(next.get(0).tool("remove", pod.id)));
        fleet.requireVoters(next, next);
        assertThat(fleet.founders).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void one_member_grows_to_three_with_a_longer_list(int sole) {
        List<Pod> pods = IntStream.range(0, 3).mapToObj(fleet::add).toList();
        List<Pod> first = List.of(pods.get(sole));
        fleet.list(first, first);
        fleet.requireVoters(first, first);

        fleet.list(pods, first);
        pods.forEach(Pod::start);
        fleet.requireVoters(pods, pods);
        assertThat(fleet.founders).hasSize(1);
    }

    @Test
    void members_are_replaced_at_new_addresses_without_a_new_list() {
        List<Pod> pods = fleet.start(3);
        for (int next = 3; next < 5; next++) {
            Pod lost = pods.remove(0);
            lost.kill();
            fleet.pass(3_000);
            fleet.hosts.answer(pods.get(0).tool("remove", lost.id));
            pods.add(fleet.add(next));
            pods.get(2).start();
            fleet.requireVoters(pods, pods);
        }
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
    void processes_do_not_bootstrap_while_a_later_member_keeps_connecting() {
        List<Pod> pods = IntStream.range(0, 3).mapToObj(fleet::add).toList();
        pods.forEach(Pod::start);
        for (int call = 0; call < 30; call++) {
            pods.forEach(pod -> pod.calledBy(4));
            fleet.pass(2_000);
        }
        assertThat(fleet.founders).isEmpty();

        fleet.requireVoters(pods, pods);
    }

    @Test
    @LongRun
    void a_cluster_that_is_declared_to_exist_outgrows_its_list_and_never_bootstraps_again() {
        List<Pod> pods = fleet.start(3);
        fleet.clusterExists = true;
        fleet.list(pods, pods);
        IntStream.range(3, 7).mapToObj(fleet::add).forEach(pods::add);
        pods.forEach(Pod::start);
        fleet.requireVoters(pods, pods);

        pods.forEach(Pod::wipe);
        pods.forEach(Pod::start);
        fleet.pass(60_000);
        assertThat(pods).allMatch(pod -> pod.id == 0);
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

    @Test
    void a_demotion_outlasts_snapshots_and_a_restart_of_all() {
        List<Pod> pods = fleet.start(4);
        RaftGroup<Diary> group = pods.get(0).group().orElseThrow();
        List<GroupMember> members = fleet.hosts.answer(group.addLearner(pods.get(3).id, pods.get(3).address));
        fleet.hosts.answer(group.propose(new byte[5_000]));
        fleet.pass(1_000);
        pods.forEach(Pod::kill);
        pods.forEach(Pod::start);
        fleet.pass(10_000);
        assertThat(pods.get(0).group().orElseThrow().status().members()).isEqualTo(members);
    }
}
