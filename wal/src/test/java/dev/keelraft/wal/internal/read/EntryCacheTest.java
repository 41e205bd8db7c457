package dev.keelraft.wal.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Entry;
import dev.keelraft.wal.Footprint;
import dev.keelraft.wal.internal.index.FrameIndex;
import dev.keelraft.wal.internal.index.Segments;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.Example;

/** Tests the entries that a log keeps in memory: the last ones of each group, and those that were read from files. */
class EntryCacheTest {
    private static final int PAYLOAD_BYTES = 36;
    private static final long BYTES = PAYLOAD_BYTES + EntryCache.ENTRY_BYTES;

    private final Segments segments = new Segments(List.of());
    private final CacheBudget budget = new CacheBudget(16 * BYTES, segments);
    private final FrameIndex frames = new FrameIndex(1);
    private final EntryCache cache = new EntryCache(budget, frames);
    private final BlockCache blocks = new BlockCache(10 * BYTES + 3 * BlockCache.BLOCK_BYTES);

    private static Entry entry(long term, long index) {
        return Entry.normal(term, index, new byte[PAYLOAD_BYTES]);
    }

    private static Block block(long first, int count) {
        Entry[] entries = LongStream.range(first, first + count)
                .mapToObj(index -> entry(1, index))
                .toArray(Entry[]::new);
        return new Block(first, List.of(entries), count * BYTES);
    }

    private void add(long term, long first, long last) {
        for (long index = first; index <= last; index++) {
            budget.add(cache.add(List.of(entry(term, index))));
            frames.add(index, 1, 1, index, 1);
            budget.settle(cache);
        }
    }

    @Example
    void the_last_entries_are_there_and_nothing_before_or_behind_them() {
        assertThat(cache.get(1)).isNull();
        add(1, 5, 8);
        assertThat(cache.firstIndex()).isEqualTo(5);
        assertThat(cache.get(4)).isNull();
        assertThat(cache.get(5)).isEqualTo(entry(1, 5));
        assertThat(cache.get(8)).isEqualTo(entry(1, 8));
        assertThat(cache.get(9)).isNull();
        assertThat(Footprint.of(cache).entryBytes()).isEqualTo(4 * BYTES);
    }

    @Example
    void an_entry_replaces_all_from_its_index_on() {
        add(1, 1, 8);
        add(2, 4, 5);
        assertThat(cache.get(3)).isEqualTo(entry(1, 3));
        assertThat(cache.get(4)).isEqualTo(entry(2, 4));
        assertThat(cache.get(5)).isEqualTo(entry(2, 5));
        assertThat(cache.get(6)).isNull();
        assertThat(Footprint.of(cache).entryBytes()).isEqualTo(5 * BYTES);
        add(3, 1, 1);
        assertThat(cache.get(1)).isEqualTo(entry(3, 1));
        assertThat(cache.get(2)).isNull();
    }

    @Example
    void a_full_cache_drops_its_oldest_entries_but_only_written_ones() {
        segments.writtenLsn(3);
        add(1, 1, 16);
        assertThat(cache.firstIndex()).isEqualTo(1);
        add(1, 17, 30);
        assertThat(cache.firstIndex()).isEqualTo(3);
        segments.writtenLsn(31);
        add(1, 31, 31);
        assertThat(cache.firstIndex()).as("an eighth is free").isEqualTo(18);
    }

    @Example
    void the_limit_holds_while_a_view_catches_up_and_nothing_is_written() {
        segments.writtenLsn(100);
        add(1, 1, 50);
        assertThat(Footprint.of(cache).entryBytes()).isLessThanOrEqualTo(16 * BYTES);
    }

    @Example
    void caches_that_have_become_empty_take_no_memory_and_no_share() {
        segments.writtenLsn(100);
        add(1, 1, 1);
        for (int i = 0; i < 100; i++) {
            EntryCache other = new EntryCache(budget, new FrameIndex(1));
            budget.add(other.add(List.of(entry(1, 1))));
            budget.settle(other);
            other.removeThrough(1);
        }
        assertThat(Footprint.of(budget).otherBytes()).isLessThan(2000);
        add(1, 2, 17);
        assertThat(Footprint.of(cache).entryBytes()).isEqualTo(14 * BYTES);
    }

