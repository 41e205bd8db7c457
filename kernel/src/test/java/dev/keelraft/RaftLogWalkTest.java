package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testsupport.Sampled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.constraints.IntRange;

/**
 * Compares a log with {@link NaiveLog} while all events happen in random order: appends of leaders, also overwriting
 * ones, storing in pages, late acknowledgements, commits, applying in pages, snapshots, and compaction.
 */
@Sampled
class RaftLogWalkTest {
    private enum Kind {
        LEADER_APPENDS,
        FOLLOWER_APPENDS,
        HAND_OUT,
        STORE,
        PERSISTED,
        WRONG_ACKNOWLEDGEMENT,
        COMMIT,
        PEER_KNOWS_COMMIT,
        HAND_OUT_COMMITTED,
        APPLIED,
        RESTORE,
        COMPACT,
        TERM_PASSES
    }

    /** One event; its kind defines the meaning of the numbers. */
    record Event(Kind kind, int a, int b) {}

    /**
     * The entries and the snapshot that the host was given to store, in which term, and the last entry that is then
     * durable (0: none).
     */
    private record Out(long term, Snapshot snapshot, List<Entry> entries, long end, long endTerm) {}

    @Provide
    Arbitrary<List<Event>> events() {
        Arbitrary<Kind> kinds = Arbitraries.frequencyOf(
                Tuple.of(4, Arbitraries.of(Kind.LEADER_APPENDS, Kind.FOLLOWER_APPENDS, Kind.HAND_OUT, Kind.PERSISTED)),
                Tuple.of(3, Arbitraries.of(Kind.COMMIT, Kind.HAND_OUT_COMMITTED, Kind.APPLIED, Kind.STORE)),
                Tuple.of(
                        1,
                        Arbitraries.of(
                                Kind.COMPACT,
                                Kind.RESTORE,
                                Kind.WRONG_ACKNOWLEDGEMENT,
                                Kind.TERM_PASSES,
                                Kind.PEER_KNOWS_COMMIT)));
        return Combinators.combine(
                        kinds,
                        Arbitraries.integers().between(0, 15),
                        Arbitraries.integers().between(0, 60))
                .as(Event::new)
                .list()
                .ofMaxSize(120);
    }

    @Property(tries = 1_500, edgeCases = EdgeCasesMode.NONE)
    void the_log_is_a_list_with_marks(
            @ForAll("events") List<Event> events, @ForAll @IntRange(min = 1, max = 80) int maxApplyingBytes) {
        Walk walk = new Walk(maxApplyingBytes);
        for (Event event : events) {
            walk.happen(event);
            walk.log.checkInvariants();
            walk.assertSame(event.a(), event.b());
        }
    }

    /** A log, its model, its disk, and the unfinished work between them. */
    private static final class Walk {
        final MemoryStorage disk = new MemoryStorage();
        final RaftLog log;
        final NaiveLog model;
        long term = 1;
        final Deque<Out> toStore = new ArrayDeque<>();
        final Deque<Out> toAcknowledge = new ArrayDeque<>();

        Walk(long maxApplyingBytes) {
            log = new RaftLog(new CheckedStorage(disk), maxApplyingBytes);
            model = new NaiveLog(maxApplyingBytes);
        }

        void happen(Event event) {
            switch (event.kind()) {
                case TERM_PASSES -> term++;
                case LEADER_APPENDS -> {
                    List<Entry> added = fresh(model.last() + 1, 1 + event.a() % 4);
                    log.append(added);
                    model.append(added);
                }
                case FOLLOWER_APPENDS -> followerAppends(event);
                case HAND_OUT -> handOut(event.b());
                case STORE -> store();
                case PERSISTED -> persisted();
                case WRONG_ACKNOWLEDGEMENT -> {
                    long index = log.unstable().offset() + event.a() - 2;
                    log.unstable().stableTo(index, term + 1);
                }
                case COMMIT -> {
                    long index = model.committed + event.a() % (model.last() - model.committed + 1);
                    log.commitTo(index);
                    log.commitTo(index - 1);
                    model.committed = index;
                }
                case PEER_KNOWS_COMMIT -> {
                    // The leader's log may be shorter, equal, longer, or different.
                    long index = Math.max(0, model.committed - 3 + event.a());
                    long indexTerm = event.b() % 4 == 0 ? term + 7 : Math.max(0, model.term(index));
                    boolean news = index > model.committed && indexTerm == model.term(index);
                    assertThat(log.commitIfMatching(index, indexTerm)).isEqualTo(news);
                    model.committed = news ? index : model.committed;
                }
                case HAND_OUT_COMMITTED -> handOutCommitted(event.a() % 2 == 0 ? model.handedOut : model.durable);
                case APPLIED -> {
                    if (model.hasEntriesToApply()) {
                        List<Entry> page = model.applyPage();
                        log.appliedTo(model.applied, Entry.wireBytes(page));
                    }
                }
                case RESTORE -> {
                    term++;
                    long index = model.committed + 1 + event.a();
                    Snapshot snapshot = new Snapshot(index, term, ConfState.of(List.of(1L)), new byte[0]);
                    log.restore(snapshot);
                    model.restore(snapshot);
                }
                case COMPACT -> {
                    // Compacts only applied entries that the kernel knows to be durable; a snapshot that is being
                    // installed replaces the log anyway.
                    long index = Math.min(model.applied, model.durable) - event.a() % 4;
                    if (model.pending.isNone() && toStore.isEmpty() && index >= model.first()) {
                        disk.compact(index);
                        model.compact(index);
                    }
                }
            }
        }

