package dev.keelraft.wal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Applied;
import dev.keelraft.ConfChangeResult;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the complete small host on the page {@code kernel/docs/host.md}, and a group of three such hosts on real files.
 * A crash ends only the process: the next run gets the files as the operating system has them at that moment, and the
 * log is not closed before.
 */
class HostLoopTest {
    private static final long SEED = 17;
    private static final List<Long> VOTERS = List.of(1L, 2L, 3L);

    @TempDir
    private Path directory;

    private final Map<Long, Member> members = new TreeMap<>();
    private final ArrayDeque<Message> network = new ArrayDeque<>();

    /** The reads that the executor of all members still has to do. */
    private final ArrayDeque<Runnable> disk = new ArrayDeque<>();

    private int lives;

    // tag::host-loop
    /** One member. It belongs to one thread; after each tick, step and proposal that calls {@code handleReadys}. */
    static final class Host {
        final RawNode node;
        private final Wal wal;
        private final StateMachine machine;
        private final Consumer<Message> network;

        /** Starts it. The founders are the first members of the group, the same on each; none for a member that joins later. */
        Host(RaftConfig config, List<Long> founders, Wal wal, StateMachine machine, Consumer<Message> network) {
            this.wal = wal;
            this.machine = machine;
            this.network = network;
            machine.install(wal.recovered().snapshot());
            if (!wal.storage().isNew()) {
                node = RawNode.restart(config, wal.storage(), machine.applied());
            } else if (founders.isEmpty()) {
                node = RawNode.join(config, wal.storage());
            } else {
                node = RawNode.bootstrap(config, wal.storage(), founders);
            }
        }

        void handleReadys() {
            while (node.hasReady()) {
                Ready ready = node.ready();
                ready.messages().forEach(network);
                wal.append(ready, machine.fileOf(ready.snapshot())); // all of it, or nothing
                if (ready.mustSync()) {
                    wal.sync();
                }
                ready.messagesAfterPersist().forEach(network); // what they promise is on the disk
                machine.install(ready.snapshot()); // if there is one
                for (Entry entry : ready.committedEntries()) {
                    if (entry.type().isConfChange()) {
                        machine.apply(entry.index(), node.applyConfChange(entry));
                    } else {
                        machine.apply(entry.index(), entry.data()); // empty: the first entry of a leader
                    }
                }
                machine.serve(ready.readStates()); // each once its index is applied
                node.advance(ready);
            }
        }
    }
    // end::host-loop

    // tag::rescue
    /** Lets a member continue without members that are permanently lost. It must not be running. */
    static void rescue(Path data, WalIdentity identity, List<Long> lost) {
        try (Wal wal = Wal.open(data, identity, WalOptions.defaults())) {
            Snapshot snapshot = wal.recovered().snapshot();
            Applied applied = new Applied(snapshot.index(), snapshot.confState());
            wal.forceConfiguration(RawNode.forceConfiguration(identity.memberId(), wal.storage(), applied, lost));
        }
    }
    // end::rescue

    /** A list of texts; each applied entry adds one at the end. A snapshot is a file with one line for each text. */
    private static final class StateMachine {
        private final Wal wal;
        private SnapshotFile received;
        private final List<String> texts = new ArrayList<>();
        private final List<ReadState> waiting = new ArrayList<>();
        private final Map<String, List<String>> answers = new HashMap<>();
        private Applied applied = Applied.NOTHING;
        private int installed;

        StateMachine(Wal wal) {
            this.wal = wal;
            this.received = wal.recovered().snapshotFile();
        }

        Applied applied() {
            return applied;
        }

