package dev.keelraft.loop.simulation;

import static dev.keelraft.loop.simulation.World.MILLI;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.Database;
import dev.keelraft.loop.Leadership;
import dev.keelraft.loop.Machine;
import dev.keelraft.loop.Transport;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.loop.simulation.World.MachineKind;
import dev.keelraft.model.Entry;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.Collectors;

/** One process of a member, with the threads of the tutorial. Its state counts the commands, and each of its calls takes time. */
final class Server implements Machine, Transport, Transport.ByAddress, Compaction, Observer {
    static final int ENTRIES_PER_SNAPSHOT = 150;

    /** One job may have so many calls of the machine. */
    private static final int MAX_CALLS_PER_JOB = 200;

    final long id;
    final WalDisk disk;
    final Wal wal;
    final AsyncLoop loop;

    /** False if its directory is wrong. */
    final boolean isTrue;

    /** All of this process, in their order. */
    final List<Leadership> leaderships = new ArrayList<>();

    int count;
    int restores;
    int mostCallsWithoutCapture;
    Optional<Throwable> failure = Optional.empty();

    private record DiskJob(Runnable job, long micros) {}

    private final World world;
    private final Queue<DiskJob> diskJobs = new ArrayDeque<>();
    private final Map<Long, Long> termsByIndex = new HashMap<>();
    private final Store store;
    private Optional<RawNode> node = Optional.empty();
    private boolean isKilled;
    private boolean isAboutToRestore;
    private boolean isRestoring;
    private boolean hasMachineJob;
    private long machineBusyUntil;
    private int machineCalls;
    private long busyUntil;
    private int calls;
    private int callsSinceCapture;
    private int busyDiskThreads;

    Server(World world, long id, WalDisk disk, List<Long> founders, boolean isTrue) throws IOException {
        this.world = world;
        this.id = id;
        this.disk = disk;
        this.isTrue = isTrue;
        wal = WalDisk.walOf(disk.open());
        RaftConfig config = RaftConfig.builder(id, new Dice(world.dice.nextLong()))
                .asyncStorageWrites(true)
                .applyBeforeSync(true)
                .build();
        Map<Long, String> first =
                founders.stream().collect(Collectors.toMap(founder -> founder, founder -> "at-" + founder));
        store = world.stores.computeIfAbsent(id, _ -> new Store());
        Machine machine = world.machines == MachineKind.DATABASE ? Machine.of(new Stored()) : this;
        AsyncLoop.Builder builder = world.usesAddresses
                ? AsyncLoop.builder(config, first, machine, this).address(id, world.addressOf(id))
                : AsyncLoop.builder(config, founders, machine, this);
        (world.forwards ? builder.forwarding() : builder)
                .onLeadership(this::lead)
                .compaction(this)
                .warnings(world.warnings::add);
        world.backup.ifPresent(bytes -> builder.fromBackup(new ByteArrayInputStream(bytes)));
        loop = isOnLoop()
                ? builder.start(wal, this::runOnLoop, this::runOnDisk)
                : builder.start(wal, this::runOnLoop, this::runOnDisk, this::runOnMachine);
        world.check(count != Store.TORN, this + " keeps a part of a restore");
        var _ = loop.stopped().whenComplete((_, thrown) -> {
            failure = Optional.ofNullable(thrown);
            world.check(thrown == null || !isTrue, "the true member " + id + " fails: " + thrown);
            world.running.remove(id, this);
        });
        world.running.put(id, this);
        world.in(world.dice.nextInt(100) * MILLI, this::tick);
    }

    private void tick() {
        if (!isKilled && !loop.stopped().isDone()) {
            runOnLoop(loop::tick);
            world.in(100 * MILLI, this::tick);
        }
    }

    /** Ends the process in one of three ways. */
    void end() {
        if (world.dice.chance(333)) {
            loop.stop();
            world.await(this + " stops", 20 * World.SECOND, loop.stopped()::isDone);
            return;
        }
        isKilled = true;
        world.running.remove(id, this);
        if (world.dice.nextBoolean()) {
            disk.kill();
        } else {
            disk.losePower(new Dice(world.dice.nextLong()));
            store.loseEnd(world.dice);
        }
    }

    Status status() {
        return node.orElseThrow().status();
    }

    boolean leads() {
        return node.orElseThrow().leader() == id;
    }

    private void lead(Leadership leadership) {
        checkEndedBefore(leadership.term());
        leaderships.add(leadership);
        if (isTrue) {
            world.history.leads(this, leadership.term());
        }
    }

    private void checkEndedBefore(long term) {
        world.check(
                leaderships.isEmpty()
                        || leaderships.getLast().term() >= term
                        || leaderships.getLast().ended().isDone(),
                this + " has not ended its leadership before term " + term);
    }

    // The threads

