package dev.keelraft.multiraft.internal.group;

import dev.keelraft.RawNode;
import dev.keelraft.StepResult;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.peers.Outbox;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gives ticks only to the members that need them. Heartbeats show that a member runs, and repeat what was lost. The
 * {@link FailureDetector} and the {@link Outbox} know both for all groups, so a healthy group needs no ticks, idle or busy.
 */
public final class Quiescence {
    /** More elections at once would delay those for which a client waits. */
    static final int MAX_ORPHANS_PER_TICK = 100;

    /** More heartbeats would leave no time for the work that ends the trouble. */
    static final int MAX_LEADERS_PER_TICK = 1000;

    /** A follower that gets ticks asks for a heartbeat after so many. */
    private static final int WAKE_TICKS = 3;

    /** A member stops its campaigns after so many timeouts, if it cannot reach a voter that a majority reaches. */
    private static final int CUT_OFF_TIMEOUTS = 4;

    private final Clock clock;
    private final int heartbeatTicks;
    private final FailureDetector detector;
    private final Outbox outbox;
    private final Consumer<Group> unled;
    private final List<Group> awake = new ArrayList<>();
    private final Queue<Group> orphans = new ArrayDeque<>();

    /** The members that cannot elect a leader until a process returns or fails. */
    private final Set<Group> parked = new LinkedHashSet<>();

    /* How many leaders have wanted the last tick, and the present one. */
    private int troubled;
    private int troubledNow;

    /** Counts the changes of what this process and its peers take for running. */
    private long view = 1;

    /** Creates the part. {@code unled} is told again and again of a member that hears no leader. */
    public Quiescence(Clock clock, int heartbeatTicks, FailureDetector detector, Outbox outbox, Consumer<Group> unled) {
        this.clock = clock;
        this.heartbeatTicks = heartbeatTicks;
        this.detector = detector;
        this.outbox = outbox;
        this.unled = unled;
    }

    public static boolean isAwake(Group group) {
        return group.activity.isAwake;
    }

    public int awakeCount() {
        return awake.size();
    }

    // The tick

    public void tick() {
        for (int woken = 0; woken < MAX_ORPHANS_PER_TICK && !orphans.isEmpty(); ) {
            woken += adopt(orphans.remove()) ? 1 : 0;
        }
        troubledNow = 0;
        int kept = 0;
        for (int i = 0; i < awake.size(); i++) {
            Group group = awake.get(i);
            group.requests.expire(group.leads());
            group.activity.isAwake = !group.hasEnded() && (group.leads() ? tickLeader(group) : tickFollower(group));
            if (group.activity.isAwake) {
                awake.set(kept++, group);
            }
        }
        awake.subList(kept, awake.size()).clear();
        troubled = troubledNow;
    }

    /** Returns whether the leader stays awake. */
    private boolean tickLeader(Group leader) {
        Activity activity = leader.activity;
        activity.idleTicks = leader.appliedIndex() == activity.seenIndex ? activity.idleTicks + 1 : 0;
        activity.seenIndex = leader.appliedIndex();
        if (clock.now() >= activity.checkTick) {
            checkProgress(leader);
        }
        boolean hasQuorum = detector.hasQuorum(leader.members());
        if (hasQuorum && activity.owedTicks == 0 && activity.idleTicks >= clock.timeout && rest(leader)) {
            return false;
        }
        boolean isStalled = activity.idleTicks >= 2 * clock.timeout;
        boolean isTroubled = clock.now() < activity.troubleEndTick || isStalled;
        if (isTroubled || activity.owedTicks > 0 || !hasQuorum) {
            troubledNow++;
            if (!hasQuorum || (clock.now() + leader.id) % (1 + troubled / MAX_LEADERS_PER_TICK) == 0) {
                activity.owedTicks = Math.max(0, activity.owedTicks - 1);
                activity.noteTicks(clock.now(), 1);
                leader.tick();
            }
        }
        return true;
    }

    /** Finds a member that lags although no packet was lost, for instance because it needs a snapshot. */
    private void checkProgress(Group leader) {
        for (long peer : leader.others.ids()) {
            if (leader.lacks(peer, leader.activity.checkIndex) && !isAway(leader, peer)) {
                watch(leader);
            }
        }
        leader.activity.checkIndex = leader.storage.lastIndex();
        leader.activity.checkTick = clock.now() + 2L * clock.timeout;
    }

    private boolean rest(Group leader) {
        for (long peer : leader.others.ids()) {
            if (isAway(leader, peer)) {
                leader.node.reportUnreachable(peer);
            } else if (leader.lacks(peer, leader.appliedIndex())) {
                return false; // The kernel would rest without a silent member, but no return of its process would
                // follow.
            }
        }
        leader.node.announceCommit(Long.MAX_VALUE); // No later append has told it.
        leader.handleReadys();
        if (!mayRest(leader)) {
            leader.touch();
            return false;
        }
        leader.storage.trim();
        return true;
    }

