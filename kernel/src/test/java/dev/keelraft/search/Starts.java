package dev.keelraft.search;

import static dev.keelraft.search.Budget.upTo;
import static dev.keelraft.search.Input.Kind.BACKUP;
import static dev.keelraft.search.Input.Kind.CHANGE;
import static dev.keelraft.search.Input.Kind.FORWARDED_READ;
import static dev.keelraft.search.Input.Kind.HEARTBEAT;
import static dev.keelraft.search.Input.Kind.LOSS;
import static dev.keelraft.search.Input.Kind.LOST_COMMIT;
import static dev.keelraft.search.Input.Kind.NEW_DISK;
import static dev.keelraft.search.Input.Kind.POWER_LOSS;
import static dev.keelraft.search.Input.Kind.PROPOSAL;
import static dev.keelraft.search.Input.Kind.QUESTION;
import static dev.keelraft.search.Input.Kind.QUORUM_LOSS;
import static dev.keelraft.search.Input.Kind.READ;
import static dev.keelraft.search.Input.Kind.RESCUE;
import static dev.keelraft.search.Input.Kind.RESTART;
import static dev.keelraft.search.Input.Kind.SLOW_READY;
import static dev.keelraft.search.Input.Kind.SNAPSHOT;
import static dev.keelraft.search.Input.Kind.TIMEOUT;
import static dev.keelraft.search.Input.Kind.TRANSFER;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.search.Violation.Rule;
import java.util.List;
import java.util.Optional;

/** The cases that are searched. Bounds can hide faults silently, so each start names a fault that it must find. */
public final class Starts {
    private Starts() {}

    /** Returns all starts, with the bounds for each change. */
    public static List<Start> all() {
        return List.of(
                election(),
                vote(),
                write(),
                read(),
                transfer(),
                snapshot(),
                oldSnapshot(),
                oldSnapshotAndEtcd(),
                oldSnapshotForReusedId(),
                oldSnapshotAfterRescue(),
                growth(),
                removal(),
                joint(),
                firstCommit(),
                lostCommit(),
                lostJointCommit(),
                removedCandidate(),
                returningFounder(),
                reusedId(),
                restoredDisk(),
                question(),
                questionAndRemoval(),
                questionAfterEnteringJoint(),
                questionBeforeLeavingJoint(),
                questionOfRemovedLeader(),
                questionOfEarlierTerm(),
                questionToRestoredDisk(),
                questionToEmptyDisk());
    }

    /** Searches a start, and returns the trace of its first violation. */
    public static Optional<String> violationOf(String name) {
        Start start = all().stream()
                .filter(one -> one.name().equals(name))
                .findFirst()
                .orElseThrow();
        return new Search(start).run().violation();
    }

    private static Start election() {
        return Start.named("election")
                .founders(3)
                .bounds(3, upTo(2, TIMEOUT))
                .nightly(upTo(3, TIMEOUT).at("12"))
                .finds(15, Rule.ELECTION_SAFETY);
    }

    private static Start vote() {
        return Start.named("vote")
                .founders(3)
                .bounds(2, upTo(2, TIMEOUT).at("12"), upTo(1, POWER_LOSS))
                .nightly(upTo(1, SLOW_READY))
                .finds(81, Rule.ELECTION_SAFETY);
    }

    private static Start write() {
        return Start.named("write")
                .founders(3)
                .opening(group -> group.elect(1, "123"))
                .bounds(
                        3,
                        upTo(1, TIMEOUT).at("2"),
                        upTo(1, PROPOSAL).at("1"),
                        upTo(1, POWER_LOSS),
                        upTo(1, SLOW_READY))
                .nightly(upTo(1, PROPOSAL))
                .finds(19, Rule.DURABLE_COMMITS);
    }

    private static Start read() {
        return Start.named("read")
                .founders(3)
                .opening(group -> group.elect(1, "123"))
                .bounds(3, upTo(1, TIMEOUT).at("2"), upTo(1, PROPOSAL).at("1"), upTo(1, READ), upTo(1, FORWARDED_READ))
                .nightly(upTo(1, POWER_LOSS).at("3"))
                .finds(47, Rule.FRESH_READS);
    }

    private static Start transfer() {
        return Start.named("transfer")
                .founders(3)
                .opening(group -> group.elect(1, "123"))
                .bounds(
                        3,
                        upTo(1, TRANSFER),
                        upTo(1, PROPOSAL).at("1"),
                        upTo(1, TIMEOUT).at("2"))
                .nightly(upTo(1, QUORUM_LOSS))
                .finds(11, Rule.LEADER_COMPLETENESS);
    }

