package dev.keelraft.host;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.fixtures.VirtualMembers;
import dev.keelraft.host.internal.disk.IdentityFile;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.LogEnd;
import dev.keelraft.host.internal.state.LogEnds;
import dev.keelraft.host.internal.state.RescuePlan;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.WalLocked;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rescues, in virtual time where the story needs it, and with real directories for the API. */
@ExtendWith(QuietHosts.class)
@LongRun
class RescueTest {
    private static LogEnds report(VirtualHosts members, long member) {
        return LogEnds.parse(members.withLog(member, wal -> LogEnds.of(wal).toString()));
    }

    private static String rescue(VirtualHosts members, long member, Set<Long> lost, LogEnds... reports) {
        return members.withLog(member, wal -> {
            RescuePlan plan = new RescuePlan(
                    wal,
                    lost,
                    List.of(reports),
                    Instant.parse("2027-01-01T00:00:00Z").plusMillis(members.network.millis()));
            plan.apply(wal);
            return plan.toString();
        });
    }

    /** Returns five voters that are closed, of which member 5 has one command more than member 1. */
    private static VirtualMembers five() {
        VirtualMembers members = new VirtualMembers();
        for (long member = 4; member <= 5; member++) {
            members.startMember(member);
            members.answer(members.group(1).add(member, VirtualMembers.address(member)));
        }
        members.answer(members.group(members.leader()).transferLeadership(2));
        members.write(2, "all");
        members.network.run(1_000);
        members.close(1);
        members.write(2, "without 1");
        members.network.run(1_000);
        LongStream.rangeClosed(2, 5).forEach(members::close);
        return members;
    }

    @Test
    void a_rescuer_that_has_missed_the_identity_takes_it_from_the_reports() {
        VirtualMembers members = five();
        members.withLog(5, wal -> Files.deleteIfExists(members.directory(5).resolve(IdentityFile.NAME)));
        LogEnds[] reports = {report(members, 1), report(members, 5)};
        LogEnds withoutIdentity = LogEnds.parse(reports[0].toString().replaceAll("identity .*", ""));

        String plan = rescue(members, 5, Set.of(2L, 3L, 4L), reports);

        assertThat(report(members, 5).identity())
                .isEqualTo(reports[0].identity())
                .isNotEqualTo(ClusterIdentity.NONE);
        assertThat(rescue(members, 1, Set.of(2L, 3L, 4L), withoutIdentity, reports[1]))
                .startsWith(plan.substring(0, plan.indexOf(':')));
    }

    @Test
    void a_report_with_a_damaged_or_missing_identity_line_is_refused() {
        String whole = report(five(), 1).toString();

        for (String cut : List.of("ttled", "identity \\w{16}.*", "identity lines.*")) {
            assertThatThrownBy(() -> LogEnds.parse(whole.replaceAll(cut, "")))
                    .hasMessageContainingAll("member 1", "damaged or missing");
        }
    }

    @Test
    void the_report_of_a_twin_cluster_is_refused_and_a_damaged_identity_hides_no_log() {
        VirtualMembers members = five();
        LogEnds own = report(members, 5);
        LogEnds twin = LogEnds.parse(
                report(members, 1).toString().replaceAll("identity \\w{16}", "identity " + "7".repeat(16)));

        assertThatThrownBy(() -> rescue(members, 5, Set.of(2L, 3L, 4L), twin, own))
                .hasMessageContaining("the members [1, 5] are from different clusters");

        members.withLog(5, wal -> {
            Path file = members.directory(5).resolve(IdentityFile.NAME);
            Files.delete(file);
            return Files.writeString(file, "my notes", StandardOpenOption.CREATE_NEW);
        });
        assertThat(report(members, 5).groups()).isEqualTo(own.groups());
    }

