package dev.keelraft.host.internal.member;

import dev.keelraft.Status;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets this member campaign before the kernel's random timeout, because the group is new or has lost its leader. Belongs
 * to the loop thread.
 *
 * <p>The member <i>hurries</i>: from its turn on, it asks for pre-votes at each tick. That ends when a term begins, a
 * leader appears, or an election timeout has passed. A voter that still hears the leader ignores the question, so a false
 * alarm deposes no leader. The turns only spread the groups over the members: the kernel decides between rivals.
 */
public final class Campaigns {
    /**
     * 2 to the power of 64, divided by the golden ratio. The products with ids that follow one another are spread
     * evenly.
     */
    private static final long GOLDEN = 0x9e3779b97f4a7c15L;

    /** The time between the turns of two members is this part of a tick. */
    private static final int TURNS_PER_TICK = 5;

    /** A leader is lost if it is silent for an election timeout, and this part of one. */
    private static final int MARGIN_OF_SILENCE = 10;

    private enum Turn {
        COMING,
        OWN,

        /** Another member has this one's pre-vote. */
        GIVEN_AWAY
    }

    private final GroupContext context;
    private final GroupView view;

    /** For how many ticks this member still hurries, and in which term. */
    private int ticksLeft;

    private long term;
    private Turn turn = Turn.COMING;

    /** Whether the other members do not hurry. */
    private boolean isChosen;

    /** The leader whose process has closed its sockets; 0 if the hurry has another reason. */
    private long gone;

    public Campaigns(GroupContext context, GroupView view) {
        this.context = context;
        this.view = view;
    }

    /**
     * Returns which of these voters is to lead a group that has no leader. Each gets its share of the groups, and so
     * does each survivor when one of them stops.
     */
    public static long chosen(long group, List<Long> voters) {
        // With the same factor for each number of voters, one survivor would get all groups.
        long factor = 2L * voters.size() + 1;
        return voters.get(place(group * factor, voters.size()));
    }

    /** Returns a number from 0 on for a group, so that groups with ids in a row are spread evenly. */
    public static int place(long group, int places) {
        long spread = (group * GOLDEN) >>> 32;
        return (int) ((spread * places) >>> 32);
    }

    /** Lets this member hurry, as the {@link #chosen} one. */
    public void leadFirst() {
        hurry(Turn.OWN, NodeId.NONE);
    }

    /** Returns whether this member hurries as the chosen one. */
    public boolean leadsFirst() {
        return ticksLeft > 0 && isChosen;
    }

    private void hurry(Turn first, long goneLeader) {
        ticksLeft = context.timing().electionTicks();
        term = context.node().term();
        turn = first;
        isChosen = first == Turn.OWN;
        gone = goneLeader;
    }

    /**
     * Notes that a process has closed its sockets.
     *
     * @param mayWait whether other groups should go first, because no client waits for this one
     */
    public void gone(long member, boolean mayWait) {
        lose(member, true, mayWait ? TURNS_PER_TICK : 0);
    }

    private void lose(long leader, boolean isGone, int firstTurn) {
        Status status = context.node().status();
        if (status.softState().lead() != leader || !context.node().forgetLeader()) {
            return;
        }
        context.scheduler().requestTurn();
        List<Long> survivors = new ArrayList<>(status.confState().voters());
        survivors.remove(Long.valueOf(leader));
        // A sole survivor has no majority, unless it is the only voter. Then it campaigns at its tick.
        if (!survivors.contains(context.member()) || survivors.size() == 1) {
            return;
        }
        hurry(Turn.COMING, isGone ? leader : NodeId.NONE);
        int place = Math.floorMod(
                survivors.indexOf(context.member()) - survivors.indexOf(chosen(context.group(), survivors)),
                survivors.size());
        context.scheduler().runAfter((firstTurn + place) * context.timing().tickNanos() / TURNS_PER_TICK, () -> {
            if (turn == Turn.COMING) {
                turn = Turn.OWN;
                ask();
            }
        });
    }

    /** Notes this member's answer to a pre-vote. A refusal shows that it has the better log, or the higher priority. */
    public void answered(boolean hasRefused) {
        if (hasRefused && ticksLeft == 0 && isOwedElection()) {
            hurry(Turn.COMING, NodeId.NONE);
        }
        if (hasRefused) {
            turn = Turn.OWN;
            context.scheduler().runLater(() -> {
                if (isFollower()) {
                    ask();
                }
            });
        } else if (isFollower()) {
            turn = Turn.GIVEN_AWAY;
        }
    }

    private boolean isFollower() {
        return context.node().status().softState().role() == RaftRole.FOLLOWER;
    }

    private boolean isOwedElection() {
        return context.host().priority() > 0 && isFollower() && lacksLeader() && !isAlone();
    }

    private boolean lacksLeader() {
        return !view.hasLeader() || view.silentTicks() >= context.timing().electionTicks();
    }

    /** Stops hurrying, because an election has begun or ended. A campaign could now depose the winner. */
    public void end() {
        ticksLeft = 0;
    }

    private boolean isAlone() {
        ConfState confState = context.applied().confState();
        return confState.voters().equals(List.of(context.member()))
                && confState.votersOutgoing().isEmpty();
    }

    /** Lets a tick pass. */
    public void tick() {
        // A candidate is left alone: its vote for itself counts when the disk has it, which can take longer than a
        // tick.
        if (view.role() == RaftRole.FOLLOWER && isAlone()) {
            context.node().campaign();
        }
        ask();
        ticksLeft = Math.max(0, ticksLeft - 1);
        int timeout = context.timing().electionTicks();
        // With many groups, the package quiescence sets the pace.
        if (view.silentTicks() == timeout + timeout / MARGIN_OF_SILENCE
                && !view.isLeaderSlow()
                && !context.loop().hasManyGroups()) {
            lose(view.leader(), false, 0);
        }
    }

    /** Asks for pre-votes if this member hurries, and it is its turn. */
    public void ask() {
        if (ticksLeft == 0 || turn != Turn.OWN || context.disk().standsStill()) {
            return;
        }
        Status status = context.node().status();
        // The kernel of a quiescent group still names a lost leader. But a Ready that waits may name a new one.
        boolean isLeaderless = status.softState().lead() == NodeId.NONE
                || (lacksLeader() && !context.node().hasReady());
        // If the leader has connected again, its next heartbeat is on its way.
        boolean isBack = gone != NodeId.NONE && context.transport().isReachable(gone);
        if (status.hardState().term() != term || status.softState().role() == RaftRole.CANDIDATE) {
            end();
        } else if (isLeaderless && !isBack) {
            context.node().campaign();
        }
    }
}
