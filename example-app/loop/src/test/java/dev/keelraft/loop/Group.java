package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Ready;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;

/** Runs several loops on one queue of jobs. Member 1 leads, and time passes only when a test ticks. */
final class Group {
    static final int ENTRIES_PER_SNAPSHOT = 4;
    static final int LISTEN_TICKS = 20;

    final Queue<Runnable> jobs = new ArrayDeque<>();
    final List<String> warnings = new ArrayList<>();
    final List<String> events = new ArrayList<>();
    private final Map<Long, Member> members = new TreeMap<>();
    private Dice dice = new Dice(1);
    List<Long> founders = List.of();

    /** Gets the receiver and the packet. */
    BiPredicate<Long, Packet> isLost = (to, packet) -> false;

    /** Gets each delivery that is not lost. */
    Consumer<Runnable> network = jobs::add;

    Consumer<RaftConfig.Builder> settings = builder -> {};
    BiConsumer<Long, AsyncLoop.Builder> options = (_, _) -> {};
    Compaction compaction = keeping(false);
    LongUnaryOperator retention = new Compaction() {}::retainFrom;
    LongSupplier clock = () -> 0;

    LongFunction<Tally> machines = _ -> new Tally();
    WalOptions walOptions = WalOptions.defaults().onItsOwnThread();
    boolean hasMachineExecutors;

    /** Whether the loops keep the addresses. Member N listens at "at-N", unless it has moved. */
    boolean usesAddresses;

    final Map<Long, String> moved = new HashMap<>();

    /** A snapshot has this many further bytes. */
    int paddingBytes;

    OptionalInt maxPacketBytes = OptionalInt.empty();
    int largestPacketBytes;
    long sentBytes;
    final Set<Long> jobsThatAppend = new HashSet<>();
    private long jobsRun;
    int packetsSent;
    int chunksSent;
    int transfersBegun;

