package dev.keelraft.host.internal.quiescence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.member.Campaigns;
import dev.keelraft.host.internal.member.Timing;
import dev.keelraft.host.internal.protocol.PeerHeartbeat;
import dev.keelraft.host.internal.quiescence.Quiescence.Limits;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.WalIdentity;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests three hosts with many groups that have nothing to do, in virtual time. {@code SimulationTest} tests them under
 * all faults.
 */
class QuiescenceTest {
    private static final int ELECTION_TICKS = 10;
    private static final Timing TIMING = new Timing(1_000_000, ELECTION_TICKS, 1_000_000, 1_000_000);

    /** Enough for elections, and for all groups to rest. */
    private static final int LONG = 10 * ELECTION_TICKS;

    private record Packet(long group, Message message, int sentAt) {}

    /** The messages that each group has sent since the last question. */
    private final Map<Long, Integer> sent = new TreeMap<>();

    private final ArrayDeque<Packet> flight = new ArrayDeque<>();
    private final Map<Long, MemoryLogDisk> disks = new TreeMap<>();
    private final Map<Long, SingleMember> members = new TreeMap<>();
    private final Map<Long, List<SingleMember.Client>> clients = new TreeMap<>();
    private Predicate<Packet> lost = packet -> false;

    /** For how many ticks a message is on its way. */
    private int wayTicks;

    private Timing timing = TIMING;
    private int groupCount = 30;
    private int mostAwake = Limits.USUAL.mostAwake();
    private int mostRecovering = Limits.USUAL.mostRecovering();
    private int batch = Limits.USUAL.batch();
    private int examined = Limits.USUAL.examined();

    /** How many further turns each host has between two ticks. A message is on its way for one turn. */
    private int moreTurns;

    private int now;

    @TempDir
    private Path snapshots;

    /** Returns on how many threads the groups of a host run. */
    int loops() {
        return 1;
    }

    private void start(long id) {
        MemoryLogDisk disk =
                disks.computeIfAbsent(id, absent -> new MemoryLogDisk(new WalIdentity(1, id), new Random(id)));
        Random random = new Random(id * 31 + members.size());
        SingleMember member = new SingleMember(
                id,
                disk,
                snapshots.resolve("" + id),
                random,
                List.of(1L, 2L, 3L),
                new Network(),
                timing,
                new Limits(30, mostAwake, mostRecovering, batch, examined));
        // On a busy machine, turns could otherwise end early, and proposals come too late.
        member.clock(() -> 0);
        List<SingleMember.Client> groups = new ArrayList<>(List.of(member.client()));
        for (long group = SingleMember.GROUP + 1; groups.size() < groupCount; group++) {
            if (groups.size() % (groupCount / loops()) == 0) {
                member.addLoop();
            }
            groups.add(member.addGroup(group));
        }
        members.put(id, member);
        clients.put(id, groups);
    }

    private final class Network implements NoTransport {
        @Override
        public void send(long group, Message message) {
            sent.merge(group, 1, Integer::sum);
            flight.add(new Packet(group, message, now));
        }

        @Override
        public boolean isReachable(long member) {
            return members.containsKey(member);
        }

        @Override
        public CompletableFuture<ProposalResult> propose(long group, long member, byte[] data, Duration timeout) {
            return members.containsKey(member)
                    ? members.get(member).inbound().propose(group, data, timeout)
                    : new CompletableFuture<>();
        }
    }

    private void tick(int count) {
        for (int i = 0; i < count; i++) {
            now++;
            List.copyOf(members.values()).forEach(SingleMember::tick);
            deliver();
            for (int turn = 0; turn < moreTurns; turn++) {
                members.values().forEach(SingleMember::turn);
                deliver();
            }
        }
    }

    private void deliver() {
        for (int left = flight.size(); left > 0; left--) {
            Packet packet = flight.remove();
            if (now - packet.sentAt() < wayTicks) {
                flight.add(packet);
                continue;
            }
            SingleMember receiver = members.get(packet.message().to());
            if (receiver != null && members.containsKey(packet.message().from()) && !lost.test(packet)) {
                receiver.inbound().received(packet.group(), packet.message());
            }
        }
    }

    /** Returns the groups that send messages of their own during some ticks. */
    private List<Long> talking(int ticks) {
        sent.clear();
        tick(ticks);
        return sent.keySet().stream()
                .filter(group -> group != PeerHeartbeat.GROUP)
                .toList();
    }

    private void startAll() {
        for (long id = 1; id <= 3; id++) {
            start(id);
        }
        tick(LONG);
    }

