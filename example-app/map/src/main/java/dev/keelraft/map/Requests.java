package dev.keelraft.map;

import dev.keelraft.FailedRead;
import dev.keelraft.ProposalResult;
import dev.keelraft.RawNode;
import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.Ready;
import dev.keelraft.model.Entry;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/** Passes writes and reads to the kernel, and completes their futures. Belongs to the thread of its {@link Replica}. */
final class Requests {
    static final int MAX_WAITING = 1024;

    /** The index alone does not identify a write: another leader may commit another entry there. */
    private record EntryId(long term, long index) {}

    private record Read(String key, CompletableFuture<Optional<String>> result) {}

    private final RawNode node;
    private final Store store;
    private final Map<EntryId, CompletableFuture<Long>> writes = new HashMap<>();
    private final Map<Long, Read> reads = new HashMap<>();
    private final Queue<ReadState> confirmed = new PriorityQueue<>(Comparator.comparingLong(ReadState::index));
    private long nextReadId;

    Requests(RawNode node, Store store) {
        this.node = node;
        this.store = store;
    }

    void write(byte[] command, CompletableFuture<Long> result) {
        if (writes.size() >= MAX_WAITING) {
            refuse(result, "too many waiting writes");
            return;
        }
        ProposalResult proposal = node.propose(command);
        if (proposal.isAccepted()) {
            writes.put(new EntryId(proposal.term(), proposal.index()), result);
        } else {
            refuse(result, proposal.outcome().name());
        }
    }

    void answerWrite(Entry entry, boolean isStored) {
        CompletableFuture<Long> result = writes.remove(new EntryId(entry.term(), entry.index()));
        if (result != null && isStored) {
            result.complete(entry.index());
        } else if (result != null) {
            refuse(result, "the map already has " + Store.MAX_KEYS + " keys");
        }
    }

    void read(String key, CompletableFuture<Optional<String>> result) {
        long id = nextReadId++;
        byte[] context = ByteBuffer.allocate(Long.BYTES).putLong(id).array();
        ReadResult outcome = reads.size() < MAX_WAITING ? node.readIndex(context) : ReadResult.TOO_MANY;
        if (outcome == ReadResult.ACCEPTED || outcome == ReadResult.FORWARDED) {
            reads.put(id, new Read(key, result));
        } else {
            refuse(result, outcome.name());
        }
    }

    /** Serves each read once the index that the leader has confirmed for it is applied (Raft thesis, 6.4). */
    void answerReads(Ready ready, long appliedIndex) {
        confirmed.addAll(ready.readStates());
        while (!confirmed.isEmpty() && confirmed.element().index() <= appliedIndex) {
            Read read = take(confirmed.remove().context());
            read.result().complete(store.get(read.key()));
        }
        for (FailedRead failed : ready.failedReads()) {
            refuse(take(failed.context()).result(), failed.reason().name());
        }
    }

    /** Removes a read. The kernel answers each accepted read exactly once. */
    private Read take(byte[] context) {
        return Objects.requireNonNull(reads.remove(ByteBuffer.wrap(context).getLong()));
    }

    /** Forgets writes that have timed out. An entry that is overwritten, or skipped by a snapshot, is never applied. */
    void forgetAbandoned() {
        writes.values().removeIf(CompletableFuture::isDone);
    }

    static void refuse(CompletableFuture<?> result, String reason) {
        result.completeExceptionally(new RejectedExecutionException(reason));
    }
}