    @Example
    void one_append_shrinks_only_a_few_of_many_caches() {
        segments.writtenLsn(100);
        CacheBudget shared = new CacheBudget(4000 * BYTES, segments);
        List<EntryCache> caches = new ArrayList<>();
        List<Long> shrunk = new ArrayList<>();
        for (int group = 0; group < 1003; group++) {
            EntryCache next = new EntryCache(shared, new FrameIndex(5));
            caches.add(next);
            shared.add(next.add(block(1, 4).entries()));
            shared.settle(next);
            shrunk.add(caches.stream().filter(each -> each.firstIndex() > 1).count());
        }
        assertThat(shrunk).endsWith(0L, 16L, 32L, 48L);
    }

    /** The ring rotates, grows while it rotates, and shrinks when it is empty. */
    @Example
    void entries_keep_their_places_while_the_ring_turns_and_grows() {
        EntryCache large = new EntryCache(budget, frames);
        for (long index = 1; index <= 50; index++) {
            large.add(List.of(entry(1, index)));
        }
        large.removeThrough(40);
        for (long index = 51; index <= 300; index++) {
            large.add(List.of(entry(1, index)));
        }
        for (long index = 41; index <= 300; index++) {
            assertThat(large.get(index)).isEqualTo(entry(1, index));
        }
        large.removeThrough(300);
        assertThat(Footprint.of(large).entryBytes()).isZero();
        large.add(List.of(entry(2, 301)));
        assertThat(large.get(301)).isEqualTo(entry(2, 301));
        assertThat(large.get(300)).isNull();
    }

    @Example
    void what_was_read_of_a_frame_stays_until_others_were_used_since_and_need_the_room() {
        blocks.keep(100, block(1, 4), false);
        blocks.keep(200, block(5, 4), false);
        assertThat(blocks.get(100, 4)).isNotNull();
        assertThat(blocks.get(100, 5)).isNull();
        blocks.keep(300, block(9, 4), false);
        assertThat(blocks.get(200, 5)).isNull();
        // The cache has room for exactly the limit, and counts a frame once.
        blocks.keep(400, block(13, 2), false);
        blocks.keep(400, block(13, 2), false);
        assertThat(blocks.get(100, 1)).isNotNull();
        assertThat(blocks.get(300, 9)).isNotNull();
    }

    @Example
    void a_block_larger_than_the_cache_stays_only_until_it_is_used() {
        blocks.keep(100, block(1, 20), false);
        assertThat(blocks.get(100, 1)).isNotNull();
        blocks.shrink();
        assertThat(blocks.get(100, 1)).isNull();
    }

    @Example
    void nothing_is_left_when_it_is_cleared() {
        add(1, 1, 5);
        cache.removeThrough(Long.MAX_VALUE);
        assertThat(Footprint.of(cache).entryBytes()).isZero();
        assertThat(cache.get(5)).isNull();

        add(1, 6, 6);
        assertThat(cache.get(6)).isEqualTo(entry(1, 6));
    }

    @Example
    void the_last_entries_in_the_cache_answer_like_a_list() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            EntryCache cache = new EntryCache(new CacheBudget(4000, new Segments(List.of())), new FrameIndex(1));
            Entry[] entries = new Entry[1000];
            int from = 1;
            int end = 1;
            for (int i = 0; i < 300; i++) {
                if (random.nextInt(4) > 0) {
                    int index = random.nextInt(5) == 0 ? from + random.nextInt(end - from + 1) : end;
                    Entry entry = Entry.normal(1, index, new byte[random.nextInt(50)]);
                    cache.add(List.of(entry));
                    entries[index] = entry;
                    end = index + 1;
                } else {
                    int through = from - 1 + random.nextInt(Math.max(1, (end - from + 2) / 2));
                    cache.removeThrough(through);
                    from = Math.max(from, through + 1);
                    end = Math.max(end, from);
                }
                long bytes = 0;
                for (int index = 0; index < end + 2; index++) {
                    boolean kept = index >= from && index < end;
                    assertThat(cache.get(index))
                            .as("seed %s, index %s", seed, index)
                            .isSameAs(kept ? entries[index] : null);
                    bytes += kept ? EntryCache.bytesOf(entries[index]) : 0;
                }
                assertThat(Footprint.of(cache).entryBytes()).isEqualTo(bytes);
            }
            cache.removeThrough(Long.MAX_VALUE);
            assertThat(Footprint.of(cache).entryBytes()).isZero();
        }
    }
}