        void install(Snapshot snapshot) {
            if (snapshot.isNone()) {
                return;
            }
            try {
                texts.clear();
                texts.addAll(Files.readAllLines(wal.snapshotDirectory().resolve(received.name()), UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            applied = new Applied(snapshot.index(), snapshot.confState());
            installed++;
        }

        void apply(long index, ConfChangeResult change) {
            assertThat(index).isEqualTo(applied.index() + 1);
            applied = new Applied(index, change.confState());
        }

        void apply(long index, byte[] data) {
            assertThat(index).isEqualTo(applied.index() + 1);
            if (data.length > 0) {
                texts.add(new String(data, UTF_8));
            }
            applied = new Applied(index, applied.confState());
        }

        void serve(List<ReadState> confirmed) {
            waiting.addAll(confirmed);
            for (ReadState read : waiting) {
                if (read.index() <= applied.index()) {
                    answers.put(new String(read.context(), UTF_8), List.copyOf(texts));
                }
            }
            waiting.removeIf(read -> read.index() <= applied.index());
        }

        /** Takes the file that has arrived with a leader's snapshot. */
        void receive(SnapshotFile file) {
            received = file;
        }

        SnapshotFile fileOf(Snapshot snapshot) {
            return snapshot.isNone() ? SnapshotFile.NONE : received;
        }
    }

    /** A host with its files, from a start to the next crash. */
    private final class Member {
        private final Path data;
        private final Wal wal;
        private final StateMachine machine;
        private final Host host;
        private final Queue<Runnable> inbox = new ArrayDeque<>();

        Member(long id, Path data, List<Long> founders) {
            this.data = data;
            lives++;
            WalIdentity identity = new WalIdentity(1, id);
            WalOptions options = WalOptions.defaults()
                    .withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES)
                    .withRandom(new Random(SEED + 1000L * lives));
            wal = Wal.exists(data) ? Wal.open(data, identity, options) : Wal.create(data, identity, options);
            machine = new StateMachine(wal);
            RaftConfig config = RaftConfig.builder(id, new Random(SEED + lives)).build();
            host = new Host(config, founders, wal, machine, network::add);
            RawNode node = host.node;
            Executor executor = disk::add;
            // tag::background
            wal.storage().readInBackground(executor, () -> inbox.add(node::entriesFetched));
            // end::background
        }

        /** Does the work that other threads have left for the thread that owns the node. */
        void handleInbox() {
            for (Runnable task = inbox.poll(); task != null; task = inbox.poll()) {
                task.run();
            }
            host.handleReadys();
        }

        boolean leads() {
            return host.node.status().softState().role() == RaftRole.LEADER;
        }

        void saveSnapshot() throws IOException {
            Applied applied = machine.applied();
            long term = wal.storage().term(applied.index());
            Snapshot snapshot = new Snapshot(applied.index(), term, applied.confState(), new byte[0]);
            try (SnapshotInUse file = wal.newSnapshotFile()) {
                Files.write(file.path(), machine.texts, UTF_8);
                wal.saveSnapshot(snapshot, SnapshotFile.of(file.path()));
            }
            wal.release(snapshot.index());
            wal.deleteUnusedSnapshots();
        }
    }

    @AfterEach
    void close() {
        members.values().forEach(member -> member.wal.close());
    }

    @Test
    void three_hosts_agree_through_crashes_a_change_of_members_and_a_snapshot() throws IOException {
        VOTERS.forEach(this::start);
        runUntil(() -> leader().isPresent());
        propose("a", 20);
        runUntil(() -> allHave(20));

        long leader = leader().orElseThrow().host.node.status().id();
        propose("never stored ", 20);
        Path left = crash(leader);
        runUntil(() -> leader().isPresent());
        propose("b", 20);
        runUntil(() -> allHave(40));
        restart(leader, left);
        assertThat(logged(member(leader)))
                .as("the texts that the group had acknowledged")
                .isEqualTo(texts("a", 20));
        runUntil(() -> allHave(40));

        leader().orElseThrow().host.node.proposeConfChange(ConfChange.v1(0, ChangeType.ADD_LEARNER, 3, new byte[0]));
        ConfState changed = ConfState.of(List.of(1L, 2L), List.of(3L));
        runUntil(() -> members.values().stream()
                        .allMatch(member -> member.machine.applied().confState().equals(changed))
                && leader().isPresent());

        left = crash(3);
        propose("c", 20);
        runUntil(() -> allHave(60));
        for (Member member : members.values()) {
            member.saveSnapshot();
        }
        restart(3, left);
        runUntil(() -> allHave(60));
        assertThat(member(3).machine.installed)
                .as("the entries that the member missed are gone")
                .isEqualTo(1);

        left = crash(3);
        restart(3, left);
        assertThat(member(3).machine.installed)
                .as("the member starts from that snapshot")
                .isEqualTo(1);

        List<String> expected = Stream.of("a", "b", "c")
                .flatMap(name -> texts(name, 20).stream())
                .toList();
        assertThat(members.values()).hasSize(3).allSatisfy(member -> {
            assertThat(member.machine.texts).isEqualTo(expected);
            assertThat(member.machine.applied().confState()).isEqualTo(changed);
        });
        assertThat(read("now?")).isEqualTo(expected);
    }

    /** Follows the steps of the page, one by one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void one_member_goes_on_when_two_of_three_are_lost_for_good(boolean withSnapshot) throws IOException {
        VOTERS.forEach(this::start);
        runUntil(() -> leader().isPresent());
        propose("a", 20);
        runUntil(() -> allHave(20));
        if (withSnapshot) {
            member(1).saveSnapshot();
        }

        lose(2);
        lose(3);
        Path data = stop(1);
        rescue(data, new WalIdentity(1, 1), List.of(2L, 3L));
        members.put(1L, new Member(1, data, VOTERS));
        runUntil(() -> leader().isPresent());
        assertThat(member(1).machine.applied().confState()).isEqualTo(ConfState.of(List.of(1L)));
        propose("b", 20);
        runUntil(() -> allHave(40));

        member(1).host.node.proposeConfChange(ConfChange.v1(0, ChangeType.ADD_VOTER, 4, new byte[0]));
        member(1).host.handleReadys();
        members.put(4L, new Member(4, directory.resolve("member-4"), List.of()));
        runUntil(() -> allHave(40));
        assertThat(read("now?"))
                .isEqualTo(Stream.concat(texts("a", 20).stream(), texts("b", 20).stream())
                        .toList());
    }

    private Path stop(long id) {
        Member member = member(id);
        members.remove(id);
        member.wal.close();
        return member.data;
    }

    private void lose(long id) throws IOException {
        Trees.delete(stop(id));
    }

    /* A leader has found the member, but has sent nothing to store except its term. */
    @Test
    void a_member_that_joins_and_is_killed_before_its_first_entry_starts_again() throws IOException {
        Member joins = new Member(4, directory.resolve("member-4"), List.of());
        members.put(4L, joins);
        joins.host.node.step(new Message(MessageType.HEARTBEAT, 1, 4, 3, new Body.Heartbeat(0, new byte[0])));
        joins.host.handleReadys();
        assertThat(joins.wal.storage().lastIndex()).isZero();

        members.put(4L, new Member(4, crash(4), List.of()));
        assertThat(member(4).host.node.status().hardState().term()).isEqualTo(3);
    }

    /** The code on the page is not compiled, so the page must show this code. */
    @ParameterizedTest
    @ValueSource(strings = {"host-loop", "background", "rescue"})
    void the_page_for_hosts_shows_this_code(String tag) throws IOException {
        Path module = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
        String source = Files.readString(module.resolve("src/test/java/dev/keelraft/wal/HostLoopTest.java"), UTF_8);
        String code = source.split("// (tag|end)::" + tag + "\n", -1)[1];
        String shown = "```java\n" + code.stripTrailing().stripIndent() + "\n```\n";
        assertThat(shown.lines()).hasSizeBetween(3, 50);
        assertThat(Files.readString(module.resolveSibling("kernel/docs/host.md"), UTF_8))
                .contains(shown);
    }

    private void start(long id) {
        members.put(id, new Member(id, directory.resolve("member-" + id), VOTERS));
    }

    private Member member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    /** Ends a host without closing its log, and returns the directory for the next start. */
    private Path crash(long id) throws IOException {
        Member member = member(id);
        members.remove(id);
        Path left = directory.resolve("life-" + lives + "-of-" + id);
        try (Stream<Path> files = Files.walk(member.data)) {
            for (Path file : files.toList()) {
                Path copy = left.resolve(member.data.relativize(file));
                if (file.endsWith("LOCK")) {
                    Files.createFile(copy); // Windows does not let a locked file be read.
                } else {
                    Files.copy(file, copy);
                }
            }
        }
        // The close comes after the copy, and only releases the lock and the open files.
        member.wal.close();
        return left;
    }

    private void restart(long id, Path left) {
        Member member = new Member(id, left, VOTERS);
        members.put(id, member);
        assertThat(member.wal.recovered().cleanClose()).isFalse();
        member.host.handleReadys();
    }

    /** Proposes all texts to the leader at once, so that they share its next Ready and its sync. */
    private void propose(String name, int count) {
        Member leader = leader().orElseThrow();
        for (String text : texts(name, count)) {
            assertThat(leader.host.node.propose(text.getBytes(UTF_8)).isAccepted())
                    .isTrue();
        }
    }

    private static List<String> texts(String name, int count) {
        return IntStream.range(0, count).mapToObj(i -> name + i).toList();
    }

    private static List<String> logged(Member member) {
        WalStorage storage = member.wal.storage();
        return storage.entries(storage.firstIndex(), storage.lastIndex() + 1, Long.MAX_VALUE).stream()
                .filter(entry -> entry.type() == EntryType.NORMAL && entry.payloadBytes() > 0)
                .map(entry -> new String(entry.data(), UTF_8))
                .toList();
    }

    private List<String> read(String name) {
        Member leader = leader().orElseThrow();
        assertThat(leader.host.node.readIndex(name.getBytes(UTF_8))).isEqualTo(ReadResult.ACCEPTED);
        runUntil(() -> leader.machine.answers.containsKey(name));
        return leader.machine.answers.getOrDefault(name, List.of());
    }

    private Optional<Member> leader() {
        return members.values().stream().filter(Member::leads).findFirst();
    }

    private boolean allHave(int count) {
        return members.values().stream().allMatch(member -> member.machine.texts.size() == count);
    }

    /** Lets one tick pass after the other; between two ticks every message arrives. */
    private void runUntil(BooleanSupplier condition) {
        for (int tick = 0; !condition.getAsBoolean(); tick++) {
            assertThat(tick).as("ticks, with seed %d", SEED).isLessThan(200);
            members.values().forEach(member -> {
                member.host.node.tick();
                member.handleInbox();
            });
            for (Runnable read = disk.poll(); read != null; read = disk.poll()) {
                read.run();
            }
            while (!network.isEmpty()) {
                deliver(network.remove());
            }
        }
    }

    private void deliver(Message message) {
        Member to = members.get(message.to());
        Member from = members.get(message.from());
        if (to == null || from == null) {
            return;
        }
        if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            deliverSnapshot(message, from, to);
        } else {
            to.host.node.step(message);
            to.host.handleReadys();
        }
    }

    /** The file of a snapshot travels separately, and arrives completely before the kernel gets the message. */
    private static void deliverSnapshot(Message message, Member from, Member to) {
        Snapshot snapshot = ((Body.InstallSnapshot) message.body()).snapshot();
        try (SnapshotInUse sent = from.wal.snapshotToSend(snapshot).orElseThrow();
                SnapshotInUse received = to.wal.newSnapshotFile()) {
            Files.copy(sent.path(), received.path());
            SnapshotFile file = SnapshotFile.of(received.path());
            assertThat(file.crc32c()).isEqualTo(sent.file().crc32c());
            to.machine.receive(file);
            to.host.node.step(message);
            to.host.handleReadys();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        from.host.node.reportSnapshot(message.to(), true);
        from.host.handleReadys();
    }
}
