package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.INVALID;
import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;

import dev.keelraft.FailedRead;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.Ready;
import dev.keelraft.loop.Requests.Request;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;

/** The open reads of a member. */
final class Reads {
    /* The reads of this turn, those that wait for their index, and those that wait for the machine. */
    private final Map<ReadPolicy, List<Request<byte[]>>> unasked = new EnumMap<>(ReadPolicy.class);
    private final Map<ByteBuffer, List<Request<byte[]>>> asked = new HashMap<>();
    private final Queue<Request<byte[]>> confirmed = new ArrayDeque<>();

    /** The local reads, by the index that they wait for. */
    private final Queue<Request<byte[]>> local = new PriorityQueue<>(Comparator.comparingLong(read -> read.index));

    private final RawNode node;
    private final Machine machine;
    private final Progress progress;
    private final Jobs jobs;
    private final long directory;
    private long lastRead;

    Reads(RawNode node, Machine machine, Progress progress, Jobs jobs, long directory) {
        this.node = node;
        this.machine = machine;
        this.progress = progress;
        this.jobs = jobs;
        this.directory = directory;
    }

    void add(Request<byte[]> read, ReadPolicy policy) {
        unasked.computeIfAbsent(policy, _ -> new ArrayList<>()).add(read);
    }

    void addLocal(Request<byte[]> read, long minIndex) {
        read.index = minIndex;
        local.add(read);
    }

    /** Forgets the local reads that were cancelled, or have timed out. */
    void tick() {
        List<Request<byte[]>> abandoned = new ArrayList<>();
        local.removeIf(read -> read.outcome.isDone() && abandoned.add(read));
        abandoned.forEach(Request::refuse);
    }

    /** The reads of a turn share one read index, and so a follower's question to its leader. A later read needs a new one. */
    void askForIndexes() {
        unasked.forEach(this::ask);
        unasked.clear();
    }

    private void ask(ReadPolicy policy, List<Request<byte[]>> batch) {
        // The directory tells these reads from those that the user requests from the node.
        byte[] context =
                ByteBuffer.allocate(16).putLong(directory).putLong(++lastRead).array();
        ReadResult result = node.readIndex(context, policy);
        if (result == ReadResult.ACCEPTED || result == ReadResult.FORWARDED) {
            asked.put(ByteBuffer.wrap(context), batch);
        } else {
            batch.forEach(read -> read.fail(UNAVAILABLE, result.toString()));
        }
    }

    void note(Ready ready) {
        for (FailedRead failed : ready.failedReads()) {
            take(failed.context()).forEach(read -> read.fail(UNAVAILABLE, "no leader has confirmed the read"));
        }
        for (ReadState answer : ready.readStates()) {
            take(answer.context()).forEach(read -> {
                read.index = answer.index();
                confirmed.add(read);
            });
        }
    }

    private List<Request<byte[]>> take(byte[] context) {
        return Objects.requireNonNullElse(asked.remove(ByteBuffer.wrap(context)), List.of());
    }

    boolean canServe() {
        return canServe(confirmed) || canServe(local);
    }

    private boolean canServe(Queue<Request<byte[]>> reads) {
        return !progress.isRestoring && !reads.isEmpty() && reads.element().index <= progress.index;
    }

    void serve(int maxCalls) {
        serve(confirmed, maxCalls);
        serve(local, maxCalls);
    }

    private void serve(Queue<Request<byte[]>> reads, int maxCalls) {
        for (int calls = 0; calls < maxCalls && canServe(reads); calls++) {
            Outcome<byte[]> answer = query(reads.element().bytes);
            reads.remove().end(answer);
        }
    }

    private Outcome<byte[]> query(byte[] question) {
        try {
            return Requests.copyOf(machine.query(question), progress.index);
        } catch (Throwable e) {
            jobs.stopIfFatal(e);
            return Outcome.failed(INVALID, 0, "the query has failed: " + e);
        }
    }

    void endAll() {
        asked.values().forEach(confirmed::addAll);
        unasked.values().forEach(confirmed::addAll);
        confirmed.addAll(local);
        confirmed.forEach(read -> read.fail(UNAVAILABLE, Requests.STOPPED));
    }
}
