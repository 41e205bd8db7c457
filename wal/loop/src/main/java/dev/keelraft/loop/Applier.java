package dev.keelraft.loop;

import dev.keelraft.ConfChangeResult;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.loop.Requests.Request;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** Gives the machine the committed entries, a few in each turn, and answers their requests. */
final class Applier {
    /** After so many commands, and after so many queries, the ticks, the packets and the user's other jobs get their turn. */
    static final int MAX_CALLS_PER_TURN = 64;

    /** So they do after commands of so many bytes. */
    static final int MAX_BYTES_PER_TURN = 1 << 20;

    /** The kernel bounds their bytes by {@code maxCommittedBytes}. */
    private final Queue<Ready> waiting = new ArrayDeque<>();

    private final RawNode node;
    private final Machine machine;
    private final Progress progress;
    private final Proposals<byte[]> commands;
    private final Proposals<ConfState> changes;
    private final Jobs jobs;
    private final Observer observer;

    /** An earlier process has reported the changes up to this index. */
    private final long loggedIndex;

    private int appliedOfFirst;

    Applier(
            RawNode node,
            Machine machine,
            Progress progress,
            Proposals<byte[]> commands,
            Proposals<ConfState> changes,
            Jobs jobs,
            Observer observer) {
        this.node = node;
        this.machine = machine;
        this.progress = progress;
        this.commands = commands;
        this.changes = changes;
        this.jobs = jobs;
        this.observer = observer;
        loggedIndex = node.status().hardState().commit();
    }

    void add(Ready ready) {
        if (!ready.committedEntries().isEmpty()) {
            waiting.add(ready);
        }
    }

    boolean canApply() {
        return !waiting.isEmpty() && !progress.isRestoring;
    }

    void applySome() {
        long endBytes = progress.bytes + MAX_BYTES_PER_TURN;
        for (int calls = 0; calls < MAX_CALLS_PER_TURN && progress.bytes < endBytes && canApply(); calls++) {
            apply(waiting.element().committedEntries().get(appliedOfFirst++));
            if (appliedOfFirst == waiting.element().committedEntries().size()) {
                appliedOfFirst = 0;
                node.applied(waiting.remove());
            }
        }
    }

    /** The log's cache has the entry's array, and other members get their copies from there. */
    private void apply(Entry entry) {
        observer.applied(entry);
        progress.index = entry.index();
        progress.term = entry.term();
        progress.bytes += Snapshots.bytesOf(entry);
        if (entry.type().isConfChange()) {
            commands.take(entry);
            applyChange(entry);
            return;
        }
        boolean isCommand = entry.payloadBytes() > 0; // The first entry of each leader is empty.
        byte[] result = isCommand ? machine.apply(entry.index(), entry.data().clone()) : null;
        changes.take(entry);
        Request<byte[]> request = commands.take(entry);
        if (request != null) {
            request.end(Requests.copyOf(result, entry.index()));
        }
    }

    private void applyChange(Entry entry) {
        ConfChangeResult change = node.applyConfChange(entry);
        progress.members = change.confState();
        observer.configured(entry.index(), change.confState());
        if (change.isApplied()) {
            // The first entries add the founders one by one. A founder's node has them all from the start.
            List<Long> voters = change.confState().voters();
            boolean isEarly = entry.term() == 1 && entry.index() < voters.size();
            machine.applyChange(
                    ConfChange.decode(entry).orElseThrow(),
                    isEarly ? ConfState.of(voters.subList(0, (int) entry.index())) : change.confState());
            if (entry.index() > loggedIndex) {
                jobs.log("applies a change of the members at index " + entry.index() + ": the voters are "
                        + progress.members.voters() + ", and the learners " + progress.members.learners());
            }
        }
        Request<ConfState> request = changes.take(entry);
        if (request != null) {
            request.end(change.refusal()
                    .map(why -> Outcome.<ConfState>failed(Outcome.Kind.INVALID, 0, why.toString()))
                    .orElseGet(() -> Outcome.ok(change.confState(), entry.index())));
        }
    }
}