    /** Requests can wait for a state on disk although the node has nothing to do, and need their deadlines. */
    private static boolean mayRest(Group leader) {
        return !leader.requests.isWaiting() && leader.node.rest();
    }

    private boolean isAway(Group leader, long peer) {
        return detector.isDown(peer) || leader.others.isHeldBack(peer) || leader.others.isDeleted(peer);
    }

    /** Returns whether the member stays awake. */
    private boolean tickFollower(Group group) {
        Activity activity = group.activity;
        if (!needsTicks(group)) {
            return false;
        }
        if (!group.requests.isWaiting() && cannotElect(group)) {
            park(group);
            return false;
        }
        if (activity.unledTicks++ % WAKE_TICKS == 0 && group.leader() != 0 && !detector.isDown(group.leader())) {
            outbox.add(group.leader(), new Packet.Wake(group.id));
        }
        if (activity.unledTicks == 2 * clock.timeout
                && !group.members().state().voters().contains(group.member)) {
            group.node.forgetLeader(); // No election timeout ends a learner's trust.
        }
        if (activity.unledTicks % (3 * clock.timeout) == 0) {
            unled.accept(group);
        }
        group.tick();
        if (clock.now() < activity.hurryEndTick && group.node.term() == activity.hurryTerm) {
            group.node.campaign(); // The other voters may not have noticed the failure before.
        }
        return true;
    }

    private boolean needsTicks(Group follower) {
        return follower.leader() == 0
                || follower.activity.isInDoubt
                || follower.requests.isWaiting()
                || detector.isDown(follower.leader())
                || (follower.isMember() && !follower.others.has(follower.leader())); // That leader has moved away.
    }

    private boolean cannotElect(Group group) {
        if (group.leader() != 0 && !detector.isDown(group.leader()) && group.activity.unledTicks < 2 * clock.timeout) {
            return false; // Until its timeout, it refuses its vote to a candidate that reaches more voters.
        }
        return !detector.hasQuorum(group.members())
                || (group.activity.unledTicks >= CUT_OFF_TIMEOUTS * clock.timeout
                        && cutOffVoters(group).findAny().isPresent());
    }

    /** Returns the voters that may lead, although this member cannot hear them. */
    private Stream<Long> cutOffVoters(Group group) {
        return group.members().state().voters().stream().filter(voter -> detector.isCutOff(voter, group.members()));
    }

    /** A former leader that does not campaign must tell its followers, which trust it as long as its process runs. */
    private void park(Group group) {
        parked.add(group);
        if (group.activity.wasLastLeader && group.activity.toldView != view) {
            group.activity.toldView = view;
            Arrays.stream(group.others.ids())
                    .filter(peer -> !detector.isDown(peer))
                    .forEach(peer -> outbox.add(peer, new Packet.Wake(group.id)));
        }
    }

    /** Repeats what {@link #park} has sent. */
    public void wakeLost(Group group) {
        if (group.activity.wasLastLeader && !group.leads()) {
            group.activity.toldView = 0;
            alert(group);
        }
    }

    /** Wakes an orphan, unless its leader is back, or an election is of no use. */
    private boolean adopt(Group group) {
        if (!group.activity.isOrphan || group.hasEnded()) {
            return false;
        }
        if (group.leader() != 0 && !detector.isDown(group.leader())) {
            group.activity.isOrphan = false;
        } else if (!detector.hasQuorum(group.members()) || detector.isCutOff(group.leader(), group.members())) {
            parked.add(group);
        } else {
            alert(group);
            return true;
        }
        return false;
    }

    // Reasons for ticks

    /** Looks at a member after its Readys: any call may have given it work. */
    public void check(Group group) {
        Activity activity = group.activity;
        if (!activity.isAwake && !activity.isOrphan && (group.leads() ? !mayRest(group) : needsTicks(group))) {
            activity.idleTicks = 0;
            wake(group);
        }
    }

    /** Makes a leader send a heartbeat. Any other member gets ticks until it hears from a leader. */
    public void alert(Group group) {
        Activity activity = group.activity;
        if (!activity.isAwake) {
            activity.idleTicks = clock.timeout;
            wake(group);
        }
        if (group.leads()) {
            activity.owedTicks = heartbeatTicks;
            return;
        }
        activity.isInDoubt = true;
        if (activity.isOrphan) {
            activity.isOrphan = false;
            if (group.leader() == 0) {
                hurry(group);
            } else if (detector.isDown(group.leader())) {
                group.call(node -> node.passTicks(clock.timeout)); // It has missed the ticks of that silence.
            }
        }
    }

