package dev.keelraft.loop;

import static java.util.Objects.requireNonNull;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one member of a group. It has no thread, socket or clock: you pass two executors and a {@link Transport}, call {@link
 * #tick} every 100 ms, and pass each packet that arrives to {@link #receive}.
 *
 * <p>Any thread may call each method, and none blocks. The futures complete on the loop's thread, so their callbacks must not
 * block: there, a wait for another future of this loop throws. A request can wait for as long as a majority or a disk does not answer: give its future a timeout.
 */
public final class AsyncLoop {
    private final Driver driver;
    private final CompletableFuture<Boolean> stopped;

    private AsyncLoop(Driver driver) {
        this.driver = driver;
        stopped = new LoopFuture.Shared<>(driver.jobs, driver.jobs.stopped.thenApply(_ -> driver.isRemoved()));
    }

    /**
     * Begins to describe a member whose loop keeps the addresses.
     *
     * @param config with {@code asyncStorageWrites}. Turn {@code applyBeforeSync} on too
     * @param founders the first members, with their addresses. Their ids never change, and members with different ones refuse
     *     each other. A new group waits for all of them. Any other member gives the same or none, gives its own {@link
     *     Builder#address}, and joins by {@link #addVoter}
     */
    public static Builder builder(
            RaftConfig config, Map<Long, String> founders, Machine machine, Transport.ByAddress transport) {
        requireNonNull(transport, "transport");
        Builder builder = new Builder(
                config, List.copyOf(founders.keySet()), machine, transport, transport::maxPacketBytes, transport, true);
        founders.forEach(builder::address);
        return builder;
    }

    /** Does the same for a transport that finds each member by its id. */
    public static Builder builder(RaftConfig config, List<Long> founders, Machine machine, Transport transport) {
        requireNonNull(transport, "transport");
        Transport.ByAddress byId = (member, _, packet) -> transport.send(member, packet);
        return new Builder(config, founders, machine, byId, transport::maxPacketBytes, transport, false);
    }

    /** Counts one tick. With leases, the {@linkplain Builder#clock clock} decides how many ticks the node gets. */
    public void tick() {
        driver.jobs.runDropped();
        driver.vitals.openTicks.incrementAndGet();
        driver.jobs.onLoop(driver::tick);
    }

    /**
     * Takes a packet of another member, and keeps no reference to the array. The loop refuses a packet that is damaged, is of
     * another group, or is from a member with a wrong directory, and {@linkplain Builder#warnings says why}.
     */
    public void receive(byte[] packet) {
        driver.receive(requireNonNull(packet, "packet"));
    }

    /**
     * Replicates a copy of a command of 1 to {@code RaftConfig.maxEntryBytes} bytes. Without {@link Builder#forwarding}, only the
     * leader takes it. One call applies the command at most once.
     */
    public CompletableFuture<Outcome<byte[]>> propose(byte[] command) {
        return driver.propose(requireNonNull(command, "command").clone());
    }

    /** Asks the machine a question. Each member takes it, and the answer reflects each write that was acknowledged before. */
    public CompletableFuture<Outcome<byte[]>> read(byte[] question, ReadPolicy policy) {
        return driver.read(requireNonNull(question, "question").clone(), requireNonNull(policy, "policy"));
    }

    /**
     * Asks this member's machine a question, without any other member. The answer may be stale, but is of a whole state that has
     * the entry {@code minIndex}. Pass 0 for any state, the {@link Outcome#index} of your last request to see no older one, or one
     * more to wait for a change. Cancel the future, or let it time out, if you no longer wait.
     */
    public CompletableFuture<Outcome<byte[]>> query(byte[] question, long minIndex) {
        return driver.query(requireNonNull(question, "question").clone(), minIndex);
    }

    /**
     * Adds a member as a learner, waits until it has caught up, and then lets it vote in place of another one. Start it on an
     * empty directory, before or during this call. Without {@link Builder#forwarding}, only the leader takes it.
     *
     * <p>Repeat the call after any failure, at any present member: it continues where the group is. So it changes nothing for a voter, not even
     * its address, and adds a further voter if the replaced member has already left. If the new member does not answer for
     * ten election timeouts, the outcome is {@code UNKNOWN}, and it stays a learner. A repetition may then correct its address.
     *
     * @param id one that the group has never had
     * @param address of 1 to 255 bytes. It is also the context of the changes, for {@link Machine#applyChange}
     * @param replaced the member that leaves the group, or 0
     * @return the members afterwards
     */
    public CompletableFuture<Outcome<ConfState>> addVoter(long id, String address, long replaced) {
        return driver.addVoter(new Addition(id, replaced, requireNonNull(address, "address")));
    }

    /**
     * Makes any other change of the members. Only the leader takes it. If the loop keeps the addresses, the context is the
     * address of the member that the change adds. Add a new member as a learner, with an id that the group has never had:
     * it can become a voter when it has answered. To make a voter a learner, give {@code REMOVE} and then {@code ADD_LEARNER}
     * in one change.
     *
     * <p>The outcome is {@code UNAVAILABLE} unless, within an election timeout, a majority of the next voters answers and has
     * caught up.
     *
     * @return the members after the change, which are a joint configuration if the change has entered one
     */
    public CompletableFuture<Outcome<ConfState>> changeMembers(ConfChange change) {
        byte[] context = requireNonNull(change, "change").context().clone();
        return driver.changeMembers(
                new ConfChange(change.form(), change.id(), change.transition(), change.changes(), context));
    }

    /**
     * Writes a backup, with each write that was acknowledged before this call: see {@link Builder#fromBackup}. Each member takes
     * the call, one at a time. A thread for the disk writes a capture to the stream, and flushes it. Close and sync it afterwards.
     * A stream that blocks holds that thread, and delays {@link #stopped}: close the stream to end the backup.
     *
     * @return the size of the state in bytes. After any outcome but {@code OK}, discard what the stream has got
     */
    public CompletableFuture<Outcome<Long>> backup(OutputStream out) {
        return driver.backup(requireNonNull(out, "out"));
    }

    /**
     * Returns a future that completes when a {@linkplain Wal#reader() reader} of this member's log shows an index, or has passed
     * it. Its result is the last such index. It fails after the stop, and if 100,000 others wait. Cancel it,
     * or let it time out, if you no longer wait.
     */
    public CompletableFuture<Long> whenCommitted(long index) {
        return driver.consumers.whenCommitted(index);
    }

    /**
     * Returns this member's health as of its last tick, at once. It also names a disk that hangs, a blocked loop, and the stop.
     */
    public Health health() {
        return driver.vitals.health();
    }

    /**
     * Calls the node on the loop's thread, for instance to report an unreachable peer. Ticks, messages and
     * Readys are the loop's alone. The future has the result or the exception of the call, and fails after the stop.
     */
    public <T> CompletableFuture<T> call(Function<RawNode, T> call) {
        return driver.call(requireNonNull(call, "call"));
    }

    /**
     * Transfers the leadership to the live voter with the longest log. Call this before a planned {@link #stop}, and continue
     * to tick. The result comes within three election timeouts, and says whether this member no longer leads.
     */
    public CompletableFuture<Boolean> handOver() {
        return driver.handOver();
    }

    /**
     * Stops the member, and ends the open requests. A machine on the loop's thread still gets the commands that wait only for it.
     * Keep the executors running until {@link #stopped} completes.
     */
    public void stop() {
        driver.jobs.stop();
    }

    /**
     * Returns a future that completes when the log is closed, and the machine has ended its last call: after {@link #stop}, after the member's removal, or exceptionally
     * after a failure. Its result says whether the group has removed this member, which then need not start again.
     *
     * <p>All callers share the future, so a probe may call this often. It ignores {@code cancel} and {@code complete}, and
     * {@code orTimeout} returns a copy.
     */
    public CompletableFuture<Boolean> stopped() {
        return stopped;
    }

    /** The settings of a member. */
    public static final class Builder {
        final RaftConfig config;
        final List<Long> founders;
        final Machine machine;
        final Transport.ByAddress transport;
        final IntSupplier maxPacketBytes;
        final Observer observer;
        final boolean usesAddresses;
        final Map<Long, String> addresses = new TreeMap<>();
        boolean forwards;

        @Nullable
        InputStream backup;

        Consumer<Leadership> onLeadership = _ -> {};
        Compaction compaction = new Compaction() {};
        Optional<LongSupplier> clock = Optional.empty();
        Consumer<String> warnings =
                line -> System.getLogger("dev.keelraft.loop").log(System.Logger.Level.WARNING, line);

        private Builder(
                RaftConfig config,
                List<Long> founders,
                Machine machine,
                Transport.ByAddress transport,
                IntSupplier maxPacketBytes,
                Object given,
                boolean usesAddresses) {
            this.config = requireNonNull(config, "config");
            this.founders =
                    requireNonNull(founders, "founders").stream().sorted().toList();
            this.machine = requireNonNull(machine, "machine");
            this.transport = transport;
            this.maxPacketBytes = maxPacketBytes;
            this.usesAddresses = usesAddresses;
            observer = given instanceof Observer simulator ? simulator : new Observer() {};
        }

        /**
         * Gives the address of a member. A member that is no founder needs its own. One that has moved gives its new one, and the
         * others learn it. Give those of others only if all have moved at once, or if they have joined without the loop's addresses.
         *
         * @param address of 1 to 255 bytes
         */
        public Builder address(long member, String address) {
            require(usesAddresses, "addresses need a Transport.ByAddress");
            require(Addresses.isValid(address), "invalid address '" + address + "': " + Addresses.RULE);
            addresses.put(member, address);
            return this;
        }

        /**
         * Lets this member pass {@link #propose} and {@link #addVoter} to its leader. It sends each request once, and the leader
         * recognises a repeated packet. Without an answer, a request ends as {@code UNKNOWN}: after three election timeouts, or
         * soon after the next election. Forwarded commands that are open at once may be applied in any order.
         */
        public Builder forwarding() {
            forwards = true;
            return this;
        }

        /**
         * Sets what the loop calls on its thread when this member leads, and its machine has all commands of the earlier terms.
         * The callback must not block. It may read a machine that runs on that thread.
         */
        public Builder onLeadership(Consumer<Leadership> begins) {
            onLeadership = requireNonNull(begins, "begins");
            return this;
        }

        /**
         * Lets a new group begin with the state of a {@linkplain AsyncLoop#backup backup}. Give each founder the same one, and an
         * empty log. {@link #start} reads and checks it, and leaves the stream open. A restart, and a member that joins, need none.
         */
        public Builder fromBackup(InputStream source) {
            backup = requireNonNull(source, "source");
            return this;
        }

        /** Chooses when to take snapshots, and which entries to keep. */
        public Builder compaction(Compaction rule) {
            compaction = requireNonNull(rule, "rule");
            return this;
        }

        /**
         * Sets the time in ticks, such as {@code System.nanoTime() / 100_000_000}. Only {@code leaseReads} needs it. The clock
         * must never go back, and must continue while the process is paused. {@code nanoTime} stops while Linux is suspended, so
         * leases are unsafe on a machine that can be suspended.
         */
        public Builder clock(LongSupplier ticks) {
            clock = Optional.of(requireNonNull(ticks, "ticks"));
            return this;
        }

        /** Sets where the lines for an operator go, on any thread. The default is the logger {@code dev.keelraft.loop}. */
        public Builder warnings(Consumer<String> lines) {
            warnings = requireNonNull(lines, "lines");
            return this;
        }

        /**
         * Restores the machine, and starts the member. This reads files, so call it on a thread that may block.
         *
         * @param wal opened with {@code onItsOwnThread}. The loop closes it: at the stop, or if this call fails
         * @param loop runs the node and any other machine, such as an event loop. It gets one job at a time, and none blocks
         * @param disk runs jobs that block, and a {@link Database}. With several threads, those delay no append
         * @throws IllegalArgumentException if the settings do not fit the loop or the log
         */
        public AsyncLoop start(Wal wal, Executor loop, Executor disk) throws IOException {
            return run(wal, loop, disk, machine instanceof DatabaseMachine ? disk : null);
        }

        /**
         * Does the same for a machine whose calls may block. Ticks, heartbeats and replication continue during each call.
         *
         * @param ofMachine gets one job at a time, with a batch of commands or queries
         */
        public AsyncLoop start(Wal wal, Executor loop, Executor disk, Executor ofMachine) throws IOException {
            return run(wal, loop, disk, requireNonNull(ofMachine, "ofMachine"));
        }

        private AsyncLoop run(Wal wal, Executor loop, Executor disk, @Nullable Executor ofMachine) throws IOException {
            try {
                check(wal);
                return new AsyncLoop(
                        new Driver(this, wal, requireNonNull(loop, "loop"), requireNonNull(disk, "disk"), ofMachine));
            } catch (Throwable e) {
                try (wal) {
                    throw e;
                }
            }
        }

        private void check(Wal wal) {
            require(wal.isOnItsOwnThread(), "open the log with WalOptions.onItsOwnThread");
            require(
                    wal.identity().memberId() == config.id(),
                    "the config has another id than the log of " + wal.identity());
            require(config.asyncStorageWrites(), "turn asyncStorageWrites on");
            require(
                    !config.forwardProposals(),
                    "turn forwardProposals off: the loop forwards commands itself, with Builder.forwarding");
            require(
                    maxPacketBytes.getAsInt() >= Links.MIN_PACKET_BYTES,
                    "Transport.maxPacketBytes is " + maxPacketBytes.getAsInt() + ": give 512 bytes or more");
            require(
                    !usesAddresses || addresses.containsKey(config.id()),
                    "this member is no founder: give its own address to Builder.address");
            require(!config.leaseReads() || clock.isPresent(), "leaseReads needs a clock: call Builder.clock");
        }

        private static void require(boolean holds, String problem) {
            if (!holds) {
                throw new IllegalArgumentException(problem);
            }
        }
    }
}
