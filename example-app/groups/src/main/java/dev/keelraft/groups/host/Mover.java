package dev.keelraft.groups.host;

import dev.keelraft.ProposalResult;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Moves a member to another store: adds a learner, waits for it, and exchanges it for the voter in one joint change.
 * The members of the group say which step is next, so any leader continues a move, also after a crash.
 */
final class Mover {
    /** A request waits for so many election timeouts. Its move continues afterwards. */
    static final int WAIT_TIMEOUTS = 3;

    static final Outcome MOVED = Outcome.of(Outcome.Kind.OK, "moved");

    private record Request(Group group, long from, long to, long endTick, Consumer<Outcome> reply) {}

    private final Clock clock;
    private final FailureDetector detector;
    private final Predicate<Group> handOver;
    private final List<Request> requests = new ArrayList<>();

    /** The groups with a learner that this process leads, and the index that the learner must reach. */
    private final Map<Group, Long> moving = new LinkedHashMap<>();

    /** Creates a mover. {@code handOver} transfers a leadership, and returns false if no other voter can take it. */
    Mover(Clock clock, FailureDetector detector, Predicate<Group> handOver) {
        this.clock = clock;
        this.detector = detector;
        this.handOver = handOver;
    }

    /** Returns how many learners this process feeds. */
    long movingCount() {
        return moving.keySet().stream()
                .filter(group -> !detector.isDown(group.members.learner()))
                .count();
    }

    /** Looks at a new leader, or at a leader whose members have changed. */
    void check(Group leader) {
        if (leader.members.learner() != 0) {
            moving.put(leader, leader.appliedIndex);
        }
    }

    /** Moves the voter of a process to the present store of a process. The two may be the same. */
    void move(Group leader, long from, long to, Consumer<Outcome> reply) {
        Request request = new Request(leader, from, to, clock.now + (long) WAIT_TIMEOUTS * clock.timeout, reply);
        Optional<Outcome> outcome =
                leader.leads() ? begin(leader, from, to) : Optional.of(Outcome.leader(leader.leader));
        outcome.ifPresentOrElse(reply, () -> requests.add(request));
    }

    /** Corrects the reply to a move within a process that does not answer. That gives up moves, and replaces nothing. */
    Consumer<Outcome> unlessKept(long from, long to, Consumer<Outcome> reply) {
        if (from != to || detector.answers(from)) {
            return reply;
        }
        Outcome kept =
                Outcome.of(Outcome.Kind.OK, "kept: process " + from + " does not answer, so nothing was replaced");
        return outcome -> reply.accept(outcome.kind() == Outcome.Kind.OK ? kept : outcome);
    }

    void tick() {
        moving.keySet().removeIf(group -> !group.leads() || group.members.learner() == 0);
        moving.replaceAll(this::promote);
        List<Request> open = List.copyOf(requests);
        requests.clear();
        open.forEach(request -> outcomeOf(request).ifPresentOrElse(request.reply(), () -> requests.add(request)));
    }

    private Optional<Outcome> outcomeOf(Request request) {
        Group group = request.group();
        Optional<Outcome> outcome = Optional.empty();
        if (group.leads()) {
            outcome = begin(group, request.from(), request.to());
        } else if (!group.isMember && request.from() == Ids.process(group.member)) {
            outcome = Optional.of(MOVED).filter(moved -> group.members.voterAt(request.to()) != 0);
        } else if (group.leader != 0 && Ids.process(group.member) != request.from()) {
            outcome = Optional.of(stillMoving("another member leads now"));
        }
        if (outcome.isPresent() || clock.now < request.endTick()) {
            return outcome;
        }
        String giveUp = "move " + group.id + " " + request.from() + " " + request.from();
        return Optional.of(stillMoving("the new member catches up; '" + giveUp + "' gives up"));
    }

    static Outcome stillMoving(String reason) {
        return Outcome.of(Outcome.Kind.UNKNOWN, "still moving: " + reason);
    }

    /** Returns whether the members still differ from those that a move from one process to another one wants. */
    boolean hasWork(Members members, long from, long to) {
        return members.state().isJoint() || Ids.process(members.leaving()) == from || leaver(members, from, to) != 0;
    }

    /** Returns the voter that must leave, or 0. In a move within a process, that is the voter of an earlier directory. */
    private long leaver(Members members, long from, long to) {
        long voter = members.voterAt(from);
        long store = detector.storeOf(from);
        return from == to && (store == 0 || store == Ids.store(voter)) ? 0 : voter;
    }

    /** Adds the learner of a move, or removes one that no longer fits. Returns an outcome if there is nothing to wait for. */
    Optional<Outcome> begin(Group leader, long from, long to) {
        Members members = leader.members;
        long leaver = leaver(members, from, to);
        long store = detector.storeOf(to);
        boolean isOwnLearner = members.learner() != 0 && Ids.process(members.leaving()) == from;
        if (!leader.leadsSettled() || (isOwnLearner && leaver != 0 && Ids.store(members.learner()) == store)) {
            return Optional.empty();
        } else if (leaver == 0 && !isOwnLearner) {
            return Optional.of(members.voterAt(to) != 0 ? MOVED : refused(leader, "has no member on process " + from));
        } else if (leaver != 0 && from != to && members.voterAt(to) != 0) {
            return Optional.of(refused(leader, "already has a member on process " + to));
        } else if (leaver != 0 && (store == 0 || detector.isDown(store))) {
            return Optional.of(Outcome.refused("process " + to + " does not answer"));
        } else if (isOwnLearner) {
            propose(leader, ConfChange.of(new Change(ChangeType.REMOVE, members.learner())));
        } else if (members.highestSerial() == Ids.MAX_SERIAL) {
            return Optional.of(refused(leader, "has moved " + Ids.MAX_SERIAL + " times"));
        } else if (members.learner() == 0) {
            long learner = Ids.member(Ids.lineage(leader.member), members.highestSerial() + 1, store);
            propose(leader, Members.addLearner(learner, leaver));
        }
        return Optional.empty();
    }

    private static Outcome refused(Group group, String problem) {
        return Outcome.refused("group " + group.id + " " + problem);
    }

    /** Promotes a learner that lags by less than an election timeout. Returns the index that it must reach. */
    private long promote(Group leader, long index) {
        long learner = leader.members.learner();
        long leaving = leader.members.leaving();
        if (leader.leadsSettled() && !detector.isDown(learner) && !leader.lacks(learner, index)) {
            // A leader that removed itself could not tell its clients what has become of their writes.
            if (leaving != leader.member || !handOver.test(leader)) {
                propose(
                        leader,
                        ConfChange.of(
                                new Change(ChangeType.ADD_VOTER, learner), new Change(ChangeType.REMOVE, leaving)));
            }
        }
        return clock.isEvery(clock.timeout) ? leader.appliedIndex : index;
    }

    private static void propose(Group leader, ConfChange change) {
        ProposalResult result = leader.node.proposeConfChange(change);
        if (result.isAccepted()) {
            leader.changeIndex = result.index();
        }
        leader.touch();
    }
}