    private SingleMember.Client client(long member, int group) {
        return Objects.requireNonNull(clients.get(member)).get(group);
    }

    private long leaderOf(int group, long asked) {
        return client(asked, group).status().leader();
    }

    private List<Integer> ledBy(long member, long asked) {
        List<Integer> led = new ArrayList<>();
        for (int group = 0; group < groupCount; group++) {
            if (leaderOf(group, asked) == member) {
                led.add(group);
            }
        }
        return led;
    }

    @Test
    void groups_without_work_send_nothing_and_get_no_ticks() {
        startAll();
        assertThat(talking(LONG)).isEmpty();
        assertThat(sent.get(PeerHeartbeat.GROUP))
                .as("one message a tick for each pair and direction")
                .isEqualTo(6 * LONG);
        assertThat(ledBy(0, 1)).isEmpty();
    }

    @Test
    void a_command_wakes_its_group_alone_and_reaches_all_members() {
        startAll();
        for (long id = 1; id <= 3; id++) {
            CompletableFuture<byte[]> answer =
                    client(id, 4).propose(Proposal.of(Store.put("k" + id, 10)), Duration.ofHours(1));
            // The first command of a member opens its session first.
            assertThat(talking(2 * ELECTION_TICKS)).containsExactly(SingleMember.GROUP + 4);
            assertThat(answer).isDone();
            tick(LONG);
        }
        for (long id = 1; id <= 3; id++) {
            assertThat(client(id, 4).status().appliedIndex())
                    .isEqualTo(client(1L, 4).status().appliedIndex());
        }
        assertThat(talking(LONG)).isEmpty();
    }

    @Test
    void when_a_process_stops_only_its_groups_elect_a_leader_and_all_rest_again() {
        startAll();
        List<Integer> leaderless = ledBy(1, 2);
        assertThat(leaderless).isNotEmpty();
        members.remove(1L);

        List<Long> awake = talking(3 * ELECTION_TICKS);

        assertThat(awake)
                .containsExactlyElementsOf(leaderless.stream()
                        .map(group -> SingleMember.GROUP + group)
                        .toList());
        tick(LONG);
        assertThat(ledBy(1, 2)).isEmpty();
        assertThat(ledBy(0, 2)).isEmpty();
        assertThat(talking(LONG)).as("a dead process keeps nobody awake").isEmpty();
    }

    /** Returns for how many groups only one member asks for votes during some ticks. */
    private long elections(int ticks, Collection<Integer> groups) {
        Map<Long, Set<Long>> candidates = new TreeMap<>();
        lost = packet -> {
            if (packet.message().type() == MessageType.PRE_VOTE) {
                candidates
                        .computeIfAbsent(packet.group(), group -> new HashSet<>())
                        .add(packet.message().from());
            }
            return false;
        };
        tick(ticks);
        assertThat(ledBy(0, 2)).isEmpty();
        assertThat(candidates.keySet())
                .containsAll(
                        groups.stream().map(group -> SingleMember.GROUP + group).toList());
        return candidates.values().stream().filter(each -> each.size() == 1).count();
    }

    @Test
    void after_the_death_of_a_process_one_member_campaigns_for_each_of_its_groups() {
        startAll();
        List<Integer> leaderless = ledBy(1, 2);
        members.remove(1L);
        assertThat(elections(LONG, leaderless)).isEqualTo(leaderless.size());
        assertThat(ledBy(2, 2)).containsAnyElementsOf(leaderless);
        assertThat(ledBy(3, 2)).containsAnyElementsOf(leaderless);
    }

    @Test
    void a_process_that_is_silent_for_a_moment_goes_on_to_lead() {
        startAll();
        List<Long> terms = terms(1);
        List<Integer> led = ledBy(1, 2);
        lost = packet -> packet.message().from() == 1;
        tick(ELECTION_TICKS / 2 + 2);
        assertThat(ledBy(1, 2)).as("the others have noticed").isEmpty();
        lost = packet -> false;
        tick(2);
        assertThat(ledBy(1, 2)).isEqualTo(led);
        assertThat(talking(LONG)).isEmpty();
        assertThat(terms(1)).isEqualTo(terms);
    }