    /** Gives a leader each tick for a while, because the kernel must measure time: for a transfer or a slow member. */
    public void watch(Group group) {
        alert(group);
        group.activity.troubleEndTick = clock.now() + 2L * clock.timeout;
    }

    /** Watches a leader that has begun a transfer: only ticks end one that fails. */
    public void watchTransfer(Group group) {
        if (group.leads() && group.node.status().transferTarget() != 0) {
            watch(group);
        }
    }

    /** Notes that another member was deleted without a change of the members. Its followers, or its leader, must act. */
    public void peerDeleted(Group group, long peer) {
        if (group.members().contains(peer)) {
            boolean isNews = !group.others.isDeleted(peer);
            group.others.noteDeleted(peer);
            group.touch();
            if (group.leads() && isNews) {
                watch(group);
            }
        }
        if (group.leader() == peer) {
            group.call(RawNode::forgetLeader); // A learner would otherwise never notice.
            alert(group);
            hurry(group);
        }
    }

    /** The only voter has no rival, so it need not wait for a tick. */
    public void campaignIfAlone(Group group) {
        if (group.isAlone()) {
            group.call(RawNode::campaign);
        }
    }

    /** Campaigns without the random part of the timeout. */
    public void hurry(Group group) {
        if (clock.now() >= group.activity.hurryEndTick) {
            group.activity.hurryEndTick = clock.now() + clock.timeout;
            group.activity.hurryTerm = group.node.term();
            group.call(RawNode::campaign);
        }
    }

    private void wake(Group group) {
        group.activity.isAwake = true;
        group.activity.seenIndex = group.appliedIndex();
        group.activity.checkTick = 0;
        group.activity.checkIndex = 0;
        awake.add(group);
    }

    /** Prepares a member that does not lead for a client's request. */
    public void requested(Group group) {
        if (!detector.isCutOff(group.leader(), group.members())) {
            alert(group);
            if (detector.isDown(group.leader())) {
                hurry(group);
            }
        }
    }

    /** Passes a message to a node. */
    public StepResult step(Group group, Message message) {
        MessageType type = message.type();
        if (type == MessageType.PRE_VOTE || type == MessageType.VOTE) {
            if (message.from() == group.leader() && message.term() > group.node.term()) {
                group.node.forgetLeader(); // It has stepped down.
            }
            if (group.activity.unledTicks >= CUT_OFF_TIMEOUTS * clock.timeout
                    && cutOffVoters(group).anyMatch(voter -> detector.reaches(message.from(), voter))) {
                group.activity.unledTicks = 0; // That voter does not lead, or the sender would follow it.
            }
            alert(group);
        }
        group.others.noteSign(message.from());
        StepResult result = group.node.step(message);
        if ((type == MessageType.APPEND || type == MessageType.HEARTBEAT) && group.node.leader() == message.from()) {
            heardLeader(group);
        } else if (type == MessageType.TRANSFER_LEADER) {
            watchTransfer(group);
        }
        group.touch();
        return result;
    }

    /** Notes that a member follows a leader that runs, or leads. */
    public void heardLeader(Group group) {
        Activity activity = group.activity;
        if (!parked.isEmpty()) {
            parked.remove(group);
        }
        activity.wasLastLeader = group.leads();
        activity.isInDoubt = false;
        activity.isOrphan = false;
        activity.unledTicks = 0;
        activity.hurryEndTick = 0;
    }

    // Events of the failure detector

    public void peerFailed(int process, boolean hasEnded, Collection<Group> groups) {
        for (Group group : groups) {
            if (group.leads() && !detector.hasQuorum(group.members())) {
                alert(group);
                passSilence(group, hasEnded ? 0 : detector.silentTicks(group.members()));
            } else if (!group.leads() && Ids.process(group.leader()) == process) {
                if (hasEnded) {
                    group.call(RawNode::forgetLeader); // It then votes at once, and its reads fail at once.
                }
                group.activity.isOrphan = true;
                orphans.add(group);
            }
        }
        viewChanged();
    }

    /** Gives a leader the ticks that it has missed during a silence, so that it steps down in time. */
    private void passSilence(Group leader, int silentTicks) {
        long silence = (1L << Math.min(silentTicks, Long.SIZE - 1)) - 1;
        int missed = Long.bitCount(silence & ~leader.activity.ticksBefore(clock.now()));
        leader.activity.noteTicks(clock.now() - 1, silence);
        leader.call(node -> node.passTicks(missed));
    }

    public void viewChanged() {
        view++;
        for (Group group : parked) {
            if (group.activity.isOrphan) {
                orphans.add(group);
            } else if (!group.hasEnded()) {
                group.activity.unledTicks = 0;
                check(group);
            }
        }
        parked.clear();
    }

    public void remove(Group group) {
        parked.remove(group);
    }
}