    /** Returns the default rule with few entries, or one that keeps entries only for live followers. */
    static Compaction keeping(boolean little) {
        return new Compaction() {
            @Override
            public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
                return entries >= ENTRIES_PER_SNAPSHOT
                        && (little || Compaction.super.isDue(Long.MAX_VALUE, entryBytes, snapshotBytes));
            }

            @Override
            public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
                return little ? safeIndex : Compaction.super.releaseUpTo(snapshotIndex, safeIndex, defaultIndex);
            }
        };
    }

    final class Member implements Transport, Transport.ByAddress, Observer {
        final WalDisk disk;
        final Wal wal;
        final Tally machine;
        final AsyncLoop loop;

        /** Gets the jobs that block. */
        Queue<Runnable> diskJobs = jobs;

        /** Gets the jobs for the machine's executor. */
        Queue<Runnable> machineJobs = jobs;

        private Optional<Consumer<Runnable>> takesRestore = Optional.empty();
        private Optional<Consumer<Runnable>> takesNextJob = Optional.empty();

        private Member(long id, WalDisk disk, Tally machine) {
            this.disk = disk;
            this.machine = machine;
            machine.paddingBytes = paddingBytes;
            wal = WalDisk.walOf(disk.open());
            RaftConfig.Builder config = RaftConfig.builder(id, new Dice(dice.nextLong()))
                    .asyncStorageWrites(true)
                    .applyBeforeSync(true);
            settings.accept(config);
            Compaction current = new Compaction() {
                @Override
                public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
                    return compaction.isDue(entries, entryBytes, snapshotBytes);
                }

                @Override
                public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
                    return compaction.releaseUpTo(snapshotIndex, safeIndex, defaultIndex);
                }

                @Override
                public long retainFrom(long snapshotIndex) {
                    return retention.applyAsLong(snapshotIndex);
                }
            };
            Map<Long, String> first =
                    founders.stream().collect(Collectors.toMap(founder -> founder, founder -> "at-" + founder));
            AsyncLoop.Builder builder = usesAddresses
                    ? AsyncLoop.builder(config.build(), first, machine.forLoop(), this)
                            .address(id, addressOf(id))
                    : AsyncLoop.builder(config.build(), founders, machine.forLoop(), this);
            options.accept(id, builder);
            try {
                builder.compaction(current).clock(() -> clock.getAsLong()).warnings(warnings::add);
                loop = hasMachineExecutors
                        ? builder.start(wal, jobs::add, this::runOnDisk, job -> machineJobs.add(job))
                        : builder.start(wal, jobs::add, this::runOnDisk);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void send(long member, byte[] packet) {
            Group.this.send(member, packet);
        }

        @Override
        public void send(long member, String address, byte[] packet) {
            if (address.equals(addressOf(member))) {
                send(member, packet);
            }
        }

        @Override
        public void logs(String line) {
            events.add(line);
        }

        @Override
        public int maxPacketBytes() {
            return maxPacketBytes.orElse(Transport.super.maxPacketBytes());
        }

        @Override
        public void appends(Ready ready) {
            jobsThatAppend.add(jobsRun);
        }

        @Override
        public void restores() {
            takesNextJob = takesRestore;
        }

        private void runOnDisk(Runnable job) {
            takesNextJob.orElse(diskJobs::add).accept(job);
            takesNextJob = Optional.empty();
        }

        void hangDisk() {
            diskJobs = new ArrayDeque<>();
        }

        @SuppressWarnings("ReferenceEquality")
        void resumeDisk() {
            if (diskJobs != jobs) {
                jobs.addAll(diskJobs);
            }
            diskJobs = jobs;
            runJobs();
        }

        void hangMachine() {
            machineJobs = new ArrayDeque<>();
        }

        void resumeMachine() {
            jobs.addAll(machineJobs);
            machineJobs = jobs;
            runJobs();
        }

        int keptEntries() {
            return (int) (wal.storage().lastIndex() - wal.storage().firstIndex() + 1);
        }
    }

    /** Gives the members other directories than those of another group. */
    Group withSeed(long seed) {
        dice = new Dice(seed);
        return this;
    }

    String addressOf(long id) {
        return moved.getOrDefault(id, "at-" + id);
    }

    private void send(long to, byte[] bytes) {
        Packet packet = decode(to, bytes);
        largestPacketBytes = Math.max(largestPacketBytes, bytes.length);
        sentBytes += bytes.length;
        packetsSent++;
        if (!packet.items().isEmpty() && packet.items().getFirst() instanceof Packet.Chunk chunk) {
            chunksSent++;
            transfersBegun += chunk.offset() == 0 ? 1 : 0;
        }
        if (members.containsKey(to) && !isLost.test(to, packet)) {
            network.accept(() -> member(to).loop.receive(bytes));
        }
    }

    private static Packet decode(long to, byte[] bytes) {
        try {
            return PacketCodec.decode(bytes, new WalIdentity(1, to));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    static boolean has(Packet packet, MessageType type) {
        return packet.items().stream()
                .anyMatch(item -> item instanceof Packet.Raft(Message message) && message.type() == type);
    }

    static byte[] encode(Packet packet, long cluster, long to) {
        return PacketCodec.encode(packet, PacketCodec.encodedBytes(packet), cluster, to);
    }

    Group start(Long... ids) {
        founders = List.of(ids);
        founders.forEach(this::add);
        int listenTicks = ids.length == 1 ? LISTEN_TICKS : 5;
        tick(listenTicks);
        call(1, RawNode::campaign);
        tick(LISTEN_TICKS + 1 - listenTicks);
        assertThat(call(1, RawNode::leader)).isOne();
        return this;
    }

    /** Starts a member on an empty disk. */
    Member add(long id) {
        return start(id, new WalDisk(id, new Dice(dice.nextLong()), walOptions), machines.apply(id));
    }

    Member start(long id, WalDisk disk, Tally machine) {
        members.put(id, new Member(id, disk, machine));
        return member(id);
    }

    void stop(long id) {
        member(id).loop.stop();
        runJobs();
    }

    void restart(long id) {
        stop(id);
        start(id, member(id).disk, machines.apply(id));
    }

    /** Stops a member, and returns a copy of its disk. */
    WalDisk backUp(long id) {
        stop(id);
        return (WalDisk) member(id).disk.copy();
    }

    Member member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    /** Returns the queue that gets the member's next restore. With one thread, that also holds back all later jobs of its disk. */
    Queue<Runnable> holdRestore(long id, boolean hasOneDiskThread) {
        Queue<Runnable> held = new ArrayDeque<>();
        Member member = member(id);
        member.takesRestore = Optional.of(job -> {
            held.add(job);
            member.takesRestore = Optional.empty();
            if (hasOneDiskThread) {
                member.hangDisk();
            }
        });
        return held;
    }

    void isolate(long id) {
        isLost = (to, packet) -> to == id || packet.from() == id;
    }

    /** Lets one member's messages reach another one as the last release would send them. */
    void showFirstForm(long from, long to) {
        isLost = (receiver, packet) -> {
            if (receiver != to || packet.from() != from) {
                return false;
            }
            List<Packet.Item> items = packet.items().stream()
                    .filter(Packet.Raft.class::isInstance)
                    .toList();
            member(to)
                    .loop
                    .receive(encode(
                            new Packet(Packet.Form.FIRST, from, true, packet.directories(), 0, List.of(), items),
                            1,
                            to));
            return true;
        };
    }

    void heal() {
        isLost = (to, packet) -> false;
    }

    <T> T call(long id, Function<RawNode, T> call) {
        return settled(member(id).loop.call(call));
    }

    CompletableFuture<Outcome<byte[]>> propose(long id, int bytes) {
        CompletableFuture<Outcome<byte[]>> outcome = member(id).loop.propose(new byte[bytes]);
        runJobs();
        return outcome;
    }

    /** Writes at member 1, with a tick after each command. */
    void write(int count, int bytes) {
        for (int i = 0; i < count; i++) {
            assertThat(settled(propose(1, bytes)).kind()).isEqualTo(Outcome.Kind.OK);
            tick(1);
        }
    }

    String read(long id) {
        return new String(
                settled(member(id).loop.read(new byte[1], ReadPolicy.LINEARIZABLE))
                        .result(),
                UTF_8);
    }

    Outcome<ConfState> change(long id, ChangeType type, long other) {
        return change(id, new ConfChange.Change(type, other));
    }

    /** Ticks only if the change waits. */
    Outcome<ConfState> change(long id, ConfChange.Change... changes) {
        CompletableFuture<Outcome<ConfState>> outcome = member(id).loop.changeMembers(ConfChange.of(changes));
        runJobs();
        for (int tick = 0; tick < 10 && !outcome.isDone(); tick++) {
            tick(1);
        }
        return settled(outcome);
    }

    <T> T settled(CompletableFuture<T> future) {
        runJobs();
        assertThat(future).isDone();
        return future.join();
    }

    /** Ticks until a future is done. */
    <T> T awaited(CompletableFuture<T> future) {
        runJobs();
        for (int tick = 0; tick < 300 && !future.isDone(); tick++) {
            tick(1);
        }
        return settled(future);
    }

    void tick(int count) {
        for (int i = 0; i < count; i++) {
            members.values().forEach(member -> member.loop.tick());
            runJobs();
        }
    }

    void runJobs() {
        while (!jobs.isEmpty()) {
            jobsRun++;
            jobs.remove().run();
        }
    }
}
