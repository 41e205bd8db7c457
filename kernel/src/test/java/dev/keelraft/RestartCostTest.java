package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The work of a restart grows no faster than its log. */
class RestartCostTest {
    /** A walk through these changes calls no storage and allocates nothing, so only their collection can count it. */
    @SuppressWarnings("serial")
    private static final class CountedChanges extends ArrayDeque<Entry> {
        long visits;

        CountedChanges(Collection<Entry> changes) {
            super(changes);
        }

        @Override
        public Iterator<Entry> iterator() {
            Iterator<Entry> each = super.iterator();
            return new Iterator<>() {
                @Override
                public boolean hasNext() {
                    return each.hasNext();
                }

                @Override
                public Entry next() {
                    visits++;
                    return each.next();
                }
            };
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 3000})
    void each_unapplied_change_of_members_is_visited_a_few_times(int count) throws ReflectiveOperationException {
        ConfState founders = ConfState.of(List.of(1L, 2L, 3L));
        List<Entry> log =
                LongStream.range(0, count).mapToObj(RestartCostTest::change).toList();
        MemoryStorage storage = new MemoryStorage();
        storage.append(new Snapshot(1, 1, founders, new byte[0]), new HardState(2, 0, count + 1L), log);
        RawNode node = RawNode.restart(RaftConfig.builder(1, new Random(1)).build(), storage, new Applied(1, founders));
        CountedChanges changes = new CountedChanges(node.raft().log().unappliedConfChanges());
        Field field = RaftLog.class.getDeclaredField("unappliedConfChanges");
        field.setAccessible(true);
        field.set(node.raft().log(), changes);

        while (node.hasReady()) {
            Ready ready = node.ready();
            ready.committedEntries().forEach(node::applyConfChange);
            node.advance(ready);
        }

        assertThat(changes).isEmpty();
        assertThat(changes.visits).isBetween((long) count, 20L * count);
    }

    /** Adds and removes learners in turns. */
    private static Entry change(long number) {
        ChangeType type = number % 2 == 0 ? ChangeType.ADD_LEARNER : ChangeType.REMOVE;
        ConfChange change = ConfChange.of(new Change(type, 10 + number / 2));
        return new Entry(2, number + 2, change.entryType(), change.encode());
    }
}