    @Test
    void of_two_remaining_members_only_the_one_with_the_longer_log_rescues() {
        VirtualMembers members = five();
        Set<Long> lost = Set.of(2L, 3L, 4L);
        LogEnds[] reports = {report(members, 1), report(members, 5)};

        assertThatThrownBy(() -> rescue(members, 1, lost, reports[0]))
                .hasMessageContaining("needs the Rescue.report of the members [5]");
        LogEnds old = new LogEnds(reports[1].cluster(), 5, List.of(), reports[0].groups(), ClusterIdentity.NONE);
        assertThatThrownBy(() -> rescue(members, 5, lost, reports[0], old))
                .hasMessageContaining("has changed since the report");
        assertThat(rescue(members, 1, lost, reports)).contains("member 5 rescues it");
        assertThat(rescue(members, 5, lost, reports)).contains("The voters [1, 2, 3, 4, 5] become [1, 5]");

        members.startMember(1);
        members.startMember(5);
        members.write(members.leader(), "rescued");
        assertThat(members.lines(1)).containsExactly("all", "without 1", "rescued");
        assertThat(members.group(1).status().members())
                .extracting(GroupMember::id)
                .containsExactly(1L, 5L);
    }

    /**
     * Applies the plan on each remaining member, and returns it. Apart from who "this member" is, all have the same.
     */
    private static String rescueAll(VirtualHosts hosts, Set<Long> lost, long... remaining) {
        LogEnds[] reports =
                LongStream.of(remaining).mapToObj(id -> report(hosts, id)).toArray(LogEnds[]::new);
        Set<String> plans = new HashSet<>();
        for (long member : remaining) {
            plans.add(rescue(hosts, member, lost, reports)
                    .replaceFirst("member \\d+ gives", "it gives")
                    .replace("THIS MEMBER RESCUES IT", "member " + member + " rescues it"));
        }
        assertThat(plans).hasSize(1);
        return plans.iterator().next();
    }

    private static List<Long> votersOf(RaftGroup<?> group) {
        return group.status().members().stream()
                .filter(GroupMember::isVoter)
                .map(GroupMember::id)
                .toList();
    }

    @Test
    void a_removed_member_with_the_only_whole_log_becomes_a_voter_again() {
        VirtualMembers members = new VirtualMembers();
        members.startMember(4);
        members.answer(members.group(1).add(4, VirtualMembers.address(4)));
        members.answer(members.group(members.leader()).transferLeadership(2));
        members.network.run(1_000);
        members.close(1);
        members.write(2, "without 1");
        members.answer(members.group(2).remove(4));
        members.answer(members.group(4).ended());
        LongStream.rangeClosed(2, 4).forEach(members::close);

        assertThatThrownBy(() -> rescue(members, 4, Set.of(1L, 2L, 3L))).hasMessageContaining("do not belong to it");
        assertThat(rescueAll(members, Set.of(2L, 3L), 1, 4))
                .contains("member 4 rescues it", "become [1, 4]", "is not a member in its own log");

        members.startMember(1);
        members.startMember(4);
        members.write(members.leader(), "rescued");
        assertThat(members.lines(1)).containsExactly("without 1", "rescued");
        assertThat(votersOf(members.group(1))).containsExactly(1L, 4L);
    }

    @Test
    void a_member_that_has_deleted_the_group_counts_for_no_majority() {
        VirtualMembers members = new VirtualMembers();
        members.write(1, "kept");
        members.network.run(1_000);
        members.close(1);
        members.close(3);
        members.answer(members.host(2).delete(VirtualMembers.GROUP));
        members.close(2);

        assertThat(rescueAll(members, Set.of(3L), 1, 2)).contains("become [1]", "[2] have no usable log");

        members.startMember(1);
        members.leader();
        assertThat(members.lines(1)).containsExactly("kept");
    }

