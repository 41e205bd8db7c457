package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.INVALID;
import static dev.keelraft.loop.Outcome.Kind.NOT_LEADER;
import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.loop.Outcome.Kind.UNKNOWN;

import dev.keelraft.ConfChangeResult;
import dev.keelraft.FailedRead;
import dev.keelraft.ProposalResult;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.RaftRole;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The open requests of a member, from their call on any thread to their outcome. */
final class Requests {
    /** The open requests may have this many bytes. Each counts {@link #OVERHEAD_BYTES} more, so 131,072 small ones fit. */
    static final long MAX_OPEN_BYTES = 64 << 20;

    private static final int OVERHEAD_BYTES = 512;

    private final class Request<T> {
        final CompletableFuture<Outcome<T>> outcome = new CompletableFuture<>();
        final byte[] bytes;
        long term;
        long index;

        Request(byte[] bytes) {
            this.bytes = bytes;
        }

        void end(Outcome<T> value) {
            openBytes.addAndGet(-OVERHEAD_BYTES - (long) bytes.length);
            outcome.complete(value);
        }

        void fail(Outcome.Kind kind, String reason) {
            end(Outcome.failed(kind, 0, reason));
        }
    }

    private final AtomicLong openBytes = new AtomicLong();

    /* The proposals in the order of their entries. */
    private final Queue<Request<byte[]>> commands = new ArrayDeque<>();
    private final Queue<Request<ConfState>> changes = new ArrayDeque<>();

    /* The reads of this turn, those that wait for their index, and those that wait for the machine. */
    private final Map<ReadPolicy, List<Request<byte[]>>> unasked = new EnumMap<>(ReadPolicy.class);
    private final Map<ByteBuffer, List<Request<byte[]>>> reads = new HashMap<>();
    private final Queue<Request<byte[]>> confirmed = new ArrayDeque<>();
    private final RawNode node;
    private final Machine machine;
    private final Jobs jobs;
    private final Writes writes;
    private final Peers peers;
    private final Snapshots snapshots;
    private long lastRead;
    private long appliedTerm;

    Requests(RawNode node, Machine machine, Jobs jobs, Writes writes, Peers peers, Snapshots snapshots) {
        this.node = node;
        this.machine = machine;
        this.jobs = jobs;
        this.writes = writes;
        this.peers = peers;
        this.snapshots = snapshots;
    }

    private <T> CompletableFuture<Outcome<T>> submit(byte[] bytes, Consumer<Request<T>> begin) {
        Request<T> request = new Request<>(bytes);
        if (openBytes.getAndAdd(OVERHEAD_BYTES + (long) bytes.length) >= MAX_OPEN_BYTES) {
            request.fail(UNAVAILABLE, "the member is overloaded: too many requests are open");
            return request.outcome;
        }
        jobs.onLoop(
                () -> {
                    if (!peers.hasBegun()) {
                        request.fail(UNAVAILABLE, "the member " + peers.describeWait());
                    } else if (writes.isFull()) {
                        request.fail(UNAVAILABLE, "the member is overloaded: too many writes wait for the disk");
                    } else {
                        begin.accept(request);
                    }
                },
                () -> request.fail(UNAVAILABLE, "the member has stopped"));
        return request.outcome;
    }

    // Proposals

    CompletableFuture<Outcome<byte[]>> propose(byte[] command) {
        return submit(command, request -> {
            if (writes.takesEntries()) {
                track(request, node.propose(command), commands);
            } else {
                request.fail(UNAVAILABLE, "the member is overloaded: too many entries wait for the disk");
            }
        });
    }

    /** If a member could vote before its directory is known, it could lose that directory unnoticed. */
    CompletableFuture<Outcome<ConfState>> changeMembers(ConfChange change) {
        return submit(change.context(), request -> {
            Optional<Long> stranger = change.changes().stream()
                    .filter(each -> each.type() == ConfChange.ChangeType.ADD_VOTER && !peers.knows(each.nodeId()))
                    .map(ConfChange.Change::nodeId)
                    .findFirst();
            Optional<Long> former = node.leader() == peers.self ? formerMemberIn(change) : Optional.empty();
            if (former.isPresent() && appliedTerm < node.term()) { // An earlier leader may just have added it.
                request.fail(UNAVAILABLE, "the leader has not applied the earlier changes yet");
            } else if (former.isPresent()) {
                request.fail(
                        INVALID,
                        "member " + Long.toUnsignedString(former.get())
                                + " was removed: use a new id, and an empty directory");
            } else if (stranger.isPresent() && node.leader() == peers.self) {
                request.fail(
                        UNAVAILABLE,
                        "member " + Long.toUnsignedString(stranger.get())
                                + " has never answered: add it as a learner, and start it, before it becomes a voter");
            } else {
                track(request, node.proposeConfChange(change), changes);
            }
        });
    }

    /** A member is met only after its addition. After its removal it stops at each start. */
    private Optional<Long> formerMemberIn(ConfChange change) {
        ConfState now = node.status().confState();
        return change.changes().stream()
                .filter(each -> each.type() == ConfChange.ChangeType.ADD_VOTER
                        || each.type() == ConfChange.ChangeType.ADD_LEARNER)
                .map(ConfChange.Change::nodeId)
                .filter(id -> peers.knows(id)
                        && !now.voters().contains(id)
                        && !now.votersOutgoing().contains(id)
                        && !now.learners().contains(id))
                .findFirst();
    }

