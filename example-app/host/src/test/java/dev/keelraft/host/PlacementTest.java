package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.Move.Kind;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PlacementTest {
    private static final int SEEDS = Runs.of(10, 100);
    private static final int REPLICAS = 3;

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
        List<Move> moves = Placement.suggestMoves(groups.all, processes(4), 2, 1);
        assertThat(moves).hasSize(4).allMatch(move -> move.kind() == Kind.TRANSFER_LEADERSHIP);
        moves.forEach(groups::take);
        assertThat(processes(4)).allMatch(process -> groups.leaders(process) == 2);
    }

    /** Some steps are taken, and others are refused or forgotten. Processes join and leave in between. */
    @Test
    @Sampled
    void following_the_suggestions_ends_with_everything_spread() {
        int mostCalls = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            Random random = new Random(seed);
            int tolerance = 1 + random.nextInt(3);
            Groups groups = new Groups();
            int count = 1 + random.nextInt(60);
            for (long group = 1; group <= count; group++) {
                List<Long> ids = new ArrayList<>(processes(8));
                Collections.shuffle(ids, random);
                int voters = 1 + random.nextInt(5);
                List<GroupMember> members = new ArrayList<>();
                ids.subList(0, voters).forEach(id -> members.add(voter(id)));
                ids.subList(voters, voters + random.nextInt(2)).forEach(id -> members.add(learner(id)));
                groups.put(group, ids.get(0), members);
            }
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
        System.out.printf("Placement: %d seeds, %d calls at most%n", SEEDS, mostCalls);
    }

    private static int follow(long seed, Groups groups, Set<Long> processes, int tolerance, Random random) {
        for (int calls = 1; calls < 5_000; calls++) {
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
