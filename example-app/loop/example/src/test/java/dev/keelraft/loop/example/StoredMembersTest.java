package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.Outcome;
import dev.keelraft.loop.Transport;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tickets.Tickets;

/** Opens directories that keel-loop 0.13.0 has written. {@code .ci/compat/README.md} describes them. */
class StoredMembersTest {
    private static final long CLUSTER = 13;
    private static final List<Long> FOUNDERS = List.of(1L, 2L, 3L);
    private static final List<Long> MEMBERS = List.of(1L, 2L, 4L);
    private static final long FIRST_RETAINED_INDEX = 25;
    private static final int LAST_TICKET = 60;
    private static final int MAX_TICKS = 200;
    private static final WalOptions OPTIONS =
            WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES).onItsOwnThread();

    private final Path directory;
    private final Queue<Runnable> jobs = new ArrayDeque<>();
    private final Map<Long, AsyncLoop> loops = new TreeMap<>();

    StoredMembersTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        Archives.unpack("0.13.0", directory);
    }

    @AfterEach
    void stop() {
        loops.values().forEach(AsyncLoop::stop);
        runJobs();
    }

    @Test
    void each_member_has_all_tickets_and_continues() throws IOException {
        startStored(MEMBERS);

        for (long id : MEMBERS) {
            for (int number = 1; number <= LAST_TICKET; number++) {
                assertThat(read(id, "n" + number)).isEqualTo("" + number);
            }
        }
        assertThat(atLeader(loop -> loop.propose("take ann".getBytes(UTF_8))).result())
                .asString(UTF_8)
                .isEqualTo("61");
    }

    @Test
    void the_learner_stays_a_learner_and_the_removed_member_stays_removed() throws IOException {
        startStored(List.of(1L, 2L, 3L, 4L));

        CompletableFuture<Boolean> isRemoved = member(3).stopped();
        tickUntilDone(isRemoved);
        assertThat(isRemoved).isCompletedWithValue(true);
        loops.remove(3L);

        assertThat(addLearner(3).kind()).isEqualTo(Outcome.Kind.INVALID);
        ConfState members = addLearner(5).result();
        assertThat(members.voters()).containsExactly(1L, 2L);
        assertThat(members.learners()).containsExactly(4L, 5L);
    }

    /** Only the files {@code DIRECTORIES} say that this id has had another directory. */
    @ParameterizedTest
    @ValueSource(longs = {2, 4})
    void a_wiped_member_is_refused(long wiped) throws IOException {
        startStored(MEMBERS.stream().filter(id -> id != wiped).toList());
        startEmpty(wiped);

        CompletableFuture<Boolean> stopped = member(wiped).stopped();
        tickUntilDone(stopped);

        assertThat(stopped).isCompletedExceptionally();
    }

    /** Only the files {@code RETAINED} name the snapshot before the retained entries. */
    @Test
    void a_new_member_gets_the_retained_entries() throws IOException {
        startStored(MEMBERS);
        assertThat(addLearner(5).kind()).isEqualTo(Outcome.Kind.OK);

        WalReader reader = startEmpty(5).reader();
        assertThat(read(5, "n1")).isEqualTo("1");

        // The leader has released the first entries, so the new member has begun with a snapshot.
        assertThat(reader.firstIndex()).isBetween(2L, FIRST_RETAINED_INDEX);
        List<String> commands = new ArrayList<>();
        for (long next = FIRST_RETAINED_INDEX; !commands.contains("take n" + LAST_TICKET); ) {
            tickUntilDone(member(5).whenCommitted(next));
            next = Feed.deliver(reader, next, entry -> commands.add(new String(entry.data(), UTF_8)));
        }
        // The bootstrap and the first leader have written four entries before the first ticket.
        assertThat(commands)
                .isEqualTo(IntStream.rangeClosed((int) FIRST_RETAINED_INDEX - 4, LAST_TICKET)
                        .mapToObj(number -> "take n" + number)
                        .toList());
    }

    private void startStored(List<Long> ids) throws IOException {
        for (long id : ids) {
            start(id, Wal.open(directory.resolve("data-" + id), new WalIdentity(CLUSTER, id), OPTIONS));
        }
    }

    private Wal startEmpty(long id) throws IOException {
        Wal wal = Wal.create(directory.resolve("empty-" + id), new WalIdentity(CLUSTER, id), OPTIONS);
        start(id, wal);
        return wal;
    }

    private void start(long id, Wal wal) throws IOException {
        RaftConfig config =
                RaftConfig.builder(id, new Dice(id)).asyncStorageWrites(true).build();
        Transport transport =
                (to, packet) -> Optional.ofNullable(loops.get(to)).ifPresent(loop -> loop.receive(packet));
        Compaction retention = new Compaction() {
            @Override
            public long retainFrom(long snapshotIndex) {
                return FIRST_RETAINED_INDEX;
            }
        };
        AsyncLoop loop = AsyncLoop.builder(config, FOUNDERS, new Tickets(), transport)
                .compaction(retention)
                .start(wal, jobs::add, jobs::add);
        loops.put(id, loop);
    }

    private AsyncLoop member(long id) {
        return requireNonNull(loops.get(id));
    }

    private String read(long id, String name) {
        Outcome<byte[]> outcome = repeat(List.of(id), loop -> loop.read(name.getBytes(UTF_8), ReadPolicy.LINEARIZABLE));
        return new String(outcome.result(), UTF_8);
    }

    private Outcome<ConfState> addLearner(long id) {
        return atLeader(loop -> loop.changeMembers(ConfChange.of(new Change(ChangeType.ADD_LEARNER, id))));
    }

    private <T> Outcome<T> atLeader(Function<AsyncLoop, CompletableFuture<Outcome<T>>> request) {
        return repeat(MEMBERS, request);
    }

    /** Makes a request at one of these members after the other, until it is done or invalid. */
    private <T> Outcome<T> repeat(List<Long> ids, Function<AsyncLoop, CompletableFuture<Outcome<T>>> request) {
        for (int attempt = 0; attempt < MAX_TICKS; attempt++) {
            CompletableFuture<Outcome<T>> future = request.apply(member(ids.get(attempt % ids.size())));
            tickUntilDone(future);
            Outcome<T> outcome = future.join();
            if (outcome.kind() == Outcome.Kind.OK || outcome.kind() == Outcome.Kind.INVALID) {
                return outcome;
            }
            tick();
        }
        throw new AssertionError("the members " + ids + " do not serve");
    }

    private void tickUntilDone(CompletableFuture<?> future) {
        runJobs();
        for (int ticks = 0; ticks < MAX_TICKS && !future.isDone(); ticks++) {
            tick();
        }
        assertThat(future).isDone();
    }

    private void tick() {
        loops.values().forEach(AsyncLoop::tick);
        runJobs();
    }

    private void runJobs() {
        while (!jobs.isEmpty()) {
            jobs.remove().run();
        }
    }
}
