package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.INVALID;
import static dev.keelraft.loop.Outcome.Kind.NOT_LEADER;
import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.loop.Outcome.Kind.UNKNOWN;

import dev.keelraft.ProposalResult;
import dev.keelraft.RawNode;
import dev.keelraft.loop.Requests.Request;
import dev.keelraft.model.Entry;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one type whose entries are in the log. The applied entries decide them, also after the leader has stepped down.
 * Only a member that learns nothing for an election timeout answers {@code UNKNOWN}.
 */
final class Proposals<T> {
    /** In the order of their entries. */
    private final Queue<Request<T>> open = new ArrayDeque<>();

    private final RawNode node;
    private final long self;
    private final int electionTicks;
    private int ticksAsFollower;

    Proposals(RawNode node, long self, int electionTicks) {
        this.node = node;
        this.self = self;
        this.electionTicks = electionTicks;
    }

    boolean isEmpty() {
        return open.isEmpty();
    }

    void track(Request<T> request, ProposalResult result) {
        switch (result.outcome()) {
            case ACCEPTED -> {
                request.term = result.term();
                request.index = result.index();
                open.add(request);
            }
            case NOT_LEADER -> redirect(request, "");
            case EMPTY, TOO_LARGE ->
                request.fail(INVALID, reasonOf(result) + ": a command has 1 to maxEntryBytes bytes");
            case CONF_CHANGE_INVALID -> request.fail(INVALID, reasonOf(result));
            default -> request.fail(UNAVAILABLE, reasonOf(result));
        }
    }

    private static String reasonOf(ProposalResult result) {
        return result.outcome() + result.refusal().map(why -> ": " + why).orElse("");
    }

    private void redirect(Request<T> request, String reason) {
        request.end(redirection(node.leader(), self, reason));
    }

    static <T> Outcome<T> redirection(long leader, long self, String reason) {
        return leader == 0 || leader == self
                ? Outcome.failed(
                        UNAVAILABLE, 0, reason + (leader == 0 ? "this member knows no leader: " : "") + "try again")
                : Outcome.failed(NOT_LEADER, leader, reason + "ask member " + Long.toUnsignedString(leader));
    }

    /** Returns the request of an applied entry, or null. No proposal of an earlier term can follow that entry. */
    @Nullable
    Request<T> take(Entry entry) {
        while (!open.isEmpty() && open.element().term < entry.term()) {
            redirect(open.remove(), "a later leader has replaced the entry: ");
        }
        Request<T> first = open.peek();
        return first != null && first.index == entry.index() && first.term == entry.term() ? open.remove() : null;
    }

    void tick() {
        ticksAsFollower = open.isEmpty() || node.leader() == self ? 0 : ticksAsFollower + 1;
        if (ticksAsFollower >= electionTicks) {
            endAfter(node.status().hardState().commit(), node.leader(), "the leader has stepped down");
        }
    }

    /** Gives up the proposals after an index. */
    void endAfter(long index, long leader, String reason) {
        for (int left = open.size(); left > 0; left--) {
            Request<T> request = open.remove();
            if (request.index > index) {
                request.end(Outcome.failed(UNKNOWN, leader, reason));
            } else {
                open.add(request);
            }
        }
    }
}