    private void runOnLoop(Runnable job) {
        world.in(Math.max(0, busyUntil - world.now()), () -> {
            if (world.now() < busyUntil) {
                runOnLoop(job);
            } else if (!isKilled) {
                job.run();
                world.check(
                        calls <= MAX_CALLS_PER_JOB, "one job of " + this + " calls the machine " + calls + " times");
                busyUntil = world.now() + 10 + calls * world.callMicros;
                calls = 0;
            }
        });
    }

    private void runOnDisk(Runnable job) {
        long micros = 100 + world.dice.nextInt(1000) + (isOnLoop() ? takeRestoreMicros() : 0);
        diskJobs.add(new DiskJob(job, micros));
        beginDiskJob();
    }

    private long takeRestoreMicros() {
        long micros = isAboutToRestore ? world.restoreMicros : 0;
        isAboutToRestore = false;
        return micros;
    }

    private boolean isOnLoop() {
        return world.machines == MachineKind.ON_LOOP;
    }

    /** The calls of a job delay the next one. A few jobs stall for three seconds. */
    private void runOnMachine(Runnable job) {
        world.check(!hasMachineJob, this + " gives its machine two jobs");
        hasMachineJob = true;
        long micros = world.dice.nextInt(3000) == 0 ? 3 * World.SECOND : world.dice.nextInt(2000);
        world.in(Math.max(0, machineBusyUntil - world.now()) + micros + takeRestoreMicros(), () -> {
            if (!isKilled) {
                hasMachineJob = false;
                job.run();
                machineBusyUntil = world.now() + machineCalls * world.callMicros;
                machineCalls = 0;
            }
        });
    }

    private void beginDiskJob() {
        if (busyDiskThreads < world.diskThreads && !diskJobs.isEmpty()) {
            DiskJob next = diskJobs.remove();
            busyDiskThreads++;
            world.in(next.micros(), () -> {
                if (!isKilled) {
                    next.job().run();
                    busyDiskThreads--;
                    beginDiskJob();
                }
            });
        }
    }

    // The transport, and what the loop reports

    @Override
    public void send(long member, byte[] packet) {
        send(member, world.addressOf(member), packet);
    }

    @Override
    public void send(long member, String address, byte[] packet) {
        world.send(id, member, address, packet, calls * world.callMicros);
    }

    @Override
    public void logs(String line) {}

    @Override
    public void applied(Entry entry) {
        termsByIndex.put(entry.index(), entry.term());
        checkEndedBefore(entry.term());
    }

    @Override
    public int maxPacketBytes() {
        return world.maxPacketBytes;
    }

    @Override
    public void started(RawNode running) {
        node = Optional.of(running);
    }

    @Override
    public void restores() {
        isAboutToRestore = true;
        isRestoring = isOnLoop();
    }

    // The machine

    @Override
    public byte[] apply(long index, byte[] command) {
        if (isTrue) {
            world.history.applies(
                    this, index, Objects.requireNonNull(termsByIndex.remove(index)), ByteBuffer.wrap(command));
        }
        count++;
        mostCallsWithoutCapture = Math.max(mostCallsWithoutCapture, ++callsSinceCapture);
        return query(command);
    }

    @Override
    public byte[] query(byte[] question) {
        world.check(!isRestoring, this + " calls a machine that it restores");
        calls += isOnLoop() ? 1 : 0;
        machineCalls++;
        return ByteBuffer.allocate(Long.BYTES).putLong(count).array();
    }

    @Override
    public Capture capture() {
        world.check(!isRestoring, this + " captures a machine that it restores");
        callsSinceCapture = 0;
        int captured = count;
        int paddingBytes = world.paddingBytes;
        return out -> {
            new DataOutputStream(out).writeInt(captured);
            out.write(new byte[paddingBytes]);
        };
    }

    @Override
    public void clear() {
        count = 0;
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
        count = new DataInputStream(snapshot).readInt();
        restores++;
        callsSinceCapture = 0;
        isRestoring = false;
    }

    /** Only a batch changes the position. */
    private final class Stored implements Database {
        Stored() {
            count = store.last().count();
        }

        @Override
        public List<byte[]> apply(List<Command> commands, byte[] position) {
            List<byte[]> results = commands.stream()
                    .map(command -> Server.this.apply(command.index(), command.bytes()))
                    .toList();
            store.write(count, position);
            return results;
        }

        @Override
        public byte[] position() {
            return store.last().position();
        }

        @Override
        public byte[] query(byte[] question) {
            return Server.this.query(question);
        }

        @Override
        public Database.Capture capture() {
            return Server.this.capture()::writeTo;
        }

        @Override
        public void clear() {
            Server.this.clear();
            store.write(count, position());
        }

        @Override
        public void restore(InputStream snapshot) throws IOException {
            store.write(Store.TORN, position());
            Server.this.restore(snapshot);
            store.write(count, position());
        }
    }

    @Override
    public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
        return entries >= ENTRIES_PER_SNAPSHOT;
    }

    /** The default margin exceeds all entries of a run. */
    @Override
    public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
        return world.releases ? safeIndex : defaultIndex;
    }

    @Override
    public String toString() {
        return "member " + id;
    }
}
