package dev.keelraft.wal;

import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;
import dev.keelraft.wal.files.OpenFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Decides what each group keeps when a log is cut.
 *
 * <p>The frames before the damage are often not enough: a later snapshot has let the host delete the segments and the
 * snapshot files that they need. A snapshot has only committed entries, so its record is true even after a gap in the
 * log. The cut therefore adds one segment, the <i>supplement</i>, which repeats the newest snapshots and the removals.
 */
final class CutPlan {
    private final Recovery kept;

    /** The frames of the supplement. */
    private final List<Step> steps = new ArrayList<>();

    private final List<String> losses = new ArrayList<>();
    private boolean keepsData;

    private record Step(long bytes, Consumer<RecordWriter> records) {}

    /**
     * Makes the plan, and changes no file.
     *
     * @param kept the frames before the cut
     * @param salvage the frames after the cut
     */
    CutPlan(Recovery kept, SalvageScan salvage) throws IOException {
        this.kept = kept;
        salvage.groups().keySet().forEach(kept.groups()::of);
        for (Group group : kept.groups().all()) {
            int first = steps.size();
            plan(group, salvage.groups().getOrDefault(group.id(), new SalvageScan.Later()));
            if (steps.size() > first) {
                steps.add(first, new Step(group.introductionBytes(), group::introduce));
            }
        }
    }

    private void plan(Group before, SalvageScan.Later later) throws IOException {
        Group group = before;
        while (group.removals() < later.removals) {
            group = remove(group);
        }
        if (group.state().isEmpty() && !later.exists) {
            return;
        }
        long last = keep(group, newestWhole(later.snapshots));
        String name = "group " + Long.toUnsignedString(group.id());
        if (last == 0) {
            // Otherwise the group would look new, and could vote again.
            remove(group);
            losses.add(name + " is lost completely, and is recorded as removed.");
        } else {
            keepsData = true;
            losses.add(name + " keeps its data up to entry " + last
                    + (later.lastIndex > last
                            ? ", and loses the entries " + (last + 1) + " to " + later.lastIndex + " at least."
                            : ". No later entry can be read."));
        }
    }

    /* Returns the last index that the group keeps; 0 if it keeps nothing. */
    private long keep(Group group, SavedSnapshot later) throws IOException {
        GroupState state = group.state();
        if (!later.isNone() && !state.snapshots().contains(later)) {
            boolean isInLog = later.index() >= state.startIndex()
                    && later.index() <= state.lastIndex()
                    && state.term(later.index()) == later.term();
            if (!isInLog && later.index() > state.hardState().commit()) {
                store(group, RecordType.INSTALL, later);
                return later.index();
            }
            if (state.snapshotViolation(later.snapshot(), later.index()) == null) {
                store(group, RecordType.SNAPSHOT, later);
                return continueFrom(group, later);
            }
        }
        return continueFrom(group, newestWhole(state.snapshots()));
    }

    private long continueFrom(Group group, SavedSnapshot snapshot) {
        GroupState state = group.state();
        if (snapshot.index() < state.startIndex() || !Recovery.hasEntriesAfter(group, snapshot.index())) {
            return 0;
        }
        if (!Recovery.hasEntriesAfter(group, state.startIndex())) {
            steps.add(new Step(
                    RecordWriter.COMPACT_BYTES, out -> out.of(group.id()).compact(snapshot.index(), snapshot.term())));
        }
        return state.lastIndex();
    }

    private SavedSnapshot newestWhole(List<SavedSnapshot> snapshots) throws IOException {
        for (int i = snapshots.size() - 1; i >= 0; i--) {
            if (kept.isWhole(snapshots.get(i).file())) {
                return snapshots.get(i);
            }
        }
        return SavedSnapshot.NONE;
    }

    private void store(Group group, int type, SavedSnapshot saved) {
        HardState old = group.state().hardState();
        HardState raised = new HardState(
                Math.max(old.term(), saved.term()),
                saved.term() > old.term() ? NodeId.NONE : old.vote(),
                Math.max(old.commit(), saved.index()));
        steps.add(new Step(RecordWriter.snapshotBytes(saved) + RecordWriter.HARD_STATE_BYTES, out -> {
            out.of(group.id()).snapshot(type, saved);
            out.hardState(raised);
        }));
    }

    private Group remove(Group group) {
        long removals = group.removals() + 1;
        steps.add(new Step(RecordWriter.REMOVED_BYTES, out -> out.of(group.id()).removed(removals)));
        return new Group(group.id(), removals);
    }

    /** Returns whether any group keeps entries or a snapshot. Otherwise a rescue has nothing to continue from. */
    boolean keepsData() {
        return keepsData;
    }

    /** Returns one sentence for each group. */
    List<String> losses() {
        return losses;
    }

    boolean hasSupplement() {
        return !steps.isEmpty();
    }

    /** Writes the supplement into an empty file, and syncs it. Returns the new end of the log. */
    LogEnd writeSupplement(OpenFile file, WalOptions options) throws IOException {
        List<Group> first = List.of(kept.groups().of(Groups.FIRST));
        long bytes = SegmentHeader.BYTES
                + Frame.HEADER_BYTES
                + Segment.introductionBytes(first)
                + steps.stream()
                        .mapToLong(step -> Frame.HEADER_BYTES + step.bytes())
                        .sum();
        SegmentHeader header = headerFor(bytes, options);
        Zeros.write(file, 0, header.fileBytes());
        FrameBuffer buffer = new FrameBuffer();
        LogEnd end = Segment.begin(file, header, first, buffer);
        for (Step step : steps) {
            buffer.grow(Frame.HEADER_BYTES + step.bytes());
            step.records().accept(buffer.begin());
            int chain = buffer.finish(end.lastBatch() + 1, header.startLsn(), header.salt(), end.chain(), 0);
            long offset = end.lsn() - header.startLsn();
            end = new LogEnd(end.lsn() + buffer.bytes(), end.lastBatch() + 1, chain);
            buffer.writeTo(file, offset);
        }
        file.force(true);
        return end;
    }

    private SegmentHeader headerFor(long bytes, WalOptions options) {
        SegmentHeader before = kept.segments().get(kept.segments().size() - 1).header();
        LogEnd end = kept.end();
        long page = SegmentHeader.BYTES;
        return new SegmentHeader(
                before.walId(),
                before.identity(),
                before.sequence() + 1,
                options.random().nextLong(),
                end.lsn(),
                Math.max(before.fileBytes(), 2 * bytes / page * page),
                end.lsn() - before.startLsn(),
                end.chain(),
                end.lastBatch() + 1,
                kept.bootCount(),
                options.clock().millis(),
                /* sparse= */ true,
                /* reused= */ false);
    }
}
