package dev.keelraft.loop.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.testkit.Program;
import dev.keelraft.loop.testkit.SimulatedLoop;
import dev.keelraft.model.Entry;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalReader;
import dev.keelraft.wal.WalReleased;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The promises of {@link Feed} hold under the simulator's faults, and each mistake breaks one by its name. */
class FeedPropertyTest {
    private static final int RETAINED = 50;

    private static SimulationOptions options(BiFunction<Site, NavigableMap<Long, Entry>, Program> consumers) {
        return SimulatedLoop.withService(
                        Count::new,
                        random -> ByteBuffer.allocate(4)
                                .putInt(random.nextInt(1000))
                                .array(),
                        random -> new byte[1],
                        count -> true)
                .withNames(record -> "record " + ByteBuffer.wrap(record).getInt(), answer -> "done")
                .withHostsOfRun(() -> {
                    NavigableMap<Long, Entry> delivered = new TreeMap<>();
                    return SimulatedLoop.hosts(site -> consumers.apply(site, delivered));
                });
    }

    /** Follows the log of one process. All consumers of a run share what any of them has got. */
    private static class Follower implements Program {
        private final Site site;
        private final NavigableMap<Long, Entry> delivered;
        private Runnable finalCheck = () -> {};
        private long lastIndex;

        Follower(Site site, NavigableMap<Long, Entry> delivered) {
            this.site = site;
            this.delivered = delivered;
        }

        @Override
        public long retainFrom(long snapshotIndex) {
            return Feed.retaining(RETAINED).retainFrom(snapshotIndex);
        }

        @Override
        public void start(AsyncLoop loop, Wal wal) {
            WalReader reader = wal.reader();
            finalCheck = () -> checkRetained(reader);
            await(loop, reader, skipTo(reader.firstIndex()));
        }

        private long skipTo(long index) {
            lastIndex = index - 1;
            return index;
        }

        private void await(AsyncLoop loop, WalReader reader, long next) {
            var _ = loop.whenCommitted(next)
                    .thenRun(() -> site.disk(() -> {
                        try {
                            await(loop, reader, deliver(reader, next));
                        } catch (WalReleased missed) {
                            await(loop, reader, skipTo(missed.firstIndex()));
                        } catch (IllegalStateException closed) {
                            // The member was removed.
                        }
                    }));
        }

        long deliver(WalReader reader, long next) {
            return Feed.deliver(reader, next, this::accept);
        }

        void accept(Entry entry) {
            Entry earlier = delivered.putIfAbsent(entry.index(), entry);
            if (entry.index() > site.log().storage().hardState().commit()
                    || (earlier != null && !earlier.equals(entry))) {
                site.violated("ONLY_COMMITTED", "a consumer gets " + entry + ", which a leader can replace");
            }
            if (!Objects.equals(delivered.higherKey(lastIndex), entry.index())) {
                site.violated("ONCE_IN_ORDER", "entry " + entry.index() + " follows entry " + lastIndex);
            }
            lastIndex = entry.index();
        }

        @Override
        public void checkAtEnd() {
            finalCheck.run();
        }

        private void checkRetained(WalReader reader) {
            if (reader.firstIndex() > Math.max(1, reader.lastIndex() - RETAINED + 1)) {
                site.violated("RETAINED", "the log has only " + reader.firstIndex() + " to " + reader.lastIndex());
            }
        }
    }

    @Sampled
    @Property(tries = 100)
    void each_consumer_gets_the_same_records_once_and_each_member_retains_them(@ForAll Random random) {
        Simulation.check(options(Follower::new), random.nextLong());
    }

    private static String firstViolation(BiFunction<Site, NavigableMap<Long, Entry>, Program> consumers) {
        return LongStream.rangeClosed(1, 200)
                .mapToObj(seed -> Simulation.run(options(consumers), seed))
                .flatMap(report -> report.violation().stream())
                .map(Throwable::toString)
                .findFirst()
                .orElse("none");
    }

    @Example
    void a_consumer_that_counts_only_commands_gets_one_twice() {
        SimulationOptions options = options((site, delivered) -> new Follower(site, delivered) {
            @Override
            long deliver(WalReader reader, long next) {
                List<Entry> commands = reader.read(next, Long.MAX_VALUE, 1 << 20).stream()
                        .filter(Feed::isCommand)
                        .toList();
                commands.forEach(this::accept);
                return next + commands.size();
            }
        });

        assertThatThrownBy(() -> Simulation.check(options, 1))
                .hasMessageStartingWith("HOST_PROMISE: ONCE_IN_ORDER: node ")
                .hasMessageContainingAll(", record ", ") -> done");
    }

    @Example
    void one_that_reads_the_storage_of_the_node_gets_records_that_can_be_replaced() {
        assertThat(firstViolation((site, delivered) -> new Follower(site, delivered) {
                    @Override
                    long deliver(WalReader reader, long next) {
                        long committed = super.deliver(reader, next);
                        long end = site.log().storage().lastIndex() + 1;
                        List<Entry> more =
                                committed < end ? site.log().storage().entries(committed, end, 1 << 20) : List.of();
                        more.stream().filter(Feed::isCommand).forEach(this::accept);
                        return committed + more.size();
                    }
                }))
                .contains("ONLY_COMMITTED");
    }

    @Example
    void a_rule_that_is_off_by_a_few_entries_leaves_a_member_without_them() {
        assertThat(firstViolation((site, delivered) -> new Follower(site, delivered) {
                    @Override
                    public long retainFrom(long snapshotIndex) {
                        return super.retainFrom(snapshotIndex) + 10;
                    }
                }))
                .contains("RETAINED");
    }
}