    /** It has noticed nothing, so it does not ask for anything either. */
    @Test
    void a_process_that_was_cut_off_for_a_moment_gets_what_it_has_missed() {
        startAll();
        int group = ledBy(2, 1).get(0);
        for (int ticks = 1; ticks < ELECTION_TICKS; ticks++) {
            CompletableFuture<byte[]> done =
                    client(2L, group).propose(Proposal.of(Store.put("k", ticks)), Duration.ofHours(1));
            // It hears of the other processes, and not of this group.
            lost = packet -> packet.message().from() == 1
                    || (packet.message().to() == 1 && packet.group() != PeerHeartbeat.GROUP);
            tick(ELECTION_TICKS + ticks);
            lost = packet -> false;
            tick(LONG);
            assertThat(done).isDone();
            assertThat(client(1L, group).status().appliedIndex())
                    .as("cut off for %d ticks", ELECTION_TICKS + ticks)
                    .isEqualTo(client(2L, group).status().appliedIndex());
        }
    }

    @Test
    void a_process_that_starts_again_learns_who_leads_without_waking_any_group() {
        startAll();
        List<Long> terms = terms(2);
        List<Integer> others = new ArrayList<>(ledBy(2, 2));
        others.addAll(ledBy(3, 2));
        members.remove(1L);
        tick(LONG);
        Objects.requireNonNull(disks.get(1L)).crash(new Random(1));
        start(1);
        List<Long> awake = new ArrayList<>();
        lost = packet -> {
            if (packet.message().from() != 1) {
                awake.add(packet.group());
            }
            return false;
        };
        tick(ELECTION_TICKS);
        for (int group : others) {
            assertThat(leaderOf(group, 1)).isEqualTo(leaderOf(group, 2)).isNotZero();
            assertThat(terms(1).get(group)).isEqualTo(terms.get(group));
            assertThat(awake).doesNotContain(SingleMember.GROUP + group);
        }
        tick(LONG);
        assertThat(talking(LONG)).isEmpty();
    }

    @Test
    void if_all_processes_start_again_one_member_campaigns_for_each_group() {
        startAll();
        members.clear();
        for (long id = 1; id <= 3; id++) {
            Objects.requireNonNull(disks.get(id)).crash(new Random(id));
            start(id);
        }
        List<Integer> all = IntStream.range(0, groupCount).boxed().toList();
        assertThat(elections(LONG, all)).isEqualTo(groupCount);
    }