    private static Start snapshot() {
        return Start.named("snapshot")
                .founders(3)
                .opening(group -> group.elect(1, "12").loseMessages())
                .bounds(
                        3,
                        upTo(1, SNAPSHOT).at("1"),
                        upTo(2, HEARTBEAT),
                        upTo(1, PROPOSAL),
                        upTo(1, POWER_LOSS).at("3"))
                .nightly(upTo(1, SLOW_READY).at("3"))
                .finds(89, Rule.NO_FAILURE);
    }

    private static Start oldSnapshot() {
        return snapshotInFlight(Start.named("old-snapshot"));
    }

    private static Start oldSnapshotAndEtcd() {
        return snapshotInFlight(Start.named("old-snapshot-etcd").withEtcdsBehaviourAt(2));
    }

    /** The leader 1 has sent its snapshot to member 3. Then member 2 may take over. */
    private static Start snapshotInFlight(Start.Builder start) {
        return start.founders(3)
                .opening(group -> group.elect(1, "12")
                        .loseMessages()
                        .play(1, SNAPSHOT)
                        .play(1, HEARTBEAT)
                        .deliver(Starts::isNoSnapshot))
                .bounds(
                        3,
                        upTo(1, TIMEOUT).at("23"),
                        upTo(1, HEARTBEAT).at("2"),
                        upTo(1, POWER_LOSS).at("3"))
                .nightly(upTo(1, SNAPSHOT).at("2"))
                .finds(3583, Rule.DURABLE_COMMITS);
    }

    private static boolean isNoSnapshot(Message message) {
        return !(message.body() instanceof Body.InstallSnapshot);
    }

    /** As {@link #reusedId}. The snapshot in which the founder is alone is on its way to it, and the leader has restarted. */
    private static Start oldSnapshotForReusedId() {
        return Start.named("old-snapshot-reused-id")
                .founders(1)
                .joiners(1)
                .opening(group -> removeFounder(group)
                        .change(2, "~1")
                        .play(2, HEARTBEAT)
                        .deliver(Starts::isNoSnapshot)
                        .play(2, RESTART))
                .bounds(
                        5,
                        upTo(2, TIMEOUT),
                        upTo(1, HEARTBEAT),
                        upTo(1, POWER_LOSS).at("1"))
                .nightly(upTo(1, SLOW_READY).at("1"))
                .finds(3584, Rule.STATE_MACHINE_SAFETY);
    }

    /** The only voter has sent a snapshot to the learner 3, and is lost. The learner 2 is rescued with a shorter log. */
    private static Start oldSnapshotAfterRescue() {
        return Start.named("old-snapshot-rescue")
                .founders(1)
                .joiners(2)
                .opening(group -> {
                    group.elect(1, "1").change(1, "~2").change(1, "~3");
                    group.play(1, HEARTBEAT).deliver("123");
                    for (int entry = 0; entry < 4; entry++) {
                        group.play(1, PROPOSAL);
                    }
                    group.loseMessages().play(1, SNAPSHOT).play(1, HEARTBEAT).deliver(Starts::isNoSnapshot);
                    group.play(1, LOSS).play(new Input(2, RESCUE, 1L)).play(2, TIMEOUT);
                    // Member 3 has the new term, and no new entry.
                    group.play(2, HEARTBEAT).deliver(message -> message.type() == MessageType.HEARTBEAT);
                    group.loseMessages(message -> message.to() == 2 && message.from() == 1);
                })
                .bounds(
                        5,
                        upTo(1, HEARTBEAT).at("2"),
                        upTo(1, PROPOSAL).at("2"),
                        upTo(1, POWER_LOSS).at("3"))
                .nightly(upTo(1, SLOW_READY).at("3"))
                .finds(3585, Rule.LEADER_COMPLETENESS);
    }

    private static Start growth() {
        return Start.named("growth")
                .founders(1)
                .joiners(1)
                .opening(group -> group.elect(1, "1"))
                .bounds(
                        3,
                        upTo(1, CHANGE, "+2", "~2"),
                        upTo(1, TIMEOUT),
                        upTo(1, HEARTBEAT),
                        upTo(1, POWER_LOSS),
                        upTo(1, READ).at("1"),
                        upTo(2, SLOW_READY))
                .nightly(upTo(2, TIMEOUT))
                .finds(2143, Rule.FRESH_READS);
    }

    private static Start removal() {
        return Start.named("removal")
                .founders(3)
                .opening(group -> group.elect(1, "123"))
                .bounds(3, upTo(1, CHANGE, "-1", "-2").at("1"), upTo(1, TIMEOUT))
                .nightly(upTo(1, CHANGE, "-1", "-2", "~1", "~2").at("1"))
                .finds(2144, Rule.ONLY_VOTERS_WIN);
    }

    private static Start joint() {
        return Start.named("joint")
                .founders(2)
                .joiners(1)
                .opening(Starts::addLearner)
                .bounds(3, upTo(1, CHANGE, "+3-1", "+3-2", "+3-1-2").at("1"), upTo(1, TIMEOUT))
                .nightly(upTo(1, RESTART))
                .finds(5, Rule.ELECTION_SAFETY);
    }

