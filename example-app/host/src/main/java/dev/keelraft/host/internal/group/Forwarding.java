package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;

import dev.keelraft.ProposalResult;
import dev.keelraft.ReadResult;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.SpaceQuestion;
import dev.keelraft.host.internal.state.Batch;
import dev.keelraft.host.internal.state.SequenceMap;
import dev.keelraft.host.internal.state.TimedEntry;
import dev.keelraft.model.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The way of this member's commands and reads to the leader: into its own kernel, or over the transport to another
 * member. Belongs to the loop thread.
 *
 * <p>A proposal without an answer may only be waiting on a thin line, where a second copy would make it worse. So it
 * counts as lost only when the transport says so, or when the leader has answered a later one. If there is no later
 * one, a {@link SpaceQuestion} follows it.
 */
final class Forwarding implements Writes.Proposer, Reads.Question {
    /** How long the transport may keep a proposal. This class finds out earlier if one is lost. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** A proposal that the leader has not answered yet. */
    private record Forwarded(long sentNanos, Writes.Answer answer) {}

    private final GroupContext context;
    private final GroupView view;
    private final Storing storing;

    /** Null unless the state machine needs the time. */
    private final @Nullable GroupTime time;

    private final @Nullable Engines engines;

    private final Backlog backlog = new Backlog();

    /** By their numbers; null if there are none. */
    private @Nullable SequenceMap<Forwarded> forwarded;

    private long lastNumber;

    /** The highest number that the leader has answered, and the ticks since its last answer or the last question. */
    private long answeredNumber;

    private int silentTicks;

    Forwarding(GroupContext context, GroupView view, Storing storing, @Nullable Engines engines) {
        this.context = context;
        this.view = view;
        this.storing = storing;
        this.time = context.applied().state().needsTime() ? new GroupTime(context) : null;
        this.engines = engines;
    }

    /** Returns whether the leader has answered all proposals. */
    boolean isIdle() {
        return forwarded == null;
    }

    @Override
    public void propose(byte[] data, Writes.Answer answer) {
        if (view.leads()) {
            answer.attempted(attemptOf(append(data)));
        } else {
            forward(data, answer);
        }
    }

    /** Gives the own kernel an entry of any member, with the time of the group if it needs one. */
    ProposalResult append(byte[] data) {
        if (time == null || data.length == 0 || !view.leads()) {
            return context.node().propose(data);
        }
        OptionalLong now = time.now();
        if (now.isEmpty() || !admitsCommands()) {
            return new ProposalResult(ProposalResult.Outcome.NO_LEADER, 0, 0, NodeId.NONE);
        }
        return context.node().propose(writesTime() ? TimedEntry.stamp(data, now.getAsLong()) : data);
    }

    private boolean writesTime() {
        return time != null && context.applied().format() >= TimedEntry.FORMAT;
    }

    /* A leader that still replays its log may not know yet that the time has begun. */
    private boolean admitsCommands() {
        return (engines == null || engines.admitsCommands())
                && (time == null || writesTime() || !view.leads() || appliedTerm() == view.leaderTerm());
    }

    private void forward(byte[] data, Writes.Answer answer) {
        if (!LeaderCalls.canPropose(context, view)) {
            answer.attempted(Writes.Attempt.NOT_ACCEPTED);
            return;
        }
        CompletableFuture<ProposalResult> call = LeaderCalls.propose(context, view, data, PATIENCE);
        long number = ++lastNumber;
        forwarded = forwarded == null ? new SequenceMap<>() : forwarded;
        forwarded.put(number, new Forwarded(context.host().clock().nanos(), answer));
        var _ = call.whenComplete((result, failure) -> context.scheduler().runLater(() -> answered(number, result)));
    }

    private void answered(long number, @Nullable ProposalResult result) {
        if (result != null) {
            answeredNumber = Math.max(answeredNumber, number);
            silentTicks = 0;
        }
        finish(number, result == null ? Writes.Attempt.UNKNOWN : attemptOf(result));
    }

    private void finish(long number, Writes.Attempt attempt) {
        Forwarded proposal = forwarded == null ? null : forwarded.get(number);
        if (forwarded != null && proposal != null) {
            forwarded.remove(number);
            forwarded = forwarded.isEmpty() ? null : forwarded;
            proposal.answer.attempted(attempt);
        }
    }

