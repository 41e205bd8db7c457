package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Entry;
import dev.keelraft.testsupport.Sampled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Readers beside appends, overwrites, releases, removals, and the log's copies of old entries. */
class WalReaderPropertyTest {
    private static final int GROUPS = 3;

    @Sampled
    @Property(tries = 200)
    void a_reader_shows_exactly_the_committed_entries_whatever_happens_during_its_reads(@ForAll Random seeds) {
        long seed = seeds.nextLong();
        Random random = new Random(seed);
        WalOptions options = Driver.smallOptions(seed);
        Driver host = new Driver(new MemoryFiles(), random.nextBoolean() ? options : options.onItsOwnThread(), true)
                .withGroups(GROUPS)
                .asWithManyGroups();
        host.create();
        Map<Long, WalReader> readers = new HashMap<>();
        Wal opened = host.wal();
        for (int step = 0; step < 300; step++) {
            Workload.step(host, random);
            host.files().runJobs();
            if (!host.wal().equals(opened)) {
                opened = host.wal();
                readers.clear();
            }
            long group = -7L * random.nextInt(GROUPS);
            if (host.all().containsKey(group)) {
                try {
                    readOnce(host, group, readers.computeIfAbsent(group, opened::reader), random);
                } catch (IllegalStateException ended) {
                    assertThat(ended).as("seed %d", seed).hasMessageContaining("closed, or this group was removed");
                    readers.remove(group);
                } catch (AssertionError e) {
                    throw new AssertionError("seed " + seed + ", step " + step, e);
                }
            }
        }
    }

    private static void readOnce(Driver host, long group, WalReader reader, Random random) {
        Wal wal = host.wal();
        boolean isSynced = random.nextBoolean();
        if (isSynced) {
            host.sync();
        }
        LogState before = host.all().getOrDefault(group, LogState.EMPTY);
        long visible = reader.lastIndex();
        long commit = before.hardState().commit();
        assertThat(visible).isBetween(isSynced ? commit : 0, commit);
        long low = Math.max(1, random.nextLong(before.startIndex(), before.lastIndex() + 2));
        long high = low + random.nextInt(40);
        List<LogState> states = new ArrayList<>(List.of(before));
        int steps = random.nextInt(3) == 0 ? random.nextInt(40) : 0;
        host.files()
                .before(
                        "read",
                        () -> IntStream.range(0, steps).forEach(step -> {
                            Workload.step(host, random);
                            states.add(host.all().getOrDefault(group, LogState.EMPTY));
                        }));
        try {
            List<Entry> found = reader.read(low, high, random.nextInt(6000));
            assertThat(found.isEmpty()).isEqualTo(low > visible || low == high);
            assertThat(found)
                    .map(Entry::index)
                    .containsExactlyElementsOf(
                            LongStream.range(low, low + found.size()).boxed().toList());
            assertThat(found).allMatch(entry -> states.stream().anyMatch(state -> hasCommitted(state, entry)));
        } catch (WalReleased released) {
            assertThat(states).anyMatch(state -> state.startIndex() + 1 == released.firstIndex());
            assertThat(released.firstIndex()).isGreaterThan(low);
        } catch (WalFailed failed) {
            assertThat(host.wal()).as("only a kill ends a read so: %s", failed).isNotSameAs(wal);
        } finally {
            host.files().before("nothing", () -> {});
        }
        assertThat(host.wal().damage()).isEmpty();
    }

    private static boolean hasCommitted(LogState state, Entry entry) {
        return entry.index() > state.startIndex()
                && entry.index() <= state.hardState().commit()
                && state.entries()
                        .get((int) (entry.index() - state.startIndex() - 1))
                        .equals(entry);
    }
}
