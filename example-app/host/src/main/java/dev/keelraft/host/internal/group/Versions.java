package dev.keelraft.host.internal.group;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.DigestProbe;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.host.internal.state.ReplicatedState;
import java.lang.System.Logger.Level;
import java.util.List;

/**
 * Decides <b>when the version of a state machine rises</b>: when all members have said that their code knows it. A
 * majority is not enough, because the others would have to stop. Belongs to the loop thread.
 *
 * <p>The leader asks in rounds, since an earlier answer may be from code that was taken back. A member of release 0.3.0
 * does not report, and answers a {@link DigestProbe} instead.
 */
final class Versions {
    /** After how many election timeouts a leader asks again whether all members have newer code. */
    private static final int PAUSE_TIMEOUTS = 5;

    private final GroupContext context;
    private final GroupView view;
    private final Reports reports;
    private final DigestProbes probes;
    private final Writes.Proposer proposer;

    private long nextRoundNanos;

    /** When the present round is over. */
    private long endNanos;

    private boolean hasProbed;

    /** For how many more ticks with a leader the requests of a new group wait for its first version. */
    private int firstTicks;

    /** Why the version does not rise, as the log has said last. */
    private String logged = "";

    private int loggedVersion;

    Versions(GroupContext context, GroupView view, Reports reports, DigestProbes probes, Writes.Proposer proposer) {
        this.context = context;
        this.view = view;
        this.reports = reports;
        this.probes = probes;
        this.proposer = proposer;
        this.nextRoundNanos = context.host().clock().nanos();
        this.endNanos = nextRoundNanos;
        this.loggedVersion = context.applied().version();
        // The first leader has term 2.
        boolean hasHadLeader = context.storage().term(context.storage().lastIndex()) > 1;
        this.firstTicks = !hasHadLeader && isNew() ? context.timing().electionTicks() : 0;
    }

    /*
     * Each process opens a session before its first command. A group that was split off has none, but has a snapshot.
     */
    private boolean isNew() {
        ReplicatedState state = context.applied().state();
        return state.version() < state.highestVersion()
                && state.isPresent()
                && state.version() == 1
                && context.storage().snapshot().isNone()
                && state.lineage().processes().isEmpty();
    }

    /** Returns whether commands and reads wait, because the group is new and is about to get its newest version. */
    boolean holdsRequests() {
        return firstTicks > 0;
    }

    /** Lets a tick pass. */
    void tick() {
        if (firstTicks > 0 && view.hasLeader()) {
            firstTicks--;
        }
    }

    /** Asks the members if it is time, and raises the version if all have answered. Only while no command is away. */
    void proceed() {
        ReplicatedState state = context.applied().state();
        if (state.version() > loggedVersion) {
            loggedVersion = state.version();
            log("the state machine has version " + loggedVersion);
        }
        if (firstTicks > 0 && !isNew()) {
            firstTicks = 0;
        }
        if (state.highestVersion() <= state.version()
                || !view.leads()
                || !state.isPresent()
                || !proposer.canPropose()) {
            return;
        }
        long now = context.host().clock().nanos();
        long election = context.timing().election().toNanos();
        if (now - nextRoundNanos >= 0) {
            nextRoundNanos = now + PAUSE_TIMEOUTS * election;
            endNanos = now + election;
            hasProbed = false;
        }
        if (now - endNanos < 0) {
            raiseIfKnown(state, now);
        }
    }

    private void raiseIfKnown(ReplicatedState state, long now) {
        // A new group has no old version that its operator could want to keep.
        boolean isNew = firstTicks > 0 && context.applied().term() == view.leaderTerm();
        List<Long> asked = view.members().stream().map(GroupMember::id).toList();
        int common = asked.stream().mapToInt(this::versionOf).min().orElse(0);
        // A voter that is leaving is not asked, and the joint configuration may need it for its majority.
        if (common <= state.version() || context.applied().confState().isJoint()) {
            if (endNanos - now <= context.timing().tickNanos()) {
                waits("the members "
                        + asked.stream()
                                .filter(id -> versionOf(id) <= state.version())
                                .toList() + " have older code, or do not answer");
            }
        } else if (!isNew && asked.stream().anyMatch(this::waitsForRequest)) {
            waits("it is raised only on request; all members have the code for version " + common);
        } else {
            endNanos = now;
            context.log(Level.INFO, "all members have the code for version " + common + " of the state machine");
            propose(common);
        }
    }

    private void waits(String reason) {
        if (!reason.equals(logged)) {
            logged = reason;
            log("the state machine stays at version " + context.applied().version() + ": " + reason);
        }
    }

    private void log(String text) {
        context.log(context.loop().hasManyGroups() ? Level.DEBUG : Level.INFO, text);
    }

    /** Proposes a version for the present members. The entry has no effect if a member is added before it. */
    void propose(int version) {
        proposer.propose(
                Proposal.encodeRise(
                        version, view.members(), context.applied().members().keySet()),
                attempt -> {});
    }

    private boolean waitsForRequest(long member) {
        Report report = reports.of(member);
        return member == context.member()
                ? context.host().raisesVersionOnRequest()
                : report != null && report.raisesVersionOnRequest();
    }

    private int versionOf(long member) {
        if (member == context.member()) {
            return context.applied().state().highestVersion();
        }
        reports.want(member, 2);
        Report report = reports.of(member);
        if (report != null) {
            return report.highestVersion();
        }
        if (!hasProbed && reports.neverReports(member, Reports.Need.RUNS)) {
            hasProbed = true;
            probes.askForVersions();
        }
        return hasProbed ? probes.versionOf(member) : 0;
    }

    /** Returns whether a member that never reports has said that it knows the present version. Asks it otherwise. */
    boolean isKnownTo(long member) {
        boolean isKnown = context.applied().state().version() <= Math.max(1, probes.versionOf(member));
        if (!isKnown) {
            probes.askForVersionsAgain();
        }
        return isKnown;
    }
}
