package dev.keelraft.host.internal.group;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.state.SqlFacts;
import java.lang.System.Logger.Level;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Decides <b>which engine a group of keel-sqlite has</b>: that of a majority of its voters. See {@link SqlFacts}. Belongs
 * to the loop thread.
 *
 * <p>A member with another engine reports at each tick. At the next command it gives its state up, but still votes. When
 * such members are the majority, the leader changes the group's engine. It then takes no commands, so it keeps its
 * state, and sends it to them. The first one that has it becomes the leader.
 */
final class Engines {
    private final GroupContext context;
    private final GroupView view;
    private final Reports reports;
    private final Reporter reporter;

    /** The place of the last change that this member has proposed. */
    private long changeTerm;

    private long changeIndex;

    /** For how many ticks this leader has looked for the first engine. */
    private int searchTicks;

    private boolean hasWarned;

    Engines(GroupContext context, GroupView view, Reports reports, Reporter reporter) {
        this.context = context;
        this.view = view;
        this.reports = reports;
        this.reporter = reporter;
    }

    private ReplicatedState state() {
        return context.applied().state();
    }

    private boolean applies() {
        return context.applied().format() >= ReplicatedState.FACTS_FORMAT && state().ownEngine() != 0;
    }

    private boolean isChanging() {
        return changeTerm == view.leaderTerm() && context.applied().index() < changeIndex;
    }

    /** Returns whether this member may put commands into the log. A leader must be able to execute them. */
    boolean admitsCommands() {
        if (!applies()) {
            return true;
        }
        long engine = state().facts().engine();
        return engine == 0 ? !view.leads() : engine == state().ownEngine() && state().isPresent() && !isChanging();
    }

    /** Returns whether a member has said that a snapshot would be of no use to it. */
    boolean excludes(long member) {
        Report report = reports.of(member);
        return report != null && reports.hasOtherEngine(report);
    }

    /** Lets a tick pass. */
    void tick() {
        Optional<String> mismatch = state().engineMismatch();
        if (mismatch.isPresent() && !hasWarned) {
            context.log(Level.WARNING, mismatch.get());
        }
        hasWarned = mismatch.isPresent();
        if (mismatch.isPresent() && view.hasLeader() && !view.leads()) {
            reporter.tell(view.leader());
        }
        searchTicks = view.leads() && !admitsCommands() ? searchTicks + 1 : 0;
        choose();
    }

    /** Gives the group its first engine without waiting for a tick. */
    void proceed() {
        if (state().facts().engine() == 0) {
            choose();
        }
    }

    private void choose() {
        if (!view.leads()
                || !applies()
                || !context.isTrusted()
                || context.applied().term() != view.leaderTerm()
                || isChanging()) {
            return;
        }
        List<Long> voters = context.applied().confState().voters();
        long present = state().facts().engine();
        if (present != state().ownEngine()) {
            voters.forEach(voter -> reports.want(voter, 2));
        }
        List<Long> known = voters.stream()
                .map(this::engineOf)
                .filter(engine -> engine != 0)
                .toList();
        // Any first engine is better than none. A later majority changes it.
        boolean takesOwn = present == 0
                && (known.size() == voters.size()
                        || searchTicks > context.timing().electionTicks());
        known.stream()
                .filter(engine -> 2 * Collections.frequency(known, engine) > voters.size())
                .findAny()
                .or(() -> takesOwn ? Optional.of(state().ownEngine()) : Optional.empty())
                .filter(engine -> engine != present)
                .ifPresent(this::change);
    }

    private long engineOf(long member) {
        if (member == context.member()) {
            return state().ownEngine();
        }
        Report report = reports.of(member);
        return report == null || report.condition() == Report.Condition.STOPPED ? 0 : report.engine();
    }

    private void change(long engine) {
        ProposalResult result = context.node().propose(Proposal.encodeEngine(engine));
        if (result.isAccepted()) {
            changeTerm = view.leaderTerm();
            changeIndex = result.index();
            if (state().facts().engine() != 0) {
                context.log(Level.INFO, "a majority has another SQLite or time zone, which the group uses from now on");
            }
        }
    }

    /** Returns whether this member has the engine of the group, or needs none. */
    boolean isIdle() {
        return !applies() || state().facts().engine() == state().ownEngine();
    }
}