    /** Figure 8 of the Raft paper: member 2 has an entry of a later term where member 3 has applied another one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_log_with_a_later_term_is_not_taken_against_an_applied_entry(boolean isKilled) throws IOException {
        VirtualHosts hosts = new VirtualHosts();
        Map<Long, RaftGroup<ScriptedStore>> groups = startOnDisk(hosts, 5, 1, 2, 3, 4, 5);
        LongFunction<RaftGroup<ScriptedStore>> on = id -> requireNonNull(groups.get(id));
        hosts.answer(on.apply(hosts.leaderOf(groups)).transferLeadership(1));
        hosts.answer(on.apply(1).propose(new byte[1]));
        hosts.network.run(2_000);
        long end = on.apply(1).status().commitIndex();

        hosts.network.drop(
                message -> concerns(message, 1) || message.type() == MessageType.APPEND || isRival(message, 2));
        // Both fit into the smallest window, and not into one append.
        IntStream.of(15_000, 1_040_000).forEach(bytes -> {
            var _ = on.apply(1).propose(new byte[bytes]);
        });
        hosts.until(() -> on.apply(2).status().leader() == 2);
        hosts.network.run(500);
        hosts.network.drop(message -> concerns(message, 2)
                || isRival(message, 1)
                || (message.to() == 3
                        && message.body() instanceof Body.Append append
                        && append.prevIndex() == end + 1));
        hosts.until(() -> on.apply(3).status().appliedIndex() == end + 1);
        hosts.network.run(200);
        LongStream.rangeClosed(1, 5).forEach(isKilled ? hosts::kill : hosts::close);
        hosts.network.heal();

        assertThat(report(hosts, 2).toString()).contains("last " + (end + 1));
        assertThat(rescueAll(hosts, Set.of(1L, 4L, 5L), 2, 3)).contains("member 3 rescues it");
        assertThat(countOf(hosts, startOnDisk(hosts, 5, 2, 3))).isEqualTo(2);
    }

    private static boolean concerns(Message message, long member) {
        return message.from() == member || message.to() == member;
    }

    private static boolean isRival(Message message, long candidate) {
        return message.type() == MessageType.PRE_VOTE && message.from() != candidate;
    }

    private static Map<Long, RaftGroup<ScriptedStore>> startOnDisk(VirtualHosts hosts, long founders, long... members)
            throws IOException {
        Map<Long, RaftGroup<ScriptedStore>> groups = new TreeMap<>();
        for (long id : members) {
            DiskStateMachine.Opener<ScriptedStore> opener = new ScriptedStore.Script()::open;
            groups.put(
                    id,
                    id > founders
                            ? hosts.start(id).joinOnDisk(1, opener, VirtualHosts.upTo(id))
                            : hosts.start(id).groupOnDisk(1, opener, VirtualHosts.upTo(founders)));
        }
        return groups;
    }

    /** Returns the count that each member reads, as soon as all of them can. */
    private static int countOf(VirtualHosts hosts, Map<Long, RaftGroup<ScriptedStore>> groups) {
        hosts.network.run(15_000);
        Set<Integer> counts = new HashSet<>();
        groups.values().forEach(group -> counts.add(hosts.answer(group.read(ScriptedStore::count))));
        assertThat(counts).hasSize(1);
        return counts.iterator().next();
    }

    /**
     * Returns three voters and the learner 4, which are closed, and have released their logs. Member 1 has 100
     * commands, and so many more than the learner.
     */
    private static VirtualHosts withReleasedLogs(int more) throws IOException {
        VirtualHosts hosts = new VirtualHosts(1, options -> options.snapshotLogBytes(2_000));
        Map<Long, RaftGroup<ScriptedStore>> groups = startOnDisk(hosts, 3, 1, 2, 3, 4);
        RaftGroup<ScriptedStore> first = requireNonNull(groups.get(1L));
        hosts.until(() -> first.status().leader() != 0);
        hosts.answer(first.addLearner(4, VirtualHosts.address(4)));
        for (int left = 200; left > 0; left--) {
            if (left == more) {
                hosts.network.run(1_000);
                hosts.network.isolate(4);
            }
            hosts.answer(first.propose(new byte[100]));
        }
        hosts.network.run(1_000);
        LongStream.rangeClosed(1, 4).forEach(hosts::close);
        hosts.network.heal();
        return hosts;
    }

    private static void loseStore(VirtualHosts hosts, long member) throws IOException {
        StoreDirectories.delete(hosts.directory(member).resolve("stores"));
    }

