package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.INVALID;
import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.loop.Requests.Request;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Proposes a change of the members when the group can serve afterwards. A majority of the next voters must answer after the
 * request, and must have applied what was committed then. The leader waits up to an election timeout for that. The kernel accepts a
 * change only if all earlier ones are applied, so these checks see the members that it will change.
 */
final class Changes {
    /** A request, and how many packets of each member the leader had heard before. */
    private record Waiting(
            Request<ConfState> request, ConfChange change, long commit, Map<Long, Long> heard, long lastTick) {}

    final Proposals<ConfState> proposals;
    private final List<Waiting> waiting = new ArrayList<>();
    private final RawNode node;
    private final Peers peers;
    private final Progress progress;
    private final int electionTicks;
    private boolean proposesOwnRemoval;
    private long ticks;

    Changes(RawNode node, Peers peers, Progress progress, int electionTicks) {
        this.node = node;
        this.peers = peers;
        this.progress = progress;
        this.electionTicks = electionTicks;
        proposals = new Proposals<>(node, peers.self, electionTicks);
    }

    void add(Request<ConfState> request, ConfChange change) {
        Status status = node.status();
        Map<Long, Long> heard = new HashMap<>();
        for (Status.Peer peer : status.peers()) {
            if (peer.id() != peers.self && nextVoters(change).contains(peer.id())) {
                heard.put(peer.id(), peers.links.heardPackets(peer.id()));
                peers.links.send(peer.id(), new Packet.Ping());
            }
        }
        waiting.add(new Waiting(request, change, status.hardState().commit(), heard, ticks + electionTicks));
    }

    boolean isIdle() {
        return waiting.isEmpty() && proposals.isEmpty();
    }

    void tick() {
        ticks++;
        proposals.tick();
    }

    void proceed() {
        for (Waiting each : List.copyOf(waiting)) {
            if (decide(each)) {
                waiting.remove(each);
            }
        }
    }

    /** Returns false if the request must wait. */
    private boolean decide(Waiting each) {
        if (node.leader() != peers.self) {
            proposals.track(each.request(), node.proposeConfChange(each.change()));
            return true;
        }
        Optional<Outcome<ConfState>> mistake = each.change().changes().stream()
                .flatMap(change -> mistakeIn(change, each.change()).stream())
                .findFirst();
        Set<Long> voters = nextVoters(each.change());
        Set<Long> missing = new TreeSet<>(voters);
        for (Status.Peer peer : node.status().peers()) {
            long heardBefore = each.heard().getOrDefault(peer.id(), Long.MAX_VALUE);
            if (peer.id() == peers.self
                    || (peers.links.heardPackets(peer.id()) > heardBefore
                            && peers.links.reached(peer) >= each.commit())) {
                missing.remove(peer.id());
            }
        }
        if (mistake.isPresent()) {
            each.request().end(mistake.get());
        } else if (voters.isEmpty()
                || 2 * missing.size() < voters.size()) { // The kernel refuses a group without voters.
            boolean isFirst = proposals.isEmpty();
            newMembers(each.change()).stream()
                    .filter(_ -> hasAddress(each.change()))
                    .forEach(id -> peers.addresses.expect(id, addressIn(each.change())));
            proposals.track(each.request(), node.proposeConfChange(each.change()));
            if (isFirst) {
                proposesOwnRemoval =
                        !voters.contains(peers.self) && each.change().autoLeave();
            }
        } else if (ticks < each.lastTick()) {
            return false;
        } else {
            each.request()
                    .fail(
                            UNAVAILABLE,
                            "the group would lose its majority: of the next voters " + voters + ", the members "
                                    + missing
                                    + " do not answer, or have not caught up. Start them, or remove them first");
        }
        return true;
    }

    private Optional<Outcome<ConfState>> mistakeIn(ConfChange.Change change, ConfChange whole) {
        long id = change.nodeId();
        String member = "member " + Long.toUnsignedString(id);
        boolean adds = change.type() == ChangeType.ADD_VOTER || change.type() == ChangeType.ADD_LEARNER;
        if (adds && peers.knows(id) && !progress.hasMember(id)) {
            // A member is met only after its addition, which an earlier leader may just have committed.
            return progress.term < node.term()
                            || !progress.members.equals(node.status().confState())
                    ? refusal(UNAVAILABLE, "the leader has not applied the earlier changes yet")
                    : refusal(INVALID, member + " was removed: use a new id, and an empty directory");
        } else if (change.type() == ChangeType.ADD_VOTER && !peers.knows(id)) {
            // If a member could vote before its directory is known, it could lose that directory unnoticed.
            return refusal(
                    UNAVAILABLE,
                    member + " has never answered: add it as a learner, and start it, before it becomes a voter");
        } else if (change.type() == ChangeType.ADD_LEARNER
                && progress.members.voters().contains(id)
                && !whole.changes().contains(new ConfChange.Change(ChangeType.REMOVE, id))) {
            return refusal(
                    INVALID,
                    member
                            + " is already a voter. To make it a learner, give REMOVE and then ADD_LEARNER in one change");
        } else if (adds && !progress.hasMember(id) && peers.addresses.areUsed) {
            return mistakeInAddress(id, whole);
        }
        return Optional.empty();
    }

    /** A dead member of the last release must not hold up its own replacement. */
    private Optional<Outcome<ConfState>> mistakeInAddress(long id, ConfChange change) {
        if (!hasAddress(change) && peers.addresses.of(id).isEmpty()) {
            return refusal(
                    INVALID,
                    "add one member at a time, with its address in UTF-8 as the context of the change: "
                            + Addresses.RULE);
        }
        return node.status().peers().stream()
                .filter(peer ->
                        peers.links.knowsOnlyFirstForm(peer.id()) && peers.links.silentTicks(peer.id()) < electionTicks)
                .findFirst()
                .flatMap(old -> refusal(
                        UNAVAILABLE,
                        "member " + Long.toUnsignedString(old.id())
                                + " cannot keep an address: upgrade all members first"));
    }

    private List<Long> newMembers(ConfChange change) {
        return change.changes().stream()
                .filter(each -> each.type() == ChangeType.ADD_LEARNER && !progress.hasMember(each.nodeId()))
                .map(ConfChange.Change::nodeId)
                .toList();
    }

    private boolean hasAddress(ConfChange change) {
        return newMembers(change).size() == 1 && Addresses.isValid(addressIn(change));
    }

    private static String addressIn(ConfChange change) {
        return new String(change.context(), UTF_8);
    }

    private static Optional<Outcome<ConfState>> refusal(Outcome.Kind kind, String reason) {
        return Optional.of(Outcome.failed(kind, 0, reason));
    }

    private Set<Long> nextVoters(ConfChange change) {
        Set<Long> voters = new TreeSet<>(progress.members.voters());
        for (ConfChange.Change each : change.changes()) {
            if (each.type() == ChangeType.ADD_VOTER) {
                voters.add(each.nodeId());
            } else if (each.type() != ChangeType.UPDATE) {
                voters.remove(each.nodeId());
            }
        }
        return voters;
    }

    /** Returns whether this leader is about to leave. It would stop before it learns the outcome of a further command. */
    boolean isLeaving() {
        return node.leader() == peers.self
                && (proposals.isEmpty()
                        ? progress.members.autoLeave()
                                && !progress.members.voters().contains(peers.self)
                        : proposesOwnRemoval);
    }

    void endAll() {
        waiting.forEach(each -> each.request().fail(UNAVAILABLE, Requests.STOPPED));
        proposals.endAfter(0, 0, Requests.STOPPED);
    }
}
