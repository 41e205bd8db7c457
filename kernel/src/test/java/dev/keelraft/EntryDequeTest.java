package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

/** Compares the deque of entries with a plain list. */
class EntryDequeTest {
    private enum Kind {
        ADD,
        ADD_ALL,
        TRUNCATE,
        REMOVE,
        RESET
    }

    /** One call; {@code number} is a count of entries, or a distance from an end. */
    record Call(Kind kind, int number) {}

    @Provide
    Arbitrary<List<Call>> calls() {
        Arbitrary<Kind> kinds = Arbitraries.frequencyOf(
                Tuple.of(4, Arbitraries.just(Kind.ADD)),
                Tuple.of(4, Arbitraries.just(Kind.ADD_ALL)),
                Tuple.of(3, Arbitraries.just(Kind.TRUNCATE)),
                Tuple.of(5, Arbitraries.just(Kind.REMOVE)),
                Tuple.of(1, Arbitraries.just(Kind.RESET)));
        return Combinators.combine(kinds, Arbitraries.integers().between(0, 40))
                .as(Call::new)
                .list()
                .ofMaxSize(60);
    }

    @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
    void it_is_a_list_that_begins_at_an_index(
            @ForAll("calls") List<Call> calls, @ForAll @LongRange(min = 600, max = 1_600) long start) {
        EntryDeque deque = new EntryDeque(start);
        List<Entry> model = new ArrayList<>();
        long first = start;
        for (Call call : calls) {
            int keep = Math.max(0, model.size() - call.number());
            switch (call.kind()) {
                case ADD -> {
                    for (int i = 0; i < call.number(); i++) {
                        Entry entry = Entry.normal(1, first + model.size(), new byte[(call.number() + i) % 30]);
                        deque.add(entry);
                        model.add(entry);
                    }
                }
                case ADD_ALL -> {
                    int from = model.size();
                    for (int i = 0; i <= call.number(); i++) {
                        model.add(Entry.normal(1, first + model.size(), new byte[i]));
                    }
                    deque.addAll(List.copyOf(model.subList(from, model.size())));
                }
                case TRUNCATE -> {
                    deque.truncateFrom(first + keep);
                    model.subList(keep, model.size()).clear();
                }
                case REMOVE -> {
                    int removed = model.size() - keep;
                    deque.removeThrough(first + removed - 1);
                    model.subList(0, removed).clear();
                    first += removed;
                }
                case RESET -> {
                    first += call.number() - 10L;
                    deque.reset(first);
                    model.clear();
                }
            }
            assertSame(deque, model, first);
        }
    }

    private static void assertSame(EntryDeque deque, List<Entry> model, long first) {
        assertThat(deque.firstIndex()).isEqualTo(first);
        assertThat(deque.lastIndex()).isEqualTo(first + model.size() - 1);
        assertThat(deque.isEmpty()).isEqualTo(model.isEmpty());
        assertThat(deque.within(first, first + model.size(), Long.MAX_VALUE)).isEqualTo(model);
        for (int i = 0; i < model.size(); i++) {
            assertThat(deque.get(first + i)).isSameAs(model.get(i));
        }
        int middle = model.size() / 2;
        assertThat(deque.within(first + middle, first + model.size(), Long.MAX_VALUE))
                .isEqualTo(model.subList(middle, model.size()));
        // The deque must not keep removed entries reachable.
        String kept = deque.toString();
        assertThat(kept.split(" B", -1)).as(kept).hasSize(model.size() + 1);
    }

    /** A range has at least one entry, and then as many as the limit in bytes allows. */
    @Property(tries = 500)
    void a_range_is_cut_where_its_bytes_end(
            @ForAll List<@IntRange(max = 200) Integer> sizes,
            @ForAll @LongRange(max = 1_000) long maxBytes,
            @ForAll @LongRange(max = 10) long skip) {
        EntryDeque deque = new EntryDeque(5);
        for (int size : sizes) {
            deque.add(Entry.normal(1, deque.lastIndex() + 1, new byte[size]));
        }
        long low = Math.min(5 + skip, deque.lastIndex() + 1);
        long high = deque.lastIndex() + 1;
        List<Entry> taken = new ArrayList<>();
        for (long index = low; index < high; index++) {
            taken.add(deque.get(index));
            if (taken.size() > 1 && Entry.wireBytes(taken) > maxBytes) {
                taken.remove(taken.size() - 1);
                break;
            }
        }
        assertThat(deque.within(low, high, maxBytes)).isEqualTo(taken);
    }

    @Example
    void what_it_hands_out_is_a_copy_that_nobody_can_change() {
        EntryDeque deque = new EntryDeque(1);
        deque.add(Entry.empty(1, 1));
        deque.add(Entry.empty(1, 2));
        deque.add(Entry.empty(1, 3));
        for (List<Entry> copy : List.of(
                deque.within(1, 4, Long.MAX_VALUE),
                deque.within(1, 2, Long.MAX_VALUE),
                deque.within(1, 1, Long.MAX_VALUE))) {
            assertThatThrownBy(() -> copy.add(Entry.empty(9, 9))).isInstanceOf(UnsupportedOperationException.class);
        }
        List<Entry> before = deque.within(1, 4, Long.MAX_VALUE);
        deque.truncateFrom(2);
        assertThat(before).hasSize(3);
    }

    @Example
    void an_entry_that_is_not_the_next_is_refused() {
        EntryDeque deque = new EntryDeque(5);
        assertThatThrownBy(() -> deque.add(Entry.empty(1, 6)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("cannot follow index 4");
        deque.add(Entry.empty(1, 5));
        assertThatThrownBy(() -> deque.add(Entry.empty(1, 5))).isInstanceOf(IllegalArgumentException.class);
    }

    @Example
    void an_index_that_is_not_there_is_refused() {
        EntryDeque deque = new EntryDeque(5);
        deque.add(Entry.empty(1, 5));
        for (long missing : new long[] {4, 6}) {
            assertThatThrownBy(() -> deque.get(missing))
                    .isInstanceOf(IndexOutOfBoundsException.class)
                    .hasMessage("index " + missing + " is not in [5, 5]");
        }
    }

    /** Etcd issue 17098: a group that was busy once must not keep a large array permanently. */
    @Example
    void an_empty_deque_keeps_at_most_one_slot() {
        EntryDeque deque = new EntryDeque(1);
        for (long index = 1; index <= 1_000; index++) {
            deque.add(Entry.empty(1, index));
        }
        deque.removeThrough(999);
        assertThat(deque.toString()).contains("null, null");
        deque.removeThrough(1_000);
        assertThat(deque).hasToString("[1001, 1000] in []");
        deque.add(Entry.empty(1, 1_001));
        deque.reset(7);
        assertThat(deque).hasToString("[7, 6] in [null]");
    }

    @Example
    void the_largest_numbers_do_not_bring_a_range_over_its_limit() {
        long first = Long.MAX_VALUE - 10;
        EntryDeque deque = new EntryDeque(first);
        byte[] payload = new byte[1 << 21];
        deque.add(new Entry(Long.MAX_VALUE, first, EntryType.CONF_CHANGE_V2, payload));
        deque.add(new Entry(Long.MAX_VALUE, first + 1, EntryType.CONF_CHANGE_V2, payload));
        long bytes = 2 * deque.get(first).wireBytes();

        assertThat(deque.within(first, first + 2, bytes)).hasSize(2);
        assertThat(deque.within(first, first + 2, bytes - 1)).hasSize(1);
    }
}