    @ParameterizedTest
    @CsvSource({"0, false, 4", "1, false, 1", "1, true, 1"})
    void a_learner_gives_its_state_to_a_voter_that_has_lost_its_store(int more, boolean hasRestarted, long rescuer)
            throws IOException {
        VirtualHosts hosts = withReleasedLogs(more);
        loseStore(hosts, 1);
        if (hasRestarted) {
            startOnDisk(hosts, 3, 1);
            hosts.close(1);
        }

        assertThat(rescueAll(hosts, Set.of(2L, 3L), 1, 4))
                .contains("member " + rescuer + " rescues it", "become [1, 4]");
        assertThat(countOf(hosts, startOnDisk(hosts, 3, 1, 4))).isEqualTo(200);
    }

    @Test
    void an_old_copy_of_a_store_does_not_pass_for_the_state() throws IOException {
        VirtualHosts hosts = withReleasedLogs(0);
        Map<Path, byte[]> copy = new LinkedHashMap<>();
        for (Path file : StoreDirectories.list(
                hosts.directory(1).resolve("stores").resolve("1").resolve("0"))) {
            copy.put(file, Files.readAllBytes(file));
        }
        Map<Long, RaftGroup<ScriptedStore>> groups = startOnDisk(hosts, 3, 1, 2, 3, 4);
        countOf(hosts, groups);
        for (int i = 0; i < 200; i++) {
            hosts.answer(requireNonNull(groups.get(1L)).propose(new byte[100]));
        }
        hosts.network.run(1_000);
        LongStream.rangeClosed(1, 4).forEach(hosts::close);
        for (Map.Entry<Path, byte[]> file : copy.entrySet()) {
            Files.delete(file.getKey());
            Files.write(file.getKey(), file.getValue(), StandardOpenOption.CREATE_NEW);
        }
        startOnDisk(hosts, 3, 1);
        hosts.close(1);

        assertThat(rescueAll(hosts, Set.of(2L, 3L), 1, 4)).contains("member 4 rescues it");
        assertThat(countOf(hosts, startOnDisk(hosts, 3, 1, 4))).isEqualTo(400);
    }

    @Test
    void a_majority_without_its_state_is_rescued_by_a_learner() throws IOException {
        VirtualHosts hosts = withReleasedLogs(0);
        loseStore(hosts, 1);
        loseStore(hosts, 2);

        assertThat(rescueAll(hosts, Set.of(3L), 1, 2, 4)).contains("become [1, 2, 4]");
        assertThat(countOf(hosts, startOnDisk(hosts, 3, 1, 2, 4))).isEqualTo(200);
    }

    @Test
    void a_plan_says_what_to_do_if_no_state_fits_the_committed_entries() throws IOException {
        VirtualHosts hosts = withReleasedLogs(100);
        loseStore(hosts, 1);

        assertThatThrownBy(() -> rescue(hosts, 1, Set.of(2L, 3L, 4L)))
                .hasMessageContaining("[1] have lost their state, and no other member has it");
        assertThatThrownBy(() -> rescueAll(hosts, Set.of(2L, 3L), 1, 4)).hasMessageContaining("name [1] as lost");
        rescueAll(hosts, Set.of(1L, 2L, 3L), 4);
        assertThat(countOf(hosts, startOnDisk(hosts, 3, 4))).isEqualTo(100);
    }

    @Test
    void a_plan_can_be_applied_again_with_the_same_reports_or_finished_with_new_ones() {
        VirtualMembers members = five();
        Set<Long> lost = Set.of(2L, 3L, 4L);
        LogEnds[] reports = {report(members, 1), report(members, 5)};
        String plan = rescue(members, 5, lost, reports);
        LogEnds rescued = report(members, 5);

        assertThat(rescue(members, 5, lost, reports)).isEqualTo(plan);
        assertThat(report(members, 5)).isEqualTo(rescued);
        assertThat(rescue(members, 1, lost, reports[0], rescued)).contains("it has a majority");
        assertThat(report(members, 1).givenUp()).containsExactly(2L, 3L, 4L);
        assertThatThrownBy(() -> rescue(members, 5, Set.of(1L), rescued, report(members, 2)))
                .hasMessageContaining("or an earlier one gives up the members [1, 2, 3, 4]");
    }

