package dev.keelraft.multiraft.internal.placement;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Goal;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Members;
import dev.keelraft.multiraft.internal.model.Seat;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.wire.Report;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/**
 * Takes the groups that this process leads to their goals: adds a learner, waits for it, and exchanges it for the voter in
 * one joint change. The members say which step is next, so any leader continues. No repair waits for the target of another move.
 */
final class Mover {
    /** This process feeds at most so many learners on each other one. */
    static final int MAX_MOVES = 200;

    private static final int MAX_STEPS_PER_TICK = 300;

    private final Clock clock;
    private final FailureDetector detector;
    private final Planner planner;
    private final BiPredicate<Group, LongPredicate> handOver;

    /** The leaders that may have a step to take, and the index that a member must have to count as caught up. */
    private final Map<Group, Long> moving = new LinkedHashMap<>();

    private final int[] learners = new int[Ids.MAX_PROCESSES];
    private int steps;

    /** Creates a mover. {@code handOver} transfers a leadership to one of some voters, or returns false. */
    Mover(Clock clock, FailureDetector detector, Planner planner, BiPredicate<Group, LongPredicate> handOver) {
        this.clock = clock;
        this.detector = detector;
        this.planner = planner;
        this.handOver = handOver;
    }

    /** Looks at a new leader, or at a leader whose members have changed. */
    void check(Group leader) {
        if (leader.members().isMoving()) {
            moving.put(leader, leader.appliedIndex());
        }
    }

    /** Looks at a leader whose goal lacks an order. */
    void remind(Group leader) {
        moving.putIfAbsent(leader, leader.appliedIndex());
    }

    void tick() {
        if (moving.isEmpty()) {
            return;
        }
        steps = 0;
        Arrays.fill(learners, 0);
        moving.keySet()
                .forEach(group -> group.members().state().learners().forEach(each -> learners[Ids.process(each)]++));
        moving.forEach((leader, index) -> {
            if (leader.leadsSettled() && steps < MAX_STEPS_PER_TICK) {
                step(leader, index);
            }
        });
        moving.keySet().removeIf(group -> !group.leads() || !group.members().isMoving());
        if (clock.isEvery(clock.timeout)) {
            moving.replaceAll((leader, index) -> leader.appliedIndex());
        }
    }

    private void step(Group leader, long index) {
        Members members = leader.members();
        Goal goal = planner.update(leader, members.goal());
        if (!goal.equals(members.goal())) {
            write(leader, goal);
        } else if (members.needlessLearner() != 0) {
            propose(leader, goal, List.of(new Change(ChangeType.REMOVE, members.needlessLearner())));
        } else if (goal.seats().stream()
                .noneMatch(seat -> seat.voter() != leader.member && step(leader, seat, index))) {
            goal.seatAt(Ids.process(leader.member)).ifPresent(own -> step(leader, own, index));
        }
    }

    /** Returns whether the seat has taken a step. */
    private boolean step(Group leader, Seat seat, long index) {
        Members members = leader.members();
        if (!seat.hasTarget()) {
            // The new copies come first.
            return seat.plan() == Seat.Plan.LEAVES
                    && targetsOf(leader)
                            .allMatch(target -> !detector.answers(target) && planner.isExpendable(leader, seat.voter()))
                    && exchange(leader, seat, List.of(), index);
        }
        long learner = members.learnerAt(seat.target());
        if (!detector.answers(seat.target())) {
            return detector.isLongDown(seat.target()) && transfer(leader, voter -> true); // Only this link may be cut.
        } else if (learner == 0) {
            return addLearner(leader, seat);
        } else if (detector.isReplaced(learner)) {
            return propose(leader, members.goal(), List.of(new Change(ChangeType.REMOVE, learner)));
        }
        return isReady(leader, learner, index) && exchange(leader, seat, List.of(learner), index);
    }

    private boolean addLearner(Group leader, Seat seat) {
        long serial = leader.members().highestSerial() + 1;
        // A new member deletes the earlier one of its store, so this leader too must know that the voter is lost.
        if (learners[seat.target()] >= MAX_MOVES
                || serial > Ids.MAX_SERIAL
                || (seat.isAt(seat.target()) && !planner.isLost(leader, seat.voter()))) {
            return false;
        }
        learners[seat.target()]++;
        long learner = Ids.member(Ids.lineage(leader.member), serial, detector.storeOf(seat.target()));
        return propose(leader, leader.members().goal(), List.of(new Change(ChangeType.ADD_LEARNER, learner)));
    }

    /** Changes the voters, if a majority of the next ones is ready. */
    private boolean exchange(Group leader, Seat seat, List<Long> promoted, long index) {
        List<Long> voters = new ArrayList<>(leader.members().state().voters());
        List<Change> changes = new ArrayList<>();
        voters.addAll(promoted);
        promoted.forEach(learner -> changes.add(new Change(ChangeType.ADD_VOTER, learner)));
        if (voters.remove(Long.valueOf(seat.voter()))) {
            changes.add(new Change(ChangeType.REMOVE, seat.voter()));
        }
        if (2 * voters.stream().filter(voter -> isReady(leader, voter, index)).count() <= voters.size()) {
            return false;
        }
        // Prefer a leadership transfer: a leader that removes itself refuses writes for longer.
        return (seat.voter() == leader.member
                        && transfer(leader, voter -> detector.reportOf(voter).stance() == Report.Stance.WILLING))
                || propose(leader, leader.members().goal(), changes);
    }

    /** Returns whether a member runs, and lags by less than an election timeout. */
    private boolean isReady(Group leader, long member, long index) {
        return member == leader.member
                || (!detector.isDown(member)
                        && detector.reportOf(member).stance() != Report.Stance.STOPPING
                        && !leader.others.isDeleted(member)
                        && !leader.lacks(member, index));
    }

    /** Transfers a leadership to a suitable voter that reaches all targets. */
    private boolean transfer(Group leader, LongPredicate isSuitable) {
        return handOver.test(
                leader,
                voter -> isSuitable.test(voter)
                        && targetsOf(leader)
                                .allMatch(target -> detector.reportOf(voter).running().stream()
                                        .anyMatch(store -> Ids.process(store) == target)));
    }

    private static IntStream targetsOf(Group group) {
        return group.members().goal().seats().stream().filter(Seat::hasTarget).mapToInt(Seat::target);
    }

    /** Proposes a goal, and no other change. Returns whether the node has accepted it. */
    boolean write(Group leader, Goal goal) {
        return propose(leader, goal, List.of(new Change(ChangeType.UPDATE, leader.member)));
    }

    private boolean propose(Group leader, Goal goal, List<Change> changes) {
        boolean isAccepted = leader.propose(ConfChange.of(ConfChange.Transition.AUTO, changes, goal.encode()));
        steps += isAccepted ? 1 : 0;
        return isAccepted;
    }
}
