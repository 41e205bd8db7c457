package dev.keelraft.loop;

import dev.keelraft.ConfChangeResult;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.loop.Requests.Request;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Gives the machine the committed entries, and answers their requests: a few in each turn, or one batch at a time on its executor. */
final class Applier {
    /** After so many commands, and after so many queries, the ticks, the packets and the user's other jobs get their turn. */
    static final int MAX_CALLS_PER_TURN = 64;

    /** So they do after commands of so many bytes. */
    static final int MAX_BYTES_PER_TURN = 1 << 20;

    static final int MAX_BATCH_ENTRIES = 1024;
    private static final int MAX_BATCH_BYTES = 4 << 20;

    /** A leader refuses commands while an entry has waited for its executor for so many election timeouts. */
    private static final int MAX_WAITED_TIMEOUTS = 5;

    private record Waiting(Ready ready, long tick) {}

    /** The kernel bounds their bytes by {@code maxCommittedBytes}. */
    private final Queue<Waiting> waiting = new ArrayDeque<>();

    private final RawNode node;
    private final Machine machine;
    private final @Nullable Positions positions;
    private final Worker worker;
    private final Wal wal;
    private final Progress progress;
    private final Proposals<byte[]> commands;
    private final Proposals<ConfState> changes;
    private final Jobs jobs;
    private final Observer observer;
    private final int electionTicks;

    /** An earlier process has reported the changes up to this index. */
    private final long loggedIndex;

    private int appliedOfFirst;
    private int batchEntries = MAX_CALLS_PER_TURN;
    private long ticks;

    Applier(
            AsyncLoop.Builder settings,
            RawNode node,
            @Nullable Positions positions,
            Worker worker,
            Wal wal,
            Progress progress,
            Proposals<byte[]> commands,
            Proposals<ConfState> changes,
            Jobs jobs) {
        this.node = node;
        this.positions = positions;
        this.worker = worker;
        this.wal = wal;
        this.progress = progress;
        this.commands = commands;
        this.changes = changes;
        this.jobs = jobs;
        machine = settings.machine;
        observer = settings.observer;
        electionTicks = settings.config.electionTicks();
        loggedIndex = node.status().hardState().commit();
    }

    void add(Ready ready) {
        if (!ready.committedEntries().isEmpty()) {
            waiting.add(new Waiting(ready, ticks));
        }
    }

    void tick() {
        ticks++;
    }

    boolean isIdle() {
        return waiting.isEmpty();
    }

    boolean isOverloaded() {
        return worker.hasExecutor()
                && !waiting.isEmpty()
                && ticks - waiting.element().tick() > (long) MAX_WAITED_TIMEOUTS * electionTicks;
    }

    /** Returns whether entries wait for the loop's thread. */
    boolean canApply() {
        return !worker.hasExecutor() && !waiting.isEmpty() && !progress.isRestoring;
    }

    private Entry next() {
        return waiting.element().ready().committedEntries().get(appliedOfFirst);
    }

    void applySome() {
        long endBytes = progress.bytes + MAX_BYTES_PER_TURN;
        for (int calls = 0; calls < MAX_CALLS_PER_TURN && progress.bytes < endBytes && canApply(); calls++) {
            Entry entry = next();
            if (entry.type().isConfChange()) {
                applyChange(entry);
            } else {
                finish(entry, execute(entry));
            }
        }
    }

    /** The log's cache has the entry's array, and other members get their copies from there. */
    private byte @Nullable [] execute(Entry entry) {
        observer.applied(entry);
        return isCommand(entry) ? machine.apply(entry.index(), entry.data().clone()) : null;
    }

    /** The first entry of each leader is empty. */
    private static boolean isCommand(Entry entry) {
        return entry.payloadBytes() > 0;
    }

    private void finish(Entry entry, byte @Nullable [] result) {
        pass(entry);
        changes.take(entry);
        Request<byte[]> request = commands.take(entry);
        if (request != null) {
            request.end(Requests.copyOf(result, entry.index()));
        }
    }

    private void pass(Entry entry) {
        progress.index = entry.index();
        progress.term = entry.term();
        progress.bytes += Snapshots.bytesOf(entry);
        if (++appliedOfFirst == waiting.element().ready().committedEntries().size()) {
            appliedOfFirst = 0;
            node.applied(waiting.remove().ready());
            wal.storage().trim(node.safeCompactIndex()); // Cached entries lengthen the pauses of the GC.
        }
    }

    // Batches

