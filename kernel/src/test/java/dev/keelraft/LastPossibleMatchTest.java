package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests the search for the last entry that two logs may have in common. */
class LastPossibleMatchTest {
    private static final byte[] NO_DATA = {};

    @Test
    void the_result_is_that_of_a_linear_search() {
        for (long seed = 1; seed <= 300; seed++) {
            RaftLog log = randomLog(new SplittableRandom(seed));
            for (long index = 0; index <= log.lastIndex() + 2; index++) {
                for (long term = 0; term <= log.lastTerm() + 1; term++) {
                    assertThat(log.lastPossibleMatch(index, term))
                            .as("seed %d, index %d, term %d", seed, index, term)
                            .isEqualTo(linearSearch(log, index, term));
                }
            }
        }
    }

    /** Returns a log that may have compacted entries, stored entries, a pending snapshot, and entries to store. */
    private static RaftLog randomLog(SplittableRandom random) {
        MemoryStorage storage = new MemoryStorage();
        storage.append(randomEntries(random, 0, 1));
        long compacted = random.nextLong(storage.lastIndex() + 1);
        if (compacted > 0 && random.nextBoolean()) {
            storage.compact(compacted);
        }
        RaftLog log = new RaftLog(new CheckedStorage(storage), Long.MAX_VALUE);
        if (random.nextInt(3) == 0) {
            log.restore(new Snapshot(1 + random.nextInt(20), log.lastTerm() + 1, TestNode.confState(3), NO_DATA));
        }
        for (Entry entry : randomEntries(random, log.lastIndex(), Math.max(1, log.lastTerm()))) {
            log.append(entry);
        }
        return log;
    }

    private static List<Entry> randomEntries(SplittableRandom random, long after, long firstTerm) {
        List<Entry> entries = new ArrayList<>();
        long term = firstTerm;
        for (int left = random.nextInt(12); left > 0; left--) {
            term += random.nextInt(3) == 0 ? random.nextInt(3) : 0;
            entries.add(new Entry(term, after + entries.size() + 1, EntryType.NORMAL, NO_DATA));
        }
        return entries;
    }

    private static long linearSearch(RaftLog log, long index, long term) {
        long candidate = index;
        while (candidate > 0 && log.term(candidate) != RaftLog.UNKNOWN_TERM && log.term(candidate) > term) {
            candidate--;
        }
        return candidate;
    }

    @Test
    void a_long_tail_costs_few_calls_of_the_storage() {
        int[] calls = {0};
        DelegatingStorage storage = new DelegatingStorage() {
            @Override
            public long term(long index) {
                calls[0]++;
                return super.term(index);
            }
        };
        List<Entry> entries = new ArrayList<>();
        for (long index = 1; index <= 1 << 16; index++) {
            entries.add(new Entry(index <= 10 ? 1 : 3, index, EntryType.NORMAL, NO_DATA));
        }
        storage.memory.append(entries);
        RaftLog log = new RaftLog(new CheckedStorage(storage), Long.MAX_VALUE);
        calls[0] = 0;

        assertThat(log.lastPossibleMatch(log.lastIndex(), 2)).isEqualTo(10);
        assertThat(calls[0]).isLessThanOrEqualTo(17);
    }
}