    private static Group addLearner(Group group) {
        return group.elect(1, "12")
                .change(1, "~3")
                .deliver("123")
                .play(1, HEARTBEAT)
                .deliver("123");
    }

    /** Member 2 leads. Member 1 has only its bootstrap, and may lose the commit index of each batch. */
    private static Start firstCommit() {
        return Start.named("first-commit")
                .founders(3)
                .withAppendsOfOneEntry()
                .opening(group -> group.elect(2, "23"))
                .bounds(3, upTo(2, LOST_COMMIT).at("1"), upTo(1, TIMEOUT).at("1"))
                .nightly(upTo(1, HEARTBEAT))
                .finds(3580, Rule.STATE_MACHINE_SAFETY);
    }

    private static Start lostCommit() {
        return Start.named("lost-commit")
                .founders(1)
                .joiners(2)
                .opening(group -> group.elect(1, "1")
                        .change(1, "+2")
                        .play(1, HEARTBEAT)
                        .deliver("12")
                        .loseMessages())
                .bounds(3, upTo(1, CHANGE, "+3", "-1").at("1"), upTo(1, LOST_COMMIT), upTo(2, TIMEOUT))
                .nightly(upTo(2, LOST_COMMIT))
                .finds(3200, Rule.ELECTION_SAFETY);
    }

    private static Start lostJointCommit() {
        return Start.named("lost-joint-commit")
                .founders(1)
                .joiners(1)
                .opening(group -> group.elect(1, "1")
                        .change(1, "~2")
                        .play(1, HEARTBEAT)
                        .deliver("12")
                        .loseMessages())
                .bounds(3, upTo(1, CHANGE, "+2~1").at("1"), upTo(1, LOST_COMMIT), upTo(2, TIMEOUT))
                .nightly(upTo(2, LOST_COMMIT))
                .finds(3201, Rule.ELECTION_SAFETY);
    }

    /** The leader has removed member 2, has restarted, and campaigns. The message that tells member 2 is still on its way. */
    private static Start removedCandidate() {
        return Start.named("removed-candidate")
                .founders(3)
                .opening(group -> group.elect(1, "123")
                        .change(1, "-2")
                        .deliver(message -> !(message.to() == 2
                                && message.body() instanceof Body.Append append
                                && append.commit() > 4))
                        .play(1, RESTART)
                        .play(1, TIMEOUT))
                .bounds(4, upTo(2, TIMEOUT).at("2"))
                .nightly(upTo(1, SLOW_READY).at("2"))
                .finds(2140, Rule.ONLY_VOTERS_WIN);
    }

    /** The sole founder returns with an empty disk. The leader's snapshot is from the time when the founder was alone. */
    private static Start returningFounder() {
        return Start.named("returning-founder")
                .founders(1)
                .joiners(1)
                .withIncarnations()
                .opening(group -> group.elect(1, "1")
                        .play(1, SNAPSHOT)
                        .change(1, "=1#1")
                        .change(1, "+2#1")
                        .play(1, HEARTBEAT)
                        .deliver("12")
                        .change(1, "~1#2")
                        .deliver("12")
                        .loseMessages()
                        .play(1, NEW_DISK))
                .bounds(
                        5,
                        upTo(1, HEARTBEAT),
                        upTo(2, TIMEOUT),
                        upTo(2, POWER_LOSS),
                        upTo(1, SLOW_READY).at("1"))
                .nightly(upTo(1, SNAPSHOT), upTo(1, READ))
                .finds(2100, Rule.STATE_MACHINE_SAFETY);
    }

    /** As {@link #returningFounder}, but without incarnations: the founder was removed, and is added again. */
    private static Start reusedId() {
        return Start.named("reused-id")
                .founders(1)
                .joiners(1)
                .opening(Starts::removeFounder)
                .bounds(
                        5,
                        upTo(1, CHANGE, "+1", "~1").at("2"),
                        upTo(1, HEARTBEAT),
                        upTo(2, TIMEOUT),
                        upTo(1, POWER_LOSS))
                .nightly(upTo(1, SLOW_READY).at("1"))
                .finds(2190, Rule.STATE_MACHINE_SAFETY);
    }

    private static Group removeFounder(Group group) {
        return group.elect(1, "1")
                .play(1, SNAPSHOT)
                .change(1, "+2")
                .play(1, HEARTBEAT)
                .deliver("12")
                .change(1, "-1")
                .deliver("12")
                .loseMessages()
                .play(1, NEW_DISK);
    }

