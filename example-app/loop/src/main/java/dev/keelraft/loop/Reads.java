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
    /** A read with this array only waits, and does not call the machine. */
    static final byte[] NO_QUESTION = {};

    /* The reads of this turn, those that wait for their index, and those that wait for the machine. */
    private final Map<ReadPolicy, List<Request<byte[]>>> unasked = new EnumMap<>(ReadPolicy.class);
    private final Map<ByteBuffer, List<Request<byte[]>>> asked = new HashMap<>();
    private final Queue<Request<byte[]>> confirmed = new ArrayDeque<>();

    /** The local reads, by the index that they wait for. */
    private final Queue<Request<byte[]>> local = new PriorityQueue<>(Comparator.comparingLong(read -> read.index));

    /** The reads that the machine has. */
    private final List<Request<byte[]>> served = new ArrayList<>();

    private final RawNode node;
    private final Machine machine;
    private final Worker worker;
    private final Progress progress;
    private final Jobs jobs;
    private final long directory;
    private long lastRead;

    Reads(RawNode node, Machine machine, Worker worker, Progress progress, Jobs jobs, long directory) {
        this.node = node;
        this.machine = machine;
        this.worker = worker;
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
        return served.isEmpty() && !progress.isChanging() && (isDue(confirmed) || isDue(local));
    }

    private boolean isDue(Queue<Request<byte[]>> reads) {
        return !reads.isEmpty() && reads.element().index <= progress.index;
    }

    void serve() {
        if (!canServe()) {
            return;
        }
        int maxCalls = worker.hasExecutor() ? Applier.MAX_BATCH_ENTRIES / 2 : Applier.MAX_CALLS_PER_TURN;
        for (Queue<Request<byte[]>> reads : List.of(confirmed, local)) {
            for (int calls = 0; calls < maxCalls && isDue(reads); calls++) {
                served.add(reads.remove());
            }
        }
        long index = progress.index;
        List<Outcome<byte[]>> answers = new ArrayList<>();
        worker.run(() -> served.forEach(read -> answers.add(query(read.bytes, index))), () -> {
            for (int i = 0; i < answers.size(); i++) {
                served.get(i).end(answers.get(i));
            }
            served.clear();
        });
    }

    @SuppressWarnings("ReferenceEquality")
    private Outcome<byte[]> query(byte[] question, long index) {
        try {
            return Requests.copyOf(question == NO_QUESTION ? null : machine.query(question), index);
        } catch (DatabaseMachine.Failure e) {
            jobs.warn("cannot answer a question, because " + e.getMessage());
            return Outcome.failed(UNAVAILABLE, 0, String.valueOf(e.getMessage()));
        } catch (Throwable e) {
            jobs.stopIfFatal(e);
            return Outcome.failed(INVALID, 0, "the query has failed: " + e);
        }
    }

    void endAll() {
        asked.values().forEach(confirmed::addAll);
        unasked.values().forEach(confirmed::addAll);
        confirmed.addAll(local);
        confirmed.addAll(served);
        confirmed.forEach(read -> read.fail(UNAVAILABLE, Requests.STOPPED));
    }
}