    @Test
    void a_group_that_has_its_majority_is_not_rescued() {
        VirtualMembers members = five();

        assertThatThrownBy(() -> rescue(members, 1, Set.of(2L, 3L))).hasMessageContaining("there is nothing to rescue");
        assertThatThrownBy(() -> rescue(members, 1, Set.of(1L, 2L, 3L))).hasMessageContaining("and not this one");
    }

    @Test
    void a_group_that_has_its_majority_only_after_an_uncommitted_change_is_rescued() {
        VirtualMembers members = new VirtualMembers();
        long leader = members.leader();
        long lost = members.follower();
        members.answer(members.group(leader).remove(6 - leader - lost));
        members.network.run(2_000);
        members.network.drop(message -> message.type() == MessageType.APPEND);
        var _ = members.group(leader).remove(lost);
        members.network.run(100);
        members.close(lost);
        members.close(leader);

        assertThat(rescue(members, leader, Set.of(lost))).contains("become [" + leader + "]. The last 1 entries");

        members.startMember(leader);
        members.write(leader, "rescued");
    }

    @Test
    void a_second_rescue_by_a_member_that_has_missed_the_first_gives_a_higher_fence() {
        VirtualMembers members = five();
        rescue(members, 5, Set.of(1L, 2L, 3L, 4L));
        members.startMember(5);
        members.write(5, "first");
        members.close(5);
        members.network.run(2_000);

        rescue(members, 1, Set.of(2L, 3L, 4L, 5L));

        assertThat(members.startMember(1).status().term())
                .isGreaterThan(members.group(5).status().term());
    }

    @Test
    void a_report_is_read_as_people_paste_it_or_is_refused() {
        LogEnd.Members joint = new LogEnd.Members(List.of(1L, -7L), List.of(1L, 2L), List.of(3L));
        LogEnd.Members plain = new LogEnd.Members(List.of(1L, 2L), List.of(), List.of());
        LogEnd end =
                new LogEnd(3, 20, 30, new TreeMap<>(Map.of(3L, 2L, 25L, 4L)), joint, plain, Report.Condition.NO_STATE);
        LogEnds report = new LogEnds(
                -5,
                -7,
                List.of(8L, 9L),
                Map.of(1L, end, -2L, end),
                ClusterIdentity.of(new ClusterIdentity.Mark(-2, 0, -3, true)));
        String text = report.toString();

        assertThat(LogEnds.parse(
                        "\ufeff$ report\r\n  " + text.replace("\n", "\r\n  ").replace("last ", "last\u00a0")))
                .isEqualTo(report);
        assertThat(List.of("", text.substring(0, text.length() - 2), text + text, text.replace("@", "")))
                .allSatisfy(wrong ->
                        assertThatThrownBy(() -> LogEnds.parse(wrong)).hasMessageContaining("is not the whole text"));
        assertThatThrownBy(() -> LogEnds.parse("member 3 of cluster 7, groups: 1.\ngroup 1 ends at 30 in term 2.\n"))
                .hasMessageContaining("is not the whole text");
    }

    @Test
    void a_session_and_a_fence_of_the_lost_members_are_not_given_out_again() {
        VirtualMembers members = new VirtualMembers();
        long leader = members.leader();
        long last = members.follower();
        members.network.run(2_000);
        members.close(last);
        Set<Long> sessions = new HashSet<>();
        IntStream.range(0, 30)
                .forEach(
                        any -> sessions.add(members.answer(members.group(leader).openSession())));
        long fence = members.group(leader).status().term();
        Set<Long> lost = Set.of(leader, 6 - leader - last);
        lost.forEach(members::close);

        rescue(members, last, lost);
        members.startMember(last);
        members.leader();
        RaftGroup<Diary> added = members.startMember(4);
        CompletableFuture<Long> beforeItKnows = added.openSession();
        members.answer(members.group(last).add(4, VirtualMembers.address(4)));

        assertThat(sessions)
                .doesNotContain(
                        members.answer(beforeItKnows),
                        members.answer(members.group(last).openSession()));
        assertThat(members.group(last).status().term()).isGreaterThan(fence);
    }