    /* All others wait until no voter can protect a former leader. */
    @Test
    void a_group_that_a_client_waits_for_elects_its_leader_first() {
        Set<Long> campaigning = new TreeSet<>();
        NoTransport network = new NoTransport() {
            @Override
            public void send(long group, Message message) {
                if (message.type() == MessageType.PRE_VOTE) {
                    campaigning.add(group);
                }
            }
        };
        List<Long> voters = List.of(1L, 2L, 3L);
        MemoryLogDisk disk = new MemoryLogDisk(new WalIdentity(1, 1), new Random(1));
        SingleMember member =
                new SingleMember(1, disk, snapshots, new Random(1), voters, network, TIMING, Limits.USUAL);
        Map<Long, SingleMember.Client> groups = new TreeMap<>();
        for (long group = SingleMember.GROUP + 1; group < groupCount; group++) {
            groups.put(group, member.addGroup(group));
        }
        for (int i = 0; i < 3; i++) {
            member.tick();
        }
        long wanted = groups.keySet().stream()
                .filter(group -> Campaigns.chosen(group, voters) == 1)
                .findFirst()
                .orElseThrow();
        var _ = Objects.requireNonNull(groups.get(wanted)).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1));
        member.tick();
        member.tick();
        assertThat(campaigning).containsExactly(wanted);
    }

    @Test
    void if_the_chosen_member_does_not_run_a_group_another_one_leads() {
        startAll();
        members.remove(1L);
        for (int group = 0; group < groupCount; group++) {
            Objects.requireNonNull(members.get(3L)).fail(SingleMember.GROUP + group);
        }
        Objects.requireNonNull(disks.get(1L)).crash(new Random(1));
        start(1);
        tick(2 * LONG);
        assertThat(ledBy(0, 2)).isEmpty();
        assertThat(ledBy(3, 2)).isEmpty();
    }

    @Test
    void a_process_that_comes_back_gets_what_it_has_missed() {
        startAll();
        members.remove(1L);
        tick(LONG);
        CompletableFuture<byte[]> answer =
                client(2L, 9).propose(Proposal.of(Store.put("missed", 10)), Duration.ofHours(1));
        tick(LONG);
        assertThat(answer).isDone();
        Objects.requireNonNull(disks.get(1L)).crash(new Random(1));
        start(1);
        tick(ELECTION_TICKS);
        assertThat(client(1L, 9).status().appliedIndex())
                .as("before it can campaign")
                .isEqualTo(client(2L, 9).status().appliedIndex());
        tick(2 * LONG);
        assertThat(ledBy(0, 1)).isEmpty();
        assertThat(talking(LONG)).isEmpty();
    }

    @Test
    void if_a_group_ends_on_its_leader_the_others_replace_it() {
        startAll();
        int group = ledBy(2, 1).get(0);
        Objects.requireNonNull(members.get(2L)).fail(SingleMember.GROUP + group);
        assertThat(talking(LONG)).containsExactly(SingleMember.GROUP + group);
        assertThat(leaderOf(group, 1)).isIn(1L, 3L);
    }

    @Test
    void if_only_the_messages_of_a_group_get_lost_the_others_replace_its_leader() {
        startAll();
        int group = ledBy(2, 1).get(0);
        lost = packet -> packet.message().from() == 2 && packet.group() == SingleMember.GROUP + group;
        var _ = client(2L, group).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1));
        tick(LONG);
        assertThat(leaderOf(group, 1)).isIn(1L, 3L);
    }

    @Test
    void lost_questions_keep_groups_awake_and_cause_no_election() {
        lost = packet ->
                packet.group() == PeerHeartbeat.GROUP && packet.message().to() == 3;
        startAll();
        List<Long> terms = terms(1);
        assertThat(talking(LONG)).isNotEmpty();
        assertThat(terms(1)).isEqualTo(terms);
        lost = packet -> false;
        tick(LONG);
        assertThat(talking(LONG)).isEmpty();
        assertThat(terms(1)).isEqualTo(terms);
    }

    /** Otherwise the groups of a busy machine would wake again and again, and make it busier. */
    @Test
    void groups_rest_although_the_answers_take_some_ticks() {
        startAll();
        wayTicks = 2;
        var _ = client(1L, 0).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1));
        tick(LONG);
        assertThat(talking(LONG)).isEmpty();
    }

    @Test
    @LongRun
    void thousands_of_groups_elect_leaders_as_fast_as_the_hosts_work_and_few_at_a_time() {
        groupCount = 3000;
        mostRecovering = 20;
        moreTurns = 100;
        startAll();
        assertThat(ledBy(1, 2)).hasSizeBetween(950, 1050);
        members.remove(1L);
        Set<Long> electing = new HashSet<>();
        lost = packet -> {
            if (packet.message().type() == MessageType.PRE_VOTE) {
                electing.add(packet.group());
            } else if (packet.message().type() == MessageType.APPEND) {
                electing.remove(packet.group());
            }
            assertThat(electing.size()).isLessThanOrEqualTo(2 * loops() * mostRecovering);
            return false;
        };

        tick(ELECTION_TICKS + ELECTION_TICKS / 2);

        assertThat(ledBy(2, 2).size() + ledBy(3, 2).size()).isEqualTo(groupCount);
        assertThat(talking(LONG)).isEmpty();
    }

    /** Without room for any recovery, only clients can cause an election. */
    @Test
    void the_client_of_any_member_gets_a_leader_without_an_election_time_out() {
        mostRecovering = 0;
        moreTurns = 20;
        startAll();
        for (int group = 0; group < groupCount; group++) {
            assertThat(leaderOf(group, 1)).isZero();
            assertQuickWrite(1, group);
        }
    }

    /** Two candidates would split the votes of the two members, and the clients would wait for another time-out. */
    @Test
    @LongRun
    void a_member_that_a_client_wakes_long_after_a_loss_lets_the_chosen_member_campaign_first() {
        loseProcessDuringWrites();
        List<CompletableFuture<byte[]>> answers = new ArrayList<>();
        for (int group : ledBy(0, 2)) {
            for (long member = 2; member <= 3; member++) {
                answers.add(client(member, group).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1)));
            }
        }
        tick(3);
        assertThat(answers)
                .hasSizeGreaterThan(300)
                .filteredOn(answer -> !answer.isDone() || answer.isCompletedExceptionally())
                .isEmpty();
    }

    @Test
    void a_client_does_not_wait_until_the_search_after_a_loss_reaches_its_group() {
        startWithoutSearch();
        List<Integer> led = ledBy(1, 2);
        members.remove(1L);
        tick(ELECTION_TICKS + 1);
        assertThat(ledBy(1, 2)).isNotEmpty().isEqualTo(led);
        led.forEach(group -> assertQuickWrite(2, group));
    }

    /** The search skips groups that are awake. */
    @Test
    void a_group_that_a_forwarded_proposal_wakes_before_the_search_notices_the_loss_of_its_leader() {
        startWithoutSearch();
        int group = ledBy(1, 2).get(0);
        members.remove(1L);
        tick(ELECTION_TICKS / 2 + 2);
        assertThat(leaderOf(group, 2)).isEqualTo(1);
        byte[] command = Proposal.of(Store.put("k", 1)).encode(new CommandName(7, 2, 2));
        SingleMember member = Objects.requireNonNull(members.get(2L));
        var _ = member.inbound().propose(SingleMember.GROUP + group, command, Duration.ofHours(1));
        member.turn();
        assertThat(leaderOf(group, 2)).isZero();
    }

    /** Starts hosts that never search for the groups of a lost process. Gives each group a leader, and lets it rest. */
    private void startWithoutSearch() {
        examined = 0;
        moreTurns = 20;
        startAll();
        IntStream.range(0, groupCount).forEach(group -> assertQuickWrite(2, group));
        tick(LONG);
    }

    private void assertQuickWrite(long member, int group) {
        var answer = client(member, group).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1));
        tick(4);
        assertThat(answer).as("group %d", group).isCompleted();
    }

    @Test
    void groups_that_cannot_elect_a_leader_leave_their_places_to_others() {
        mostRecovering = 2;
        moreTurns = 20;
        lost = packet -> packet.group() < 9;
        startAll();
        tick(LONG);
        assertThat(ledBy(0, 1)).hasSize(9);
    }

    @Test
    void with_many_groups_awake_a_group_rests_as_soon_as_its_command_is_done() {
        mostAwake = 0;
        moreTurns = 40;
        startAll();
        var leader = client(leaderOf(0, 1), 0);
        var _ = leader.propose(Proposal.of(Store.put("first", 1)), Duration.ofHours(1));
        tick(LONG);

        CompletableFuture<byte[]> answer = leader.propose(Proposal.of(Store.put("second", 1)), Duration.ofHours(1));
        tick(1);

        assertThat(answer).isCompleted();
        assertThat(talking(LONG)).isEmpty();
    }

    @Test
    void a_client_gets_a_leader_although_the_chosen_member_cannot_win() {
        mostRecovering = 0;
        moreTurns = 20;
        startAll();
        long chosen = Campaigns.chosen(SingleMember.GROUP, List.of(1L, 2L, 3L));
        lost = packet -> packet.message().from() == chosen && packet.message().type() == MessageType.PRE_VOTE;
        CompletableFuture<byte[]> answer =
                client(chosen, 0).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1));
        tick(3 * ELECTION_TICKS);
        assertThat(answer).isCompleted();
    }

    @Test
    void a_process_that_comes_back_while_the_others_agree_to_rest_gets_what_it_has_missed() {
        startAll();
        int group = ledBy(2, 1).get(0);
        for (int ticks = 1; ticks < 2 * ELECTION_TICKS; ticks++) {
            lost = packet -> (packet.message().from() == 1 && packet.message().to() == 2)
                    || (packet.message().to() == 1 && packet.group() == SingleMember.GROUP + group);
            tick(ELECTION_TICKS);
            var _ = client(2, group).propose(Proposal.of(Store.put("k", ticks)), Duration.ofHours(1));
            tick(ticks);
            lost = packet -> false;
            tick(LONG);
            assertThat(client(1, group).status().appliedIndex())
                    .as("back after %d ticks", ticks)
                    .isEqualTo(client(2, group).status().appliedIndex());
        }
    }

    /**
     * Lets member 1 stop while a client of member 2 writes with each tick, until the first groups of member 1 have
     * other leaders.
     */
    private void loseProcessDuringWrites() {
        groupCount = 600;
        batch = 2;
        moreTurns = 20;
        startAll();
        int used = ledBy(2, 2).get(0);
        int led = ledBy(2, 2).size();
        members.remove(1L);
        for (int i = 0; i < LONG && ledBy(2, 2).size() == led; i++) {
            var answer = client(2, used).propose(Proposal.of(Store.put("k", i)), Duration.ofHours(1));
            tick(1);
            assertThat(answer).isCompleted();
        }
    }

    /** Member 3 has no client, but the client of member 2 waits for it too. */
    @Test
    @LongRun
    void while_there_are_clients_groups_elect_in_small_batches_and_afterwards_all_at_once() {
        loseProcessDuringWrites();
        for (long member = 2; member <= 3; member++) {
            int before = ledBy(member, 2).size();
            tick(1);
            assertThat(ledBy(member, 2)).hasSize(before + batch * loops());
        }
        tick(ELECTION_TICKS + 1);
        assertThat(ledBy(0, 2)).isEmpty();
    }

    @Test
    @LongRun
    void the_next_batch_does_not_wait_for_a_tick() {
        loseProcessDuringWrites();
        sent.clear();
        long slept = Objects.requireNonNull(members.get(2L)).sleepAndTurn();
        assertThat(slept).isEqualTo(TIMING.tickNanos() / 10);
        assertThat(sent).hasSize(batch * loops());
    }

    /** Gives each of these groups on member 2 enough commands to make its thread busy at the next tick. */
    private void tickUnderFullLoad(List<Integer> used) {
        for (int group : used) {
            for (int i = 0; i < Recoveries.BUSY_REQUESTS; i++) {
                var _ = client(2, group).propose(Proposal.of(Store.put("k", i)), Duration.ofHours(1));
            }
        }
        tick(1);
    }

    @Test
    @LongRun
    void while_many_requests_wait_only_one_batch_of_elections_begins_in_a_tick() {
        loseProcessDuringWrites();
        List<Integer> led = ledBy(2, 2);
        tickUnderFullLoad(led);
        assertThat(ledBy(2, 2)).hasSize(led.size() + batch * loops());

        SingleMember member = Objects.requireNonNull(members.get(2L));
        sent.clear();
        member.sleepAndTurn();
        assertThat(sent).as("after the pause").isEmpty();

        tick(1);
        sent.clear();
        member.sleepAndTurn();
        assertThat(sent).as("without the load").hasSize(batch * loops());
    }

    @Test
    @LongRun
    void a_member_without_clients_is_busy_too_if_many_entries_wait_in_its_log() {
        loseProcessDuringWrites();
        List<Integer> led = ledBy(2, 2);
        tickUnderFullLoad(led);
        lost = packet -> packet.message().type() == MessageType.APPEND_RESPONSE
                && led.contains((int) (packet.group() - SingleMember.GROUP));
        tickUnderFullLoad(led);
        tick(1);
        sent.clear();
        Objects.requireNonNull(members.get(3L)).sleepAndTurn();
        assertThat(sent).isEmpty();
    }

    @Test
    void a_request_that_is_no_command_and_no_read_also_lets_the_chosen_member_campaign() {
        loseProcessDuringWrites();
        for (int group : ledBy(0, 2)) {
            var _ = client(2, group).handle().kernelStatus();
        }
        tick(3);
        assertThat(ledBy(0, 2)).isEmpty();
    }

    @Test
    @LongRun
    void while_there_are_clients_the_search_for_the_groups_of_a_lost_process_makes_pauses() {
        groupCount = 300;
        examined = 1;
        moreTurns = groupCount;
        startAll();
        int used = ledBy(2, 2).get(0);
        members.remove(1L);
        for (int i = 0; i < LONG && ledBy(0, 2).isEmpty(); i++) {
            var answer = client(2, used).propose(Proposal.of(Store.put("k", i)), Duration.ofHours(1));
            tick(1);
            assertThat(answer).isCompleted();
        }
        int found = ledBy(0, 2).size();
        assertThat(found).isBetween(1, Recoveries.SEARCHES * loops());

        SingleMember member = Objects.requireNonNull(members.get(2L));
        assertThat(member.sleepAndTurn()).isEqualTo(TIMING.tickNanos() / 10);
        tick(1);
        assertThat(ledBy(0, 2)).hasSizeGreaterThan(found);
    }

    @Test
    void a_process_that_is_back_before_all_groups_are_examined_goes_on_to_lead() {
        examined = 2;
        startAll();
        List<Integer> led = ledBy(1, 2);
        lost = packet -> packet.message().from() == 1;
        tick(ELECTION_TICKS / 2 + 2);
        assertThat(ledBy(1, 2)).hasSizeBetween(1, led.size() - 1);
        lost = packet -> false;
        assertThat(talking(LONG)).isEmpty();
        assertThat(ledBy(1, 2)).isEqualTo(led);
    }

    /** Lets member 1 miss elections and restart. It receives nothing, so most leaders still wait to wake for it. */
    private void restartWithoutCatchingUp() {
        startAll();
        members.remove(1L);
        tick(LONG);
        Objects.requireNonNull(disks.get(1L)).crash(new Random(1));
        start(1);
        lost = packet -> packet.message().to() == 1;
        tick(2);
    }

    @Test
    void leaders_do_not_flood_a_process_that_stalls_while_it_catches_up() {
        groupCount = 300;
        mostRecovering = 2;
        moreTurns = 40;
        restartWithoutCatchingUp();
        SingleMember stalled = Objects.requireNonNull(members.remove(1L));

        assertThat(talking(LONG)).hasSizeBetween(1, 2 * loops() * mostRecovering);

        members.put(1L, stalled);
        lost = packet -> false;
        tick(ELECTION_TICKS);
        for (int group = 0; group < groupCount; group++) {
            assertThat(client(1, group).status().appliedIndex())
                    .isEqualTo(client(2, group).status().appliedIndex());
        }
    }

    @Test
    void leaders_step_down_if_they_lose_their_majority_while_they_wait_to_wake() {
        mostRecovering = 1;
        moreTurns = 20;
        restartWithoutCatchingUp();
        members.keySet().retainAll(Set.of(2L));
        tick(2 * LONG);
        assertThat(ledBy(2, 2)).isEmpty();
    }

    /** Each group gets its command with another tick, so the loss meets the leaders in all steps towards a rest. */
    @Test
    void leaders_step_down_if_they_lose_their_majority_while_they_are_awake() {
        groupCount = 150;
        moreTurns = 20;
        startAll();
        for (int group : ledBy(2, 2)) {
            var _ = client(2, group).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1));
            tick(1);
        }
        // The groups still hear each other for a moment, when the processes no longer do.
        lost = packet ->
                packet.group() == PeerHeartbeat.GROUP && packet.message().to() == 2;
        tick(ELECTION_TICKS);
        members.keySet().retainAll(Set.of(2L));
        tick(LONG);
        assertThat(ledBy(2, 2)).isEmpty();
    }

    private static Predicate<Packet> from(long sender, long receiver) {
        return packet -> packet.message().from() == sender && packet.message().to() == receiver;
    }

    private static Predicate<Packet> between(long one, long other) {
        return from(one, other).or(from(other, one));
    }

    @Test
    void a_follower_that_is_cut_off_from_its_leader_deposes_and_wakes_no_leader() {
        startAll();
        List<Long> terms = terms(3);
        Set<Long> heartbeats = new TreeSet<>();
        lost = packet -> {
            if (packet.group() != PeerHeartbeat.GROUP && packet.message().type() == MessageType.HEARTBEAT) {
                heartbeats.add(packet.group());
            }
            return between(1, 2).test(packet);
        };
        tick(LONG);
        assertThat(terms(3)).isEqualTo(terms);
        assertThat(heartbeats).isEmpty();
    }

    @Test
    void a_follower_that_wakes_alone_keeps_its_leader_and_quiesces_again() {
        startAll();
        int group = ledBy(1, 2).get(0);
        var _ = client(2, group).handle().kernelStatus();
        Set<MessageType> types = new TreeSet<>();
        lost = packet -> {
            if (packet.group() != PeerHeartbeat.GROUP) {
                types.add(packet.message().type());
            }
            return false;
        };
        tick(LONG);
        assertThat(types).doesNotContain(MessageType.PRE_VOTE, MessageType.HEARTBEAT);
        assertThat(talking(LONG)).isEmpty();
    }

    @Test
    void a_member_that_was_cut_off_finds_its_leaders_as_soon_as_the_link_is_back() {
        startAll();
        List<Integer> led = ledBy(1, 2);
        lost = between(1, 2);
        tick(LONG);
        lost = packet -> false;
        tick(4);
        assertThat(ledBy(1, 2)).isEqualTo(led);
    }

    @Test
    void a_process_that_starts_while_it_is_cut_off_asks_for_the_leaders_when_the_link_is_back() {
        startAll();
        List<Integer> led = ledBy(1, 2);
        lost = between(1, 2).or(between(2, 3));
        members.remove(2L);
        Objects.requireNonNull(disks.get(2L)).crash(new Random(1));
        start(2);
        tick(3);

        lost = packet -> false;
        tick(4);

        assertThat(ledBy(1, 2)).containsAll(led);
    }

    @Test
    void a_follower_that_has_missed_its_leader_for_a_moment_protects_it_again() {
        startAll();
        List<Long> terms = terms(1);
        List<Integer> led = ledBy(1, 2);
        lost = from(1, 2);
        tick(ELECTION_TICKS - 3);
        assertThat(ledBy(1, 2)).isEmpty();
        SingleMember follower = Objects.requireNonNull(members.get(2L));
        for (int group : led) {
            Body.Vote request = new Body.Vote(1, 1, false, 0, 0, 0);
            follower.inbound()
                    .received(SingleMember.GROUP + group, new Message(MessageType.PRE_VOTE, 3, 2, 3, request));
        }
        lost = packet -> false;
        tick(LONG);
        wayTicks = 2;
        lost = between(1, 3);
        tick(LONG);
        assertThat(terms(3)).isEqualTo(terms);
    }

    @Test
    void a_member_that_has_just_voted_lets_requests_wait_for_the_new_leader() {
        timing = new Timing(TIMING.tickNanos(), ELECTION_TICKS, 3 * ELECTION_TICKS, TIMING.diskStallTicks());
        startAll();
        int group = ledBy(1, 2).get(0);
        lost = between(1, 2);
        tick(LONG);
        long term = terms(2).get(group);
        // Member 3 wins, and member 2 does not hear of that yet.
        lost = between(1, 2).or(between(1, 3)).or(packet -> switch (packet.message()
                .type()) {
            case APPEND, HEARTBEAT -> packet.group() != PeerHeartbeat.GROUP;
            case PRE_VOTE -> packet.message().from() == 2;
            default -> false;
        });
        for (int i = 0; i < LONG && terms(2).get(group) == term; i++) {
            tick(1);
        }
        var answer = client(2, group).propose(Proposal.of(Store.put("k", 1)), Duration.ofHours(1));
        tick(3);
        lost = between(1, 2).or(between(1, 3));
        tick(LONG);
        assertThat(answer).isCompleted();
    }

    @Test
    void a_leader_that_no_follower_both_hears_and_reaches_is_replaced_without_a_client() {
        startAll();
        lost = from(1, 2).or(from(3, 1));
        tick(2 * LONG);
        assertThat(ledBy(1, 3)).isEmpty();
        assertThat(ledBy(0, 3)).isEmpty();
    }

    /** One link at a time fails, in one or both directions, while requests wake single members. */
    @Test
    @Sampled
    void no_leader_that_has_its_majority_is_deposed() {
        startAll();
        List<Long> terms = terms(1);
        moreTurns = 2;
        Seeds seeds = Seeds.of(40, 200);
        for (long seed = seeds.first(); seed < seeds.end(); seed++) {
            Random random = new Random(seed);
            long one = 1L + random.nextInt(3);
            long other = 1 + (one + random.nextInt(2)) % 3;
            wayTicks = random.nextInt(3);
            lost = random.nextBoolean() ? between(one, other) : from(one, other);
            for (int left = random.nextInt(random.nextBoolean() ? 15 : 60); left > 0; left--) {
                SingleMember.Client client = client(1 + random.nextInt(3), random.nextInt(groupCount));
                var _ = random.nextBoolean()
                        ? client.handle().kernelStatus()
                        : client.propose(Proposal.of(Store.put("k", 1)), Duration.ofMillis(20));
                tick(1);
            }
            lost = packet -> false;
            tick(ELECTION_TICKS);
            for (long member = 1; member <= 3; member++) {
                assertThat(terms(member)).as("seed %d", seed).isEqualTo(terms);
            }
        }
    }

    @Test
    void a_member_whose_pre_votes_were_lost_asks_for_the_leader_when_the_link_is_back() {
        startAll();
        List<Integer> groups = ledBy(1, 3);
        lost = from(3, 1);
        for (int group : groups) {
            var _ = client(3, group).handle().kernelStatus();
        }
        tick(2 * ELECTION_TICKS);
        assertThat(ledBy(1, 3)).isEmpty();

        lost = packet -> false;
        tick(5);

        assertThat(ledBy(1, 3)).isEqualTo(groups);
    }

    @Test
    void a_follower_that_has_woken_without_its_leader_asks_for_it_when_the_link_is_back() {
        startAll();
        List<Integer> groups = ledBy(1, 3);
        lost = between(1, 3);
        tick(ELECTION_TICKS / 2 + 1);
        for (int group : groups) {
            var _ = client(3, group).handle().kernelStatus();
        }
        tick(1);

        lost = packet -> false;
        tick(5);

        assertThat(ledBy(1, 3)).isEqualTo(groups);
    }

    @Test
    void a_silent_process_that_shares_no_group_is_forgotten() {
        startAll();
        Objects.requireNonNull(members.get(1L))
                .inbound()
                .received(PeerHeartbeat.GROUP, new PeerHeartbeat(9, 1, 1, List.of()).encode());
        tick(2 * ELECTION_TICKS);
        talking(1);
        assertThat(sent.get(PeerHeartbeat.GROUP)).isEqualTo(6);
    }

    private List<Long> terms(long asked) {
        return Objects.requireNonNull(clients.get(asked)).stream()
                .map(client -> client.status().term())
                .toList();
    }
}
