package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.keelraft.host.Move.Kind;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PlacementTest {
    private static final int REPLICAS = 3;
    private static final int MOST_CALLS = 500;

    /** Groups that do what is suggested, in virtual processes. */
    private static final class Groups {
        private final Map<Long, GroupStatus> all = new TreeMap<>();

        /** Members of this kind make a group, the first one leads. */
        Groups with(long group, GroupMember... members) {
            put(group, members[0].id(), List.of(members));
            return this;
        }

        private void put(long group, long leader, List<GroupMember> members) {
            all.put(group, new GroupStatus(1, leader, 0, 0, List.copyOf(members), false));
        }

        GroupStatus of(long group) {
            return Objects.requireNonNull(all.get(group));
        }

        void take(Move move) {
            GroupStatus now = of(move.group());
            assertThat(now.members()).as("%s", move).isEqualTo(move.members());
            if (move.kind() == Kind.TRANSFER_LEADERSHIP) {
                assertThat(now.members()).contains(voter(move.member()));
                put(move.group(), move.member(), now.members());
                return;
            }
            List<GroupMember> members = new ArrayList<>(now.members());
            boolean isMember = members.removeIf(member -> member.id() == move.member());
            assertThat(isMember).as("%s", move).isEqualTo(move.kind() != Kind.ADD_LEARNER);
            if (move.kind() == Kind.REMOVE) {
                assertThat(now.leader()).as("%s", move).isNotEqualTo(move.member());
            } else {
                members.add(new GroupMember(move.member(), "", move.kind() == Kind.PROMOTE));
            }
            put(move.group(), now.leader(), members);
        }

        int differenceOf(Set<Long> processes, ToLongFunction<Long> count) {
            long[] counts = processes.stream().mapToLong(count).sorted().toArray();
            return (int) (counts[counts.length - 1] - counts[0]);
        }

        long members(long process) {
            return all.values().stream()
                    .filter(group -> group.members().contains(voter(process)))
                    .count();
        }

        long leaders(long process) {
            return all.values().stream()
                    .filter(group -> group.leader() == process)
                    .count();
        }
    }

    private static GroupMember voter(long id) {
        return new GroupMember(id, "", true);
    }

    private static GroupMember learner(long id) {
        return new GroupMember(id, "", false);
    }

    private static Set<Long> processes(long count) {
        return LongStream.rangeClosed(1, count).boxed().collect(Collectors.toCollection(TreeSet::new));
    }

    private static List<String> suggest(Groups groups, Set<Long> processes) {
        return Placement.suggestMoves(groups.all, processes, REPLICAS, 1).stream()
                .map(move -> move.group() + " " + move.kind() + " " + move.member())
                .toList();
    }

    @Test
    void a_new_member_comes_before_an_old_one_leaves_and_a_leader_hands_over_first() {
        Groups groups = new Groups().with(7, voter(1), voter(2), voter(3));
        Set<Long> others = Set.of(2L, 3L, 4L);
        List<String> taken = new ArrayList<>();
        for (List<Move> moves = Placement.suggestMoves(groups.all, others, REPLICAS, 1);
                !moves.isEmpty();
                moves = Placement.suggestMoves(groups.all, others, REPLICAS, 1)) {
            taken.addAll(suggest(groups, others));
            moves.forEach(groups::take);
        }
        assertThat(taken).containsExactly("7 ADD_LEARNER 4", "7 PROMOTE 4", "7 TRANSFER_LEADERSHIP 2", "7 REMOVE 1");
    }

    @Test
    void no_member_leaves_while_there_is_no_process_for_another_one() {
        Groups groups = new Groups().with(7, voter(1), voter(2), voter(3));
        assertThat(suggest(groups, Set.of(1L, 2L))).isEmpty();
        assertThat(suggest(groups, Set.of())).isEmpty();
    }

    @Test
    void a_learner_on_a_process_that_is_to_be_empty_leaves() {
        Groups groups = new Groups().with(7, voter(1), voter(2), voter(3), learner(4));
        assertThat(suggest(groups, processes(3))).containsExactly("7 REMOVE 4");
    }

    @Test
    void a_group_without_a_leader_does_not_move() {
        Groups groups = new Groups();
        groups.put(7, 0, List.of(voter(1), voter(2)));
        assertThat(suggest(groups, processes(3))).isEmpty();
    }

    /** The process 1 leads four groups and 3 none, and the two have no group in common. */
    @Test
    void leaders_move_over_processes_between() {
        Groups groups = new Groups()
                .with(1, voter(1), voter(2))
                .with(2, voter(1), voter(2))
                .with(3, voter(2), voter(3))
                .with(4, voter(2), voter(3))
                .with(5, voter(4), voter(3))
                .with(6, voter(4), voter(3))
                .with(7, voter(1), voter(4))
                .with(8, voter(1), voter(4));
        List<Move> moves = takeAllBut(groups, processes(4), 2, move -> false);
        assertThat(moves).hasSize(4).allMatch(move -> move.kind() == Kind.TRANSFER_LEADERSHIP);
        assertThat(processes(4)).allMatch(process -> groups.leaders(process) == 2);
    }

    /** Takes the suggested steps until all of them are stuck, and returns those that it has taken. */
    private static List<Move> takeAllBut(Groups groups, Set<Long> processes, int replicas, Predicate<Move> isStuck) {
        List<Move> taken = new ArrayList<>();
        for (int calls = 0; calls < MOST_CALLS; calls++) {
            List<Move> moves = Placement.suggestMoves(groups.all, processes, replicas, 1).stream()
                    .filter(isStuck.negate())
                    .toList();
            if (moves.isEmpty()) {
                return taken;
            }
            moves.forEach(groups::take);
            taken.addAll(moves);
        }
        throw new AssertionError("the suggestions do not end: " + taken.subList(taken.size() - 10, taken.size()));
    }

    /** Returns groups on the processes 1 to 3, which take turns to lead. */
    private static Groups onThree(int count) {
        Groups groups = new Groups();
        for (long group = 1; group <= count; group++) {
            groups.put(group, 1 + group % 3, List.of(voter(1), voter(2), voter(3)));
        }
        return groups;
    }

    private static List<Long> groupsOn(Groups groups, long process) {
        return groups.all.keySet().stream()
                .filter(group -> groups.of(group).members().contains(voter(process)))
                .toList();
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void groups_that_are_stuck_at_a_step_hold_up_no_other_group(Kind kind) {
        Groups groups = onThree(300);
        takeAllBut(groups, Set.of(2L, 3L, 4L), REPLICAS, move -> move.kind() == kind && move.group() <= 60);
        assertThat(groupsOn(groups, 1)).isNotEmpty().allMatch(group -> group <= 60);
    }

    @Test
    void a_leader_that_takes_no_steps_holds_up_only_its_own_groups() {
        Groups groups = onThree(300);
        takeAllBut(
                groups,
                Set.of(2L, 3L, 4L),
                REPLICAS,
                move -> groups.of(move.group()).leader() == 2);
        assertThat(groupsOn(groups, 1)).allMatch(group -> groups.of(group).leader() == 2);
    }

    @Test
    void one_call_begins_a_limited_number_of_moves_for_each_leader() {
        assertThat(Placement.suggestMoves(onThree(300).all, Set.of(2L, 3L, 4L), REPLICAS, 1))
                .filteredOn(move -> move.kind() == Kind.ADD_LEARNER)
                .hasSize(3 * 32);
    }

    @Test
    void a_new_process_gets_its_share_and_no_member_moves_twice() {
        Groups groups = onThree(400);
        assertThat(takeAllBut(groups, processes(4), REPLICAS, move -> false))
                .filteredOn(move -> move.kind() == Kind.ADD_LEARNER)
                .hasSize(300);
        assertThat(processes(4)).allMatch(process -> groups.members(process) == 300);
    }

    @Test
    void a_dead_process_that_is_still_listed_keeps_no_leaders_from_the_others() {
        Groups groups = new Groups();
        LongStream.rangeClosed(1, 300).forEach(group -> groups.with(group, voter(1), voter(2), voter(3)));
        takeAllBut(groups, processes(3), REPLICAS, move -> move.member() == 2);
        assertThat(groups.leaders(3)).isGreaterThanOrEqualTo(99);
    }

    @Test
    void a_leader_that_leaves_hands_over_to_a_member_that_stays() {
        Groups groups = new Groups().with(7, voter(1), voter(2), voter(3), voter(4), voter(5));
        assertThat(takeAllBut(groups, Set.of(3L, 4L, 5L), REPLICAS, move -> false))
                .extracting(move -> move.kind() + " " + move.member())
                .containsExactly("REMOVE 2", "TRANSFER_LEADERSHIP 3", "REMOVE 1");
    }

    @Test
    void a_leader_that_leaves_prefers_a_process_that_is_known_to_run() {
        Groups groups =
                new Groups().with(7, voter(1), voter(2), voter(3), voter(4)).with(8, voter(3), voter(2), voter(4));
        assertThat(suggest(groups, Set.of(2L, 3L, 4L))).containsExactly("7 TRANSFER_LEADERSHIP 3");
    }

    @Test
    void another_group_moves_in_place_of_one_that_is_passed_without_its_leader() {
        Groups groups = onThree(2);
        assertThat(suggest(groups, processes(4))).containsExactly("1 ADD_LEARNER 4");
        groups.put(1, 0, groups.of(1).members());
        assertThat(suggest(groups, processes(4))).containsExactly("2 ADD_LEARNER 4");
    }

    private static Groups drawGroups(Random random, int count, int processes) {
        Groups groups = new Groups();
        for (long group = 1; group <= count; group++) {
            List<Long> ids = new ArrayList<>(processes(processes));
            Collections.shuffle(ids, random);
            int voters = 1 + random.nextInt(5);
            List<GroupMember> members = new ArrayList<>();
            ids.subList(0, voters).forEach(id -> members.add(voter(id)));
            ids.subList(voters, voters + random.nextInt(2)).forEach(id -> members.add(learner(id)));
            groups.put(group, ids.get(0), members);
        }
        return groups;
    }

    /** Some groups never take a kind of step, and one process may be dead. */
    @Test
    @Sampled
    void with_stuck_steps_the_suggestions_end_and_all_other_groups_have_their_members() {
        Seeds seeds = Seeds.of(500, 2_500);
        for (long seed = seeds.first(); seed < seeds.end(); seed++) {
            Random random = new Random(seed);
            Groups groups = drawGroups(random, 1 + random.nextInt(40), 12);
            Set<Long> processes = processes(3 + random.nextInt(10));
            int replicas = 2 + random.nextInt(2);
            Set<List<?>> stuck = new HashSet<>();
            for (int i = random.nextInt(2 * groups.all.size()); i > 0; i--) {
                stuck.add(List.of(
                        1L + random.nextInt(groups.all.size()),
                        List.of(Kind.values()).get(random.nextInt(4))));
            }
            long dead = 1L + random.nextInt(24);
            Predicate<Move> isStuck = move -> stuck.contains(List.of(move.group(), move.kind()))
                    || (move.member() == dead
                            && (move.kind() == Kind.PROMOTE || move.kind() == Kind.TRANSFER_LEADERSHIP));

            assertThatCode(() -> takeAllBut(groups, processes, replicas, isStuck))
                    .as("seed %d", seed)
                    .doesNotThrowAnyException();

            Map<Long, GroupStatus> others = new TreeMap<>(groups.all);
            Placement.suggestMoves(groups.all, processes, replicas, 1).forEach(move -> others.remove(move.group()));
            for (GroupStatus group : others.values()) {
                assertThat(group.members())
                        .as("seed %d", seed)
                        .hasSize(replicas)
                        .allMatch(member -> member.isVoter() && processes.contains(member.id()));
            }
        }
    }

    /** Some steps are taken, and others are refused or forgotten. Processes join and leave in between. */
    @Test
    @Sampled
    void following_the_suggestions_ends_with_everything_spread() {
        int mostCalls = 0;
        Seeds seeds = Seeds.of(10, 50);
        for (long seed = seeds.first(); seed < seeds.end(); seed++) {
            Random random = new Random(seed);
            int tolerance = 1 + random.nextInt(3);
            Groups groups = drawGroups(random, 1 + random.nextInt(60), 8);
            for (int change = 0; change < 3; change++) {
                Set<Long> processes = processes(3 + random.nextInt(6));
                int calls = follow(seed, groups, processes, tolerance, random);
                mostCalls = Math.max(mostCalls, calls);
                for (GroupStatus group : groups.all.values()) {
                    assertThat(group.members())
                            .as("seed %d", seed)
                            .hasSize(REPLICAS)
                            .allMatch(GroupMember::isVoter);
                    assertThat(processes).as("seed %d", seed).contains(group.leader());
                }
                assertThat(groups.differenceOf(processes, groups::members))
                        .as("members, seed %d", seed)
                        .isLessThanOrEqualTo(tolerance);
                for (GroupStatus group : groups.all.values()) {
                    for (GroupMember member : group.members()) {
                        assertThat(groups.leaders(group.leader()) - groups.leaders(member.id()))
                                .as("leaders, seed %d", seed)
                                .isLessThanOrEqualTo(tolerance);
                    }
                }
            }
        }
        System.out.printf("Placement: %d seeds, %d calls at most%n", seeds.count(), mostCalls);
    }

    private static int follow(long seed, Groups groups, Set<Long> processes, int tolerance, Random random) {
        for (int calls = 1; calls < MOST_CALLS; calls++) {
            List<Move> moves = Placement.suggestMoves(groups.all, processes, REPLICAS, tolerance);
            if (moves.isEmpty()) {
                return calls;
            }
            assertThat(moves).as("seed %d", seed).extracting(Move::group).doesNotHaveDuplicates();
            Map<Long, Long> voters = new HashMap<>();
            for (Move move : moves) {
                if (random.nextInt(4) > 0) {
                    voters.put(move.group(), votersOf(groups, move.group()));
                    groups.take(move);
                }
            }
            voters.forEach((group, before) -> assertThat(votersOf(groups, group))
                    .as("voters of group %d, seed %d", group, seed)
                    .isGreaterThanOrEqualTo(Math.min(before, REPLICAS)));
        }
        throw new AssertionError("the suggestions of seed " + seed + " do not end");
    }

    private static long votersOf(Groups groups, long group) {
        return groups.of(group).members().stream().filter(GroupMember::isVoter).count();
    }
}