    @Test
    void lost_members_that_come_back_together_change_nothing() {
        VirtualMembers members = new VirtualMembers();
        members.write(1, "old");
        members.network.run(1_000);
        LongStream.rangeClosed(1, 3).forEach(members::close);
        rescue(members, 1, Set.of(2L, 3L));
        members.startMember(1);
        members.write(1, "rescued");
        long term = members.group(1).status().term();

        members.network.isolate(1);
        members.startMember(2);
        members.startMember(3);
        members.network.run(10_000);
        members.write(2, "of a cluster of their own");
        members.network.heal();
        members.network.run(10_000);

        assertThat(members.group(2).status().term())
                .as("the term of those that get no answer")
                .isLessThan(term);
        assertThat(members.lines(1)).containsExactly("old", "rescued");
        assertThat(members.group(1).status().term()).isEqualTo(term);
    }

    @Test
    void the_id_of_a_lost_member_is_refused_also_by_a_later_leader() {
        VirtualMembers members = new VirtualMembers();
        members.write(1, "old");
        members.network.run(1_000);
        LongStream.rangeClosed(1, 3).forEach(members::close);
        rescue(members, 1, Set.of(2L, 3L));
        members.startMember(1);
        members.startMember(4);
        members.answer(members.group(1).add(4, VirtualMembers.address(4)));
        members.answer(members.group(1).transferLeadership(4));

        assertThat(members.thrown(members.group(1).add(2, VirtualMembers.address(2))))
                .hasMessageContaining("member 2 was given up in a rescue");
    }

    @Test
    void one_plan_rescues_all_groups_of_a_directory(@TempDir Path directory) throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            List<RaftGroup<Scripted>> groups =
                    List.of(members.start(1, members.upTo(2)), members.start(2, members.upTo(2)));
            RaftGroup<ScriptedStore> store =
                    members.host(1).groupOnDisk(2, new ScriptedStore.Script()::open, members.upTo(2));
            members.host(2).groupOnDisk(2, new ScriptedStore.Script()::open, members.upTo(2));
            TcpMembers.write(members.host(1).group(3, new Scripted.Script()::machine, members.upTo(1)));
            TcpMembers.write(groups.get(0));
            TcpMembers.done(() -> store.propose(TcpMembers.COMMAND));
            Path data = members.directory(1);
            assertThatThrownBy(() -> Rescue.report(data, TcpMembers.CLUSTER, 1)).isInstanceOf(WalLocked.class);
            members.host(1).close();
            members.host(2).close();

            Rescue plan = Rescue.plan(
                    data, TcpMembers.CLUSTER, 1, Set.of(2L), List.of(Rescue.report(data, TcpMembers.CLUSTER, 1)));
            assertThat(plan.toString().lines().map(line -> line.replaceAll("^plan \\w+: |\\. .*", "")))
                    .containsExactly(
                            "member 1 gives up the members [2] permanently.",
                            "group 1: THIS MEMBER RESCUES IT",
                            "group 2: THIS MEMBER RESCUES IT",
                            "group 3: it has a majority; nothing changes");
            plan.apply();
            assertThatThrownBy(plan::apply).hasMessageContaining("the log has changed");

            assertThat(TcpMembers.write(members.start(1, members.upTo(2)))).isEqualTo(2);
            RaftGroup<ScriptedStore> rescued =
                    members.host(1).groupOnDisk(2, new ScriptedStore.Script()::open, members.upTo(2));
            assertThat(TcpMembers.done(() -> rescued.read(ScriptedStore::count)))
                    .isOne();
        }
    }
}