    /** Gives the machine's executor the next entries, if it has none. */
    void beginBatch() {
        if (!worker.hasExecutor() || waiting.isEmpty() || progress.isChanging() || !mayApply(next())) {
            return;
        } else if (next().type().isConfChange()) {
            applyChange(next());
            return;
        }
        List<Entry> batch = nextBatch();
        byte[][] results = new byte[batch.size()][];
        byte[] position = positionAfter(batch.getLast(), progress.members);
        long firstTick = ticks;
        progress.isApplying = true;
        worker.run(() -> execute(batch, position, results), () -> {
            progress.isApplying = false;
            adaptBatches(batch.size(), ticks - firstTick);
            for (int i = 0; i < results.length; i++) {
                finish(batch.get(i), results[i]);
            }
        });
    }

    /** A database that a crash has left ahead of its log would need a whole restore. */
    private boolean mayApply(Entry entry) {
        return positions == null
                || (entry.index() <= wal.storage().lastIndex() && wal.storage().term(entry.index()) == entry.term());
    }

    private List<Entry> nextBatch() {
        List<Entry> batch = new ArrayList<>();
        long bytes = 0;
        for (Waiting each : waiting) {
            List<Entry> entries = each.ready().committedEntries();
            for (Entry entry : entries.subList(batch.isEmpty() ? appliedOfFirst : 0, entries.size())) {
                if (batch.size() == batchEntries
                        || bytes >= MAX_BATCH_BYTES
                        || entry.type().isConfChange()
                        || !mayApply(entry)) {
                    return batch;
                }
                batch.add(entry);
                bytes += entry.payloadBytes();
            }
        }
        return batch;
    }

    /** Reads wait for a batch, and a long one looks like a hang. */
    private void adaptBatches(int entries, long takenTicks) {
        if (takenTicks > 2L * electionTicks) {
            batchEntries = Math.ceilDiv(entries, 2);
        } else if (entries == batchEntries && takenTicks < electionTicks) {
            batchEntries = Math.min(MAX_BATCH_ENTRIES, 2 * entries);
        }
    }

    /** The machine may use the array of a result again. */
    private void execute(List<Entry> batch, byte[] position, byte[][] results) {
        Iterator<byte[]> stored =
                positions == null ? null : store(positions, batch, position).iterator();
        for (int i = 0; i < results.length; i++) {
            Entry entry = batch.get(i);
            byte[] result = stored == null ? execute(entry) : isCommand(entry) ? stored.next() : null;
            results[i] = result == null ? Positions.NONE : result.clone();
        }
    }

    private List<byte[]> store(Positions database, List<Entry> batch, byte[] position) {
        List<Database.Command> all = new ArrayList<>(batch.size());
        for (Entry entry : batch) {
            observer.applied(entry);
            if (isCommand(entry)) {
                all.add(new Database.Command(entry.index(), entry.data().clone()));
            }
        }
        return database.apply(all, position);
    }

    /** A start after the member's removal must apply that removal again, so it gets no position. */
    private byte[] positionAfter(Entry entry, ConfState members) {
        return positions == null || node.isRemoved()
                ? Positions.NONE
                : positions.of(new Snapshot(entry.index(), entry.term(), members, Positions.NONE));
    }

    // Changes of the members

    private void applyChange(Entry entry) {
        ConfChangeResult change = node.applyConfChange(entry);
        observer.configured(entry.index(), change.confState());
        byte[] position = positionAfter(entry, change.confState());
        progress.isApplying = true;
        worker.run(() -> execute(entry, change, position), () -> finish(entry, change));
    }

    private void execute(Entry entry, ConfChangeResult change, byte[] position) {
        observer.applied(entry);
        if (change.isApplied()) {
            // The first entries add the founders one by one. A founder's node has them all from the start.
            List<Long> voters = change.confState().voters();
            boolean isEarly = entry.term() == 1 && entry.index() < voters.size();
            machine.applyChange(
                    ConfChange.decode(entry).orElseThrow(),
                    isEarly ? ConfState.of(voters.subList(0, (int) entry.index())) : change.confState());
        }
        if (positions != null) {
            var _ = positions.apply(List.of(), position);
        }
    }

    private void finish(Entry entry, ConfChangeResult change) {
        progress.isApplying = false;
        progress.members = change.confState();
        pass(entry);
        commands.take(entry);
        if (change.isApplied() && entry.index() > loggedIndex) {
            jobs.log("applies a change of the members at index " + entry.index() + ": the voters are "
                    + progress.members.voters() + ", and the learners " + progress.members.learners());
        }
        Request<ConfState> request = changes.take(entry);
        if (request != null) {
            request.end(change.refusal()
                    .map(why -> Outcome.<ConfState>failed(Outcome.Kind.INVALID, 0, why.toString()))
                    .orElseGet(() -> Outcome.ok(change.confState(), entry.index())));
        }
    }
}