    private <T> void track(Request<T> request, ProposalResult result, Queue<Request<T>> proposals) {
        switch (result.outcome()) {
            case ACCEPTED -> {
                request.term = result.term();
                request.index = result.index();
                proposals.add(request);
            }
            case NOT_LEADER ->
                request.end(Outcome.failed(
                        NOT_LEADER, result.leader(), "ask member " + Long.toUnsignedString(result.leader())));
            case EMPTY, TOO_LARGE ->
                request.fail(INVALID, reasonOf(result) + ": a command has 1 to maxEntryBytes bytes");
            case CONF_CHANGE_INVALID -> request.fail(INVALID, reasonOf(result));
            default -> request.fail(UNAVAILABLE, reasonOf(result));
        }
    }

    private static String reasonOf(ProposalResult result) {
        return result.outcome() + result.refusal().map(why -> ": " + why).orElse("");
    }

    /** The machine may keep the array of a result, and the caller may change its own. */
    void applied(Entry entry, byte @Nullable [] result) {
        appliedTerm = entry.term();
        take(commands, entry).ifPresent(request -> request.end(Outcome.ok(copyOf(result))));
    }

    void changed(Entry entry, ConfChangeResult result) {
        take(changes, entry)
                .ifPresent(request -> request.end(result.refusal()
                        .map(why -> Outcome.<ConfState>failed(INVALID, 0, why.toString()))
                        .orElseGet(() -> Outcome.ok(result.confState()))));
    }

    /** Another leader can have replaced a proposal: {@link #answer} then ends it. */
    private static <T> Optional<Request<T>> take(Queue<Request<T>> proposals, Entry entry) {
        Request<T> first = proposals.peek();
        boolean isOwn = first != null && first.index == entry.index() && first.term == entry.term();
        return isOwn ? Optional.of(proposals.remove()) : Optional.empty();
    }

    private static byte[] copyOf(byte @Nullable [] result) {
        return result == null ? new byte[0] : result.clone();
    }

    // Reads

    CompletableFuture<Outcome<byte[]>> read(byte[] question, ReadPolicy policy) {
        return submit(
                question,
                request ->
                        unasked.computeIfAbsent(policy, _ -> new ArrayList<>()).add(request));
    }

    /** The reads of a turn share one read index, and so a follower's question to its leader. A later read needs a new one. */
    void askForReads() {
        unasked.forEach(this::ask);
        unasked.clear();
    }

    private void ask(ReadPolicy policy, List<Request<byte[]>> batch) {
        // The directory tells these reads from those that the user requests from the node.
        byte[] context = ByteBuffer.allocate(16)
                .putLong(peers.directory)
                .putLong(++lastRead)
                .array();
        ReadResult result = node.readIndex(context, policy);
        if (result == ReadResult.ACCEPTED || result == ReadResult.FORWARDED) {
            reads.put(ByteBuffer.wrap(context), batch);
        } else {
            batch.forEach(read -> read.fail(UNAVAILABLE, result.toString()));
        }
    }

    void answer(Ready ready) {
        if (ready.softState().role() != RaftRole.LEADER) {
            endProposals(ready.softState().lead(), "the leader has stepped down");
        }
        for (FailedRead failed : ready.failedReads()) {
            takeReads(failed.context()).forEach(read -> read.fail(UNAVAILABLE, "no leader has confirmed the read"));
        }
        for (ReadState answer : ready.readStates()) {
            takeReads(answer.context()).forEach(read -> {
                read.index = answer.index();
                confirmed.add(read);
            });
        }
        serveReads();
    }

    private List<Request<byte[]>> takeReads(byte[] context) {
        return Objects.requireNonNullElse(reads.remove(ByteBuffer.wrap(context)), List.of());
    }

    void serveReads() {
        while (!snapshots.isInstalling()
                && !confirmed.isEmpty()
                && confirmed.element().index <= snapshots.appliedIndex()) {
            Outcome<byte[]> answer = query(confirmed.element().bytes);
            confirmed.remove().end(answer);
        }
    }

    private Outcome<byte[]> query(byte[] question) {
        try {
            return Outcome.ok(copyOf(machine.query(question)));
        } catch (Throwable e) {
            jobs.stopIfFatal(e);
            return Outcome.failed(INVALID, 0, "the query has failed: " + e);
        }
    }

    // The end

    private void endProposals(long leader, String reason) {
        commands.forEach(request -> request.end(Outcome.failed(UNKNOWN, leader, reason)));
        changes.forEach(request -> request.end(Outcome.failed(UNKNOWN, leader, reason)));
        commands.clear();
        changes.clear();
    }

    void endAll() {
        endProposals(0, "the member has stopped");
        reads.values().forEach(confirmed::addAll);
        unasked.values().forEach(confirmed::addAll);
        confirmed.forEach(read -> read.fail(UNAVAILABLE, "the member has stopped"));
    }
}
