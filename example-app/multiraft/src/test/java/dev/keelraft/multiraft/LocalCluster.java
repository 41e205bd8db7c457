package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Processes in this JVM, which talk over TCP or over a network of the test. The state of each group is a counter. */
public final class LocalCluster implements AutoCloseable {
    static final byte[] INCREMENT = {1};

    final Map<Integer, String> founders = new TreeMap<>();
    final Map<Integer, MultiRaft> running = new ConcurrentHashMap<>();
    final Map<Integer, Network.Receiver> receivers = new ConcurrentHashMap<>();
    volatile Consumer<byte[]> beforeCall = bytes -> {};
    volatile int resultBytes = Long.BYTES;
    volatile Runnable beforeSnapshot = () -> {};
    private final AtomicInteger snapshots = new AtomicInteger();
    private final Path directory;
    private final boolean usesTcp;

    public LocalCluster(Path directory, int founderCount, boolean usesTcp) throws IOException {
        this.directory = directory;
        this.usesTcp = usesTcp;
        for (int id = 1; id <= founderCount; id++) {
            founders.put(id, usesTcp ? Ports.reserveAddress() : "founder");
        }
    }

    public MultiRaft.Builder builder(int id) throws IOException {
        MultiRaft.Builder builder = MultiRaft.builder(id, directory.resolve("process " + id), founders)
                .electionTimeout(Duration.ofMillis(400));
        if (usesTcp) {
            return founders.containsKey(id) ? builder : builder.address(Ports.reserveAddress());
        }
        return builder.network(new Direct(id));
    }

    /** Returns the builder of the only founder, with a long election timeout. It has run before, so it does not listen for that long. */
    MultiRaft.Builder patientBuilder(int seconds) throws IOException {
        try (MultiRaft first = builder(1).open(group -> new Counter())) {
            insist(() -> first.listGroups().thenApply(GroupList::outcome));
        }
        return builder(1).electionTimeout(Duration.ofSeconds(seconds));
    }

    MultiRaft start(int id) throws IOException {
        return start(id, builder(id));
    }

    public MultiRaft start(int id, MultiRaft.Builder builder) throws IOException {
        running.put(id, builder.open(group -> new Counter()));
        return process(id);
    }

    MultiRaft start(int id, MultiRaft.Builder builder, Database database) throws IOException {
        running.put(id, builder.open(database));
        return process(id);
    }

    Status status(int id) {
        return process(id).status().join();
    }

    /** Waits until each running process hears all others. */
    public void acquaint() {
        Await.that(
                "all have met",
                () -> running.keySet().stream()
                        .allMatch(id -> status(id).stores().keySet().equals(running.keySet())));
    }

    MultiRaft process(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    /** Creates a group on the founders, and waits until it serves. */
    public void create(long group) {
        founders.keySet().forEach(id -> insist(() -> process(id).create(group)));
        anywhere(raft -> raft.read(group, INCREMENT));
    }

    /** Creates a group whose new members need a copy. Its processes must take a snapshot after each command. */
    public void compact(long group) {
        create(group);
        // A round of snapshots takes a tick, and the next one begins after its end.
        int before = snapshots.get();
        Await.that("the group has taken snapshots", () -> increment(group) > 0 && snapshots.get() > before + 2);
    }

    public static Outcome insist(Supplier<CompletableFuture<Outcome>> request) {
        return Await.value(
                "a request succeeds",
                () -> Optional.of(request.get().join()).filter(outcome -> outcome.kind() == Outcome.Kind.OK));
    }

    /** Repeats a request while its outcome can be the effect of a busy machine. */
    static Outcome awaitFinal(Supplier<CompletableFuture<Outcome>> request) {
        return Await.value(
                "a final outcome",
                () -> Optional.of(request.get().join())
                        .filter(outcome ->
                                outcome.kind() != Outcome.Kind.UNAVAILABLE && outcome.kind() != Outcome.Kind.UNKNOWN));
    }

    /** Asserts that a process comes to list these groups, refuses the removed ids, and creates a new group. */
    static void assertCatalog(MultiRaft raft, int process, List<Long> groups, long... removed) {
        GroupList list = Await.value(
                "the catalog serves",
                () -> Optional.of(raft.listGroups().join())
                        .filter(each -> each.outcome().kind() == Outcome.Kind.OK));
        assertThat(list.ids()).isEqualTo(groups);
        for (long id : removed) {
            assertThat(awaitFinal(() -> raft.createOn(id, List.of(process))))
                    .is(ofKind(Outcome.Kind.INVALID, "was removed"));
        }
        insist(() -> raft.createOn(1000, List.of(process)));
    }

    Outcome anywhere(Function<MultiRaft, CompletableFuture<Outcome>> request) {
        return Await.value(
                "a request succeeds at any process",
                () -> running.values().stream()
                        .map(raft -> request.apply(raft).join())
                        .filter(outcome -> outcome.kind() == Outcome.Kind.OK)
                        .findFirst());
    }

    public long increment(long group) {
        return ByteBuffer.wrap(anywhere(raft -> raft.write(group, INCREMENT)).result())
                .getLong();
    }

    public long read(int id, long group) {
        return ByteBuffer.wrap(insist(() -> process(id).read(group, INCREMENT)).result())
                .getLong();
    }

    void stopAll() {
        close();
        running.clear();
    }

    @Override
    public void close() {
        running.values().forEach(MultiRaft::close);
    }

    private final class Direct implements Network {
        private final int id;

        Direct(int id) {
            this.id = id;
        }

        @Override
        public void start(Receiver receiver) {
            receivers.put(id, receiver);
        }

        @Override
        public void send(int process, byte[] packet) {
            receiverOf(process).receive(packet);
        }

        @Override
        public byte[] call(int process, InputStream request) throws IOException {
            return receiverOf(process).answer(request);
        }

        private Receiver receiverOf(int process) {
            return Objects.requireNonNull(receivers.get(process), "no route");
        }
    }

    final class Counter implements StateMachine {
        private long count;

        @Override
        public byte[] apply(long index, byte[] command) {
            count += command[0];
            return query(command);
        }

        @Override
        public byte[] query(byte[] query) {
            beforeCall.accept(query);
            return ByteBuffer.allocate(resultBytes).putLong(count).array();
        }

        @Override
        public Capture capture() {
            long captured = count;
            return out -> {
                beforeSnapshot.run();
                snapshots.incrementAndGet();
                new DataOutputStream(out).writeLong(captured);
            };
        }

        @Override
        public Staged stage(InputStream snapshot) throws IOException {
            long staged = new DataInputStream(snapshot).readLong();
            return () -> count = staged;
        }
    }
}