    /** Member 2 has helped to replace the leader 1, which does not know this. Then it returns with an older disk. */
    private static Start restoredDisk() {
        return Start.named("restored-disk")
                .founders(3)
                .withIncarnations()
                .opening(Starts::restoreDisk)
                .bounds(3, upTo(1, HEARTBEAT).at("1"), upTo(1, READ), upTo(1, FORWARDED_READ))
                .nightly(upTo(1, POWER_LOSS))
                .finds(2142, Rule.FRESH_READS);
    }

    private static Group restoreDisk(Group group) {
        return group.elect(1, "123")
                .change(1, "=2#1")
                .deliver("123")
                .play(2, BACKUP)
                .elect(3, "23")
                .change(3, "~2#2")
                .deliver("23")
                .loseMessages()
                .play(2, NEW_DISK);
    }

    private static Start question() {
        return Start.named("question")
                .founders(3)
                .opening(group -> group.elect(1, "123"))
                .bounds(
                        3,
                        upTo(1, TIMEOUT).at("2"),
                        upTo(1, PROPOSAL).at("1"),
                        upTo(1, QUESTION),
                        upTo(1, POWER_LOSS).at("3"))
                .nightly(upTo(1, SLOW_READY).at("3"))
                .finds(3600, Rule.FRESH_READS);
    }

    private static Start questionAndRemoval() {
        return Start.named("question-removal")
                .founders(3)
                .opening(group -> group.elect(1, "123"))
                .bounds(3, upTo(1, CHANGE, "-3").at("1"), upTo(1, TIMEOUT).at("2"), upTo(1, QUESTION))
                .nightly(upTo(1, CHANGE, "-3", "-2-3").at("1"))
                .finds(3601, Rule.FRESH_READS);
    }

    /** The leader 1 has applied a joint change that leaves it alone. No other member knows that it is committed. */
    private static Start questionAfterEnteringJoint() {
        return Start.named("question-joint-entered")
                .founders(3)
                .opening(group -> group.elect(1, "123")
                        .change(1, "-2-3")
                        .deliver(message -> !(message.body() instanceof Body.Append append && append.commit() > 4))
                        .loseMessages())
                .bounds(3, upTo(1, TIMEOUT).at("2"), upTo(1, QUESTION))
                .nightly(upTo(1, HEARTBEAT).at("1"))
                .finds(3603, Rule.FRESH_READS);
    }

    private static Start questionBeforeLeavingJoint() {
        return Start.named("question-joint-left")
                .founders(2)
                .joiners(1)
                .opening(Starts::addLearner)
                .bounds(
                        3,
                        upTo(1, CHANGE, "+3", "+3-1-2").at("1"),
                        upTo(1, TIMEOUT).at("3"),
                        upTo(1, QUESTION))
                .nightly(upTo(1, CHANGE, "+3", "+3-1", "+3-2", "+3-1-2").at("1"))
                .finds(3604, Rule.FRESH_READS);
    }

    private static Start questionOfRemovedLeader() {
        return Start.named("question-removed-leader")
                .founders(2)
                .withLeadersThatStayWhenRemoved()
                .opening(group -> group.elect(1, "12"))
                .bounds(3, upTo(1, CHANGE, "-1", "~1").at("1"), upTo(1, TIMEOUT), upTo(1, QUESTION))
                .nightly(upTo(1, POWER_LOSS))
                .finds(3605, Rule.FRESH_READS);
    }

    /** The replaced leader 1 has asked, and is elected again while its question is open. */
    private static Start questionOfEarlierTerm() {
        return Start.named("question-earlier-term")
                .founders(3)
                .opening(group -> group.elect(1, "123")
                        .elect(3, "23")
                        .ask(1)
                        .deliver(message -> !Questions.isQuestionOrAnswer(message))
                        .elect(1, "123"))
                .bounds(4, upTo(1, CHANGE, "-2-3").at("1"))
                .nightly(upTo(1, POWER_LOSS).at("2"))
                .finds(3602, Rule.FRESH_READS);
    }

    private static Start questionToRestoredDisk() {
        return Start.named("question-restored-disk")
                .founders(3)
                .withIncarnations()
                .opening(Starts::restoreDisk)
                .bounds(3, upTo(1, HEARTBEAT), upTo(1, QUESTION))
                .nightly(upTo(1, POWER_LOSS))
                .finds(3606, Rule.FRESH_READS);
    }

    /** Member 2 has helped to replace the leader 1, and was removed. A joiner without an incarnation has its id now. */
    private static Start questionToEmptyDisk() {
        return Start.named("question-empty-disk")
                .founders(3)
                .opening(group -> group.elect(1, "123")
                        .elect(3, "23")
                        .change(3, "-2")
                        .deliver("23")
                        .loseMessages()
                        .play(2, NEW_DISK))
                .bounds(3, upTo(1, QUESTION))
                .nightly(upTo(1, POWER_LOSS))
                .finds(3607, Rule.FRESH_READS);
    }
}