    /** Forgets the proposals that the last leader has not answered. */
    void leaderChanged() {
        forwarded = null;
        silentTicks = 0;
    }

    /** Lets a tick pass. */
    void tick(long nowNanos) {
        if (time != null) {
            time.tick(nowNanos);
        }
        long election = context.timing().electionNanos();
        backlog.tick(Math.max(view.commit(), view.knownCommit()), appliedIndex(), nowNanos, election);
        // A transport may mix the order of answers a little.
        while (forwarded != null
                && forwarded.lowest() < answeredNumber
                && nowNanos - requireNonNull(forwarded.ceiling(0)).sentNanos >= election) {
            finish(forwarded.lowest(), Writes.Attempt.UNKNOWN);
        }
        silentTicks = forwarded == null ? 0 : silentTicks + 1;
        if (silentTicks >= context.timing().electionTicks() && !view.leads() && canPropose()) {
            silentTicks = 0;
            forward(new SpaceQuestion().encode(), attempt -> {});
        }
    }

    /** Returns whether this member, as the leader, must refuse the commands of others in order to keep up. */
    boolean fallsBehind() {
        return backlog.grows() && backlog.waitNanos() > context.timing().electionNanos();
    }

    /**
     * Returns whether the backlog exceeds two election timeouts. The estimate may be one timeout old, and a successor
     * must catch up within another one. So a leader that is far behind never chooses an equally slow member.
     */
    boolean isFarBehind() {
        return backlog.waitNanos() > 2 * context.timing().electionNanos();
    }

    @Override
    public long backlogNanos() {
        return backlog.waitNanos();
    }

    @Override
    public int batchBytes() {
        return context.applied().format() < Batch.FORMAT
                ? 0
                : context.host().maxEntryBytes() - (writesTime() ? TimedEntry.HEAD_BYTES : 0);
    }

    private static Writes.Attempt attemptOf(ProposalResult result) {
        return switch (result.outcome()) {
            case ACCEPTED -> Writes.Attempt.IN_LOG;
            case FORWARDED -> Writes.Attempt.UNKNOWN;
            case NO_LEADER, NOT_LEADER, LEADER_TRANSFER, NOT_MEMBER, EMPTY, CONF_CHANGE_PENDING, CONF_CHANGE_INVALID ->
                Writes.Attempt.NOT_ACCEPTED;

            case LOG_FULL -> Writes.Attempt.LEADER_FULL;
            case TOO_LARGE -> Writes.Attempt.TOO_LARGE;
        };
    }

    @Override
    public boolean canPropose() {
        if (view.leader() == NodeId.NONE || context.disk().isFull() || !admitsCommands()) {
            return false;
        }
        return view.leads() ? time == null || time.now().isPresent() : LeaderCalls.canPropose(context, view);
    }

    @Override
    public Optional<String> reasonToHold() {
        return context.refusal().or(this::engineOrClockProblem);
    }

    Optional<String> engineOrClockProblem() {
        return context.applied()
                .state()
                .engineMismatch()
                .or(() -> time == null ? Optional.empty() : time.disagreement());
    }

    @Override
    public Optional<Writes.Obstacle> obstacle() {
        if (context.refusal().isPresent()) {
            return Optional.of(Writes.Obstacle.DIFFERS);
        }
        Optional<Writes.Obstacle> ofDisk = storing.obstacle();
        return ofDisk.isEmpty() && isHopeless() ? Optional.of(Writes.Obstacle.NO_LEADER) : ofDisk;
    }

    @Override
    public boolean sharesLog() {
        return context.loop().hasOtherGroups();
    }

    /* A process that starts again with 100,000 groups would write to each of them. */
    @Override
    public boolean mayRegisterLater() {
        return context.loop().hasManyGroups();
    }

    @Override
    public long appliedIndex() {
        return context.applied().index();
    }

    @Override
    public byte[] encodeRegistration(CommandName name, long appliedIndex) {
        return context.applied().state().encodeRegistration(name, appliedIndex);
    }

    @Override
    public long appliedTerm() {
        return context.applied().term();
    }

    @Override
    public boolean leadsIn(long term) {
        return view.leads() && view.leaderTerm() == term;
    }

    @Override
    public ReadResult ask(byte[] question) {
        return context.disk().standsStill()
                ? ReadResult.NO_LEADER
                : context.node().readIndex(question);
    }

    @Override
    public boolean isHopeless() {
        return view.isHopeless();
    }
}