        private List<Entry> fresh(long from, int count) {
            List<Entry> added = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                added.add(NaiveLog.entry(term, from + i));
            }
            return added;
        }

        /** Appends the entries of a leader: first some that the log has already, then perhaps others, of a new term. */
        private void followerAppends(Event event) {
            long prevIndex = model.committed + event.a() % (model.last() - model.committed + 2);
            boolean rightPlace = event.b() % 5 > 0;
            long prevTerm = rightPlace ? Math.max(0, model.term(prevIndex)) : term + 7;
            List<Entry> sent = new ArrayList<>();
            for (long index = prevIndex + 1; index <= model.last() && sent.size() < event.b() % 4; index++) {
                sent.add(model.get(index));
            }
            if (event.b() % 3 > 0) {
                term++;
                sent.addAll(fresh(prevIndex + 1 + sent.size(), event.b() % 3));
            }
            assertThat(log.appendIfMatching(prevIndex, prevTerm, sent))
                    .isEqualTo(model.appendIfMatching(prevIndex, prevTerm, sent));
        }

        /**
         * Hands out pages as {@link RawNode} does. It also sets a mark if there are no new entries, because an older
         * mark may have become invalid.
         */
        private void handOut(long maxBytes) {
            Unstable unstable = log.unstable();
            List<Entry> page = unstable.nextEntries(maxBytes);
            assertThat(page)
                    .as("the log hands out every entry once, in order, unless the entry is overwritten")
                    .isEqualTo(model.nextEntries(maxBytes));
            Snapshot snapshot = unstable.nextSnapshot();
            assertThat(snapshot).isEqualTo(model.pendingHandedOut ? Snapshot.NONE : model.pending);
            long end =
                    page.isEmpty() ? log.lastIndex() : page.get(page.size() - 1).index();
            long mark = unstable.isEmpty() ? 0 : end;
            Out out = new Out(term, snapshot, page, mark, mark == 0 ? 0 : log.term(mark));
            toStore.add(out);
            toAcknowledge.add(out);
            unstable.handOut(Math.min(end, unstable.lastIndex()));
            model.handedOut = end;
            model.pendingHandedOut = !model.pending.isNone();
        }

        /** Stores entries; the disk may have more than the kernel knows. */
        private void store() {
            if (!toStore.isEmpty()) {
                Out out = toStore.remove();
                disk.append(out.snapshot(), HardState.EMPTY, out.entries());
            }
        }

        private void persisted() {
            if (toAcknowledge.isEmpty()) {
                return;
            }
            Out out = toAcknowledge.remove();
            if (toStore.contains(out)) {
                store();
            }
            if (out.end() != 0 && out.term() == term) {
                log.unstable().stableTo(out.end(), out.endTerm());
                model.acknowledge(out.end(), out.endTerm());
            }
            if (!out.snapshot().isNone()) {
                log.unstable().snapshotStable(out.snapshot().index());
                model.installed(out.snapshot());
                log.appliedTo(model.applied, 0);
            }
        }

        private void handOutCommitted(long highest) {
            List<Entry> page = log.nextCommitted(highest);
            assertThat(page).isEqualTo(model.nextCommitted(highest));
            assertThat(log.hasNextCommitted(highest)).isEqualTo(!page.isEmpty());
            if (!page.isEmpty()) {
                log.handOutCommitted(page, Entry.wireBytes(page), highest);
                model.handOutCommitted(page, highest);
            }
        }

        void assertSame(int a, int b) {
            assertThat(log.firstIndex()).isEqualTo(model.first());
            assertThat(log.lastIndex()).isEqualTo(model.last());
            assertThat(log.lastTerm()).isEqualTo(model.term(model.last()));
            for (long index = model.first() - 3; index <= model.last() + 2; index++) {
                assertThat(log.term(index)).as("term of %d", index).isEqualTo(model.term(index));
                assertThat(log.matches(index, b)).isEqualTo(model.term(index) == b);
            }
            for (long low = model.first(); low <= model.last(); low += 1 + a % 3) {
                assertThat(log.entriesFrom(low, 3L * b)).isEqualTo(model.range(low, model.last() + 1, 3L * b));
            }
            assertThat(log.entriesFrom(model.last() + 1, b)).isEmpty();
            assertThat(List.of(log.committed(), log.applying(), log.applied(), log.durableIndex()))
                    .containsExactly(model.committed, model.applying, model.applied, model.durable);
            assertThat(log.unstable().hasNextEntries()).isEqualTo(model.handedOut < model.last());
            assertThat(log.hasPendingSnapshot()).isEqualTo(!model.pending.isNone());
            assertThat(log.storedSnapshot()).isEqualTo(model.pending.isNone() ? disk.snapshot() : model.pending);
            assertThat(log.hasUnappliedConfChange()).isEqualTo(model.hasUnappliedConfChange());
            long lastTerm = model.term(model.last());
            for (long otherTerm = lastTerm - 1; otherTerm <= lastTerm + 1; otherTerm++) {
                for (long otherLast = model.last() - 1; otherLast <= model.last() + 1; otherLast++) {
                    boolean upToDate = otherTerm > lastTerm || (otherTerm == lastTerm && otherLast >= model.last());
                    assertThat(log.isUpToDate(otherLast, otherTerm)).isEqualTo(upToDate);
                }
                assertThat(log.lastPossibleMatch(model.last(), otherTerm))
                        .isEqualTo(model.lastPossibleMatch(model.last(), otherTerm));
            }
        }
    }
}
