package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.INVALID;
import static dev.keelraft.loop.Outcome.Kind.OK;
import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.loop.Outcome.Kind.UNKNOWN;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Requests.Request;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;

/**
 * Takes the next step of an {@link Addition} at the leader: it adds a learner, waits for it, and lets it vote in place of the
 * replaced member. The members alone decide which step is next, so any leader can continue.
 */
final class Promotions {
    private final RawNode node;
    private final Peers peers;
    private final Progress progress;
    private final Requests requests;
    private final Changes changes;
    private final int electionTicks;
    private long ticks;

    /** A learner has caught up if it has what the leader had applied at most an election timeout ago. */
    private long dueIndex;

    Promotions(RawNode node, Peers peers, Progress progress, Requests requests, Changes changes, int electionTicks) {
        this.node = node;
        this.peers = peers;
        this.progress = progress;
        this.requests = requests;
        this.changes = changes;
        this.electionTicks = electionTicks;
    }

    /** Returns whether a successful step has found nothing left to do. */
    static boolean isLast(Outcome<byte[]> step) {
        return step.result().length > 0;
    }

    void tick() {
        if (++ticks % electionTicks == 0 || node.leader() != peers.self || progress.term < node.term()) {
            dueIndex = progress.index;
        }
    }

    void step(Request<byte[]> request) {
        Addition addition = Addition.decode(request.bytes);
        String member = nameOf(addition.id());
        String replaced = nameOf(addition.replaced());
        boolean replaces = progress.hasMember(addition.replaced());
        if (node.leader() != peers.self) {
            request.end(Proposals.redirection(node.leader(), peers.self, ""));
        } else if (progress.term < node.term() || progress.members.isJoint() || !changes.isIdle()) {
            request.fail(UNAVAILABLE, "an earlier change of the members has not ended");
        } else if (addition.isDone(progress)) {
            request.end(Outcome.ok(new byte[1], progress.index));
        } else if (progress.members.voters().contains(addition.id())) {
            request.fail(INVALID, member + " already votes, so it cannot replace " + replaced + ": use a new id");
        } else if (addition.replaced() != 0 && !replaces && !peers.knows(addition.replaced())) {
            request.fail(INVALID, "the group has never had the replaced " + replaced);
        } else if (!progress.hasMember(addition.id())) {
            change(request, addition, new Change(ChangeType.ADD_LEARNER, addition.id()));
        } else if (!peers.knows(addition.id()) || peers.links.silentTicks(addition.id()) >= electionTicks) {
            if (!peers.knows(addition.id())) {
                peers.addresses.expect(addition.id(), addition.address());
            }
            request.fail(UNKNOWN, member + " is a learner, and does not answer. Start it, and check its address");
        } else if (!hasCaughtUp(addition.id())) {
            request.end(Outcome.ok(new byte[0], progress.index));
        } else if (replaces) {
            Change removal = new Change(ChangeType.REMOVE, addition.replaced());
            change(request, addition, new Change(ChangeType.ADD_VOTER, addition.id()), removal);
        } else {
            change(request, addition, new Change(ChangeType.ADD_VOTER, addition.id()));
        }
    }

    private static String nameOf(long member) {
        return "member " + Long.toUnsignedString(member);
    }

    private boolean hasCaughtUp(long learner) {
        return node.status().peers().stream()
                .anyMatch(peer -> peer.id() == learner && peers.links.reached(peer) >= Math.max(1, dueIndex));
    }

    private void change(Request<byte[]> request, Addition addition, Change... parts) {
        ConfChange plain = ConfChange.of(parts);
        byte[] context = addition.address().getBytes(UTF_8);
        ConfChange change = new ConfChange(plain.form(), plain.id(), plain.transition(), plain.changes(), context);
        var _ = requests.<ConfState>begin(context, inner -> changes.add(inner, change))
                .thenAccept(outcome -> request.end(
                        outcome.kind() == OK ? Outcome.ok(new byte[0], outcome.index()) : outcome.withoutResult()));
    }
}
