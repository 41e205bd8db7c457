package dev.keelraft.host.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.internal.node.Node;
import dev.keelraft.testsupport.LongRun;
import java.util.List;
import java.util.logging.Level;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a node takes the address or the vote of a member, and when it waits for the operator. */
@ExtendWith(QuietHosts.class)
@LongRun
class ReplacementsTest {
    private final Fleet fleet = new Fleet(1);

    private static RaftGroup<Diary> groupOf(List<Pod> pods) {
        return pods.get(0).group().orElseThrow();
    }

    private void restartFromSnapshots(List<Pod> pods) {
        fleet.hosts.answer(groupOf(pods).propose(new byte[5_000]));
        fleet.pass(1_000);
        pods.forEach(Pod::kill);
        pods.forEach(Pod::start);
        fleet.pass(10_000);
    }

    @Test
    void a_wildcard_under_a_stale_name_evicts_no_member() {
        List<Pod> pods = fleet.start(3);
        List<GroupMember> members = groupOf(pods).status().members();
        pods.get(2).kill();
        Pod added = fleet.add(3);
        added.spelling = Fleet.WILDCARD;
        fleet.hosts.deployment.point(pods.get(2).address, added.place());
        added.start();
        fleet.pass(10_000);
        assertThat(groupOf(pods).status().members()).isEqualTo(members);
    }

    @Test
    void two_wildcards_under_names_wait_only_for_the_commands_that_they_name() {
        List<Pod> pods = fleet.start(5);
        try (LogLines log = new LogLines(Node.class, Level.INFO)) {
            for (Pod pod : pods.subList(1, 3)) {
                pod.wipe();
                pod.spelling = Fleet.WILDCARD;
            }
            pods.forEach(Pod::start);
            fleet.pass(8_000);
            for (long id : List.of(2L, 3L)) {
                assertThat(log.messages).anyMatch(line -> line.endsWith("keel-tool remove " + id));
                fleet.hosts.answer(pods.get(0).tool("remove", id));
            }
        }
        fleet.requireVoters(pods, pods);
    }

    @Test
    void a_sole_founder_moves_to_its_ip_address_although_the_listed_one_still_leads_to_it() {
        Pod pod = fleet.add("127.0.0.1:1");
        List<Pod> pods = List.of(pod);
        fleet.list(pods, pods);
        fleet.requireVoters(pods, pods);

        pod.kill();
        pod.spelling = "127.0.0.2:1";
        fleet.hosts.deployment.point(pod.spelling, pod.place());
        pod.start();
        fleet.pass(8_000);

        assertThat(pod.group().orElseThrow().status().members().get(0).address())
                .isEqualTo(pod.spelling);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "localhost"})
    void two_founders_under_listed_ip_addresses_replace_their_members(String host) {
        List<Pod> pods = IntStream.rangeClosed(1, 5)
                .mapToObj(port -> fleet.add("127.0.0.1:" + port))
                .toList();
        for (Pod pod : pods) {
            pod.spelling = pod.address.replace("127.0.0.1", host);
            fleet.hosts.deployment.point(pod.spelling, pod.place());
        }
        fleet.list(pods, pods);
        fleet.requireVoters(pods, pods);
        fleet.list(pods, pods.subList(1, 2));
        fleet.requireVoters(pods, pods);
        pods.subList(1, 3).forEach(Pod::wipe);
        pods.forEach(Pod::start);
        fleet.requireVoters(pods, pods);
    }

    @Test
    void a_demotion_outlasts_an_upgrade_and_a_repeated_one_the_loss_of_the_disk() {
        fleet.holdsFormatsBack = true;
        List<Pod> pods = fleet.start(4);
        Pod demoted = pods.get(3);
        List<GroupMember> members = fleet.hosts.answer(groupOf(pods).addLearner(demoted.id, demoted.address));
        fleet.holdsFormatsBack = false;
        restartFromSnapshots(pods);
        assertThat(groupOf(pods).status().members()).isEqualTo(members);

        fleet.hosts.answer(groupOf(pods).addLearner(demoted.id, demoted.address));
        demoted.wipe();
        restartFromSnapshots(pods);
        assertThat(groupOf(pods).status().members())
                .hasSize(4)
                .contains(new GroupMember(demoted.id, demoted.address, false));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_demotion_of_either_member_during_a_replacement_lasts(boolean isOfOld) {
        List<Pod> pods = fleet.start(4);
        Pod pod = pods.get(3);
        long old = pod.id;
        pod.wipe();
        pod.start();
        fleet.hosts.until(() -> groupOf(pods).status().members().size() == 5);
        pod.cutOff(true);
        fleet.hosts.answer(groupOf(pods).addLearner(isOfOld ? old : pod.id, pod.address));
        pod.cutOff(false);
        fleet.pass(8_000);
        assertThat(groupOf(pods).status().members()).hasSize(4).contains(new GroupMember(pod.id, pod.address, false));
    }
}
