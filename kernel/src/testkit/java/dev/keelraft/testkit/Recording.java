package dev.keelraft.testkit;

import dev.keelraft.Status;
import dev.keelraft.Storage;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.SoftState;
import java.util.HashMap;
import java.util.Map;

/**
 * Records what happens in a run, for the page that shows it: messages, marks in time, and every change of a member or
 * of a link. It looks at a {@link SimulatedCluster}, and tells a {@link RunPage}.
 *
 * <p>Recording does not influence the run.
 */
final class Recording {
    /** The kinds of marks in time. */
    enum Mark {
        START,
        STOP,
        POWER_LOSS,
        LEADS,
        COMMIT,
        FAULT,
        VIOLATION,
        /** What a visitor or a story does. */
        ACTION,
        /** What a client was told. */
        ANSWER,
        /** What a story tells. */
        NOTE
    }

    private final SimulatedCluster cluster;
    private final RunPage page = new RunPage();

    /** How often each member had changed when it was last recorded. */
    private final Map<Long, Long> changes = new HashMap<>();

    /** The last term in which each member was marked as leader. */
    private final Map<Long, Long> ledTerms = new HashMap<>();

    Recording(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the records as elements of a JSON array. */
    String records() {
        return page.records();
    }

    /** Returns the records since the last call, and forgets them. */
    String take() {
        String taken = records();
        page.forget();
        return taken;
    }

    // ---------------------------------------------------------------- events

    void mark(Mark mark, long member, String text) {
        mark(mark, cluster.queue().now(), cluster.queue().now(), member, text);
    }

    void mark(Mark mark, long at, long until, long member, String text) {
        page.mark(mark, at, until, member, text);
    }

    void leads(long member, long term) {
        Long before = ledTerms.put(member, term);
        if (before == null || before != term) {
            mark(Mark.LEADS, member, Long.toString(term));
        }
    }

    /** Records that a message was sent, and returns its number. */
    int sent(Message message, long millis) {
        return page.sent(cluster.queue().now(), cluster.queue().now() + millis, message);
    }

    void lost(int number) {
        page.lost(cluster.queue().now(), number);
    }

    // ---------------------------------------------------------------- states

    /** Records what has changed since the last call. */
    void look() {
        if (page.isFull()) {
            return;
        }
        long now = cluster.queue().now();
        if (page.hasCuts() || cluster.network().hasCuts()) {
            page.links(now, cluster.members().keySet(), cluster.network()::isCut);
        }
        for (SimulatedMember member : cluster.members().values()) {
            Long before = changes.put(member.id(), member.changes());
            if (before == null || before != member.changes()) {
                Storage log = member.survivingLog();
                page.log(
                        now,
                        member.id(),
                        log,
                        index -> MessageText.of(
                                log.entries(index, index + 1, Long.MAX_VALUE).get(0),
                                cluster.serviceChecker().hasRegisters(),
                                cluster.options().names()));
                page.state(now, member.id(), lookOf(member));
                member.statusWithoutEffect() // An only voter sends no message that shows its election.
                        .filter(status -> status.softState().role() == RaftRole.LEADER)
                        .ifPresent(
                                status -> leads(member.id(), status.hardState().term()));
            }
        }
        if (changes.size() > cluster.members().size()) {
            changes.keySet().removeIf(id -> {
                boolean isGone = !cluster.members().containsKey(id);
                if (isGone) {
                    page.gone(now, id);
                }
                return isGone;
            });
        }
    }

    private RunPage.Look lookOf(SimulatedMember member) {
        Status status = member.statusWithoutEffect().orElse(null);
        HardState stored = member.survivingLog().hardState();
        if (!cluster.hasUsed(stored.vote())) {
            // A joiner stores a mark in place of its vote.
            stored = new HardState(stored.term(), 0, stored.commit());
        }
        return new RunPage.Look(
                status == null ? stored : status.hardState(),
                status == null ? new SoftState(0, role(member, stored)) : status.softState(),
                cluster.safetyChecker().progress(member).applied(),
                durable(member),
                state(member),
                status == null
                        ? cluster.safetyChecker().progress(member).known().get(0)
                        : status.confState());
    }

    /* For hosts that do not tell: what the log and the sent messages show. */
    private RaftRole role(SimulatedMember member, HardState stored) {
        long leader = cluster.safetyChecker().leaderOf(stored.term());
        if (leader == member.id()) {
            return RaftRole.LEADER;
        }
        return leader == 0 && stored.vote() == member.id() ? RaftRole.CANDIDATE : RaftRole.FOLLOWER;
    }

    private String state(SimulatedMember member) {
        if (!member.isUp()) {
            return "DOWN";
        } else if (member.isPaused()) {
            return "PAUSED";
        }
        return member.stalledUntil() > cluster.queue().now() ? "STALLED" : "UP";
    }

    /* The last index up to which the member's log is durable as it is. */
    private static long durable(SimulatedMember member) {
        Storage log = member.survivingLog();
        Storage durable = member.expectedLog().durable();
        long index = Math.min(log.lastIndex(), durable.lastIndex());
        while (index >= Math.max(log.firstIndex(), durable.firstIndex()) && log.term(index) != durable.term(index)) {
            index--;
        }
        return index;
    }
}
