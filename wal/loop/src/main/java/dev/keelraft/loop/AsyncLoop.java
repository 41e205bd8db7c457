package dev.keelraft.loop;

import static java.util.Objects.requireNonNull;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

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
     * Begins to describe a member.
     *
     * @param config with {@code asyncStorageWrites}. Turn {@code applyBeforeSync} on too
     * @param founders the first members. The list never changes, and members with different lists refuse each other. A new
     *     group waits for all of them. Any other member gives the same list or an empty one, and joins when {@link
     *     #changeMembers} has added it
     */
    public static Builder builder(RaftConfig config, List<Long> founders, Machine machine, Transport transport) {
        return new Builder(config, founders, machine, transport);
    }

    /** Counts one tick. With leases, the {@linkplain Builder#clock clock} decides how many ticks the node gets. */
    public void tick() {
        driver.jobs.runDropped();
        driver.jobs.onLoop(driver::tick);
    }

    /**
     * Takes a packet of another member, and keeps no reference to the array. The loop refuses a packet that is damaged, is of
     * another group, or is from a member with a wrong directory, and {@linkplain Builder#warnings says why}.
     */
    public void receive(byte[] packet) {
        driver.receive(requireNonNull(packet, "packet"));
    }

    /** Replicates a copy of a command of 1 to {@code RaftConfig.maxEntryBytes} bytes. Only the leader takes it. */
    public CompletableFuture<Outcome<byte[]>> propose(byte[] command) {
        return driver.propose(requireNonNull(command, "command").clone());
    }

    /** Asks the machine a question. Each member takes it, and the answer reflects each write that was acknowledged before. */
    public CompletableFuture<Outcome<byte[]>> read(byte[] question, ReadPolicy policy) {
        return driver.read(requireNonNull(question, "question").clone(), requireNonNull(policy, "policy"));
    }

    /**
     * Changes the members. Only the leader takes it. Add a new member as a learner, with an id that the group has never had:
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
     * Returns a future that completes when a {@linkplain Wal#reader() reader} of this member's log shows an index, or has passed
     * it. Its result is the last such index. It fails after the stop, and if 100,000 others wait. Cancel it,
     * or let it time out, if you no longer wait.
     */
    public CompletableFuture<Long> whenCommitted(long index) {
        return driver.consumers.whenCommitted(index);
    }

    /**
     * Calls the node on the loop's thread, for instance for its status, or to report an unreachable peer. Ticks, messages and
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

    /** Stops the member, and ends the open requests. It still applies those that wait only for the machine. Keep both executors running until {@link #stopped} completes. */
    public void stop() {
        driver.jobs.stop();
    }

    /**
     * Returns a future that completes when the log is closed: after {@link #stop}, after the member's removal, or exceptionally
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
        final Transport transport;
        Compaction compaction = new Compaction() {};
        Optional<LongSupplier> clock = Optional.empty();
        Consumer<String> warnings =
                line -> System.getLogger("dev.keelraft.loop").log(System.Logger.Level.WARNING, line);

        private Builder(RaftConfig config, List<Long> founders, Machine machine, Transport transport) {
            this.config = requireNonNull(config, "config");
            this.founders =
                    requireNonNull(founders, "founders").stream().sorted().toList();
            this.machine = requireNonNull(machine, "machine");
            this.transport = requireNonNull(transport, "transport");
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
         * @param loop runs the node and the machine, such as an event loop. It gets one job at a time, and none blocks
         * @param disk runs jobs that block. With several threads, snapshots and old entries delay no append
         * @throws IllegalArgumentException if the settings do not fit the loop or the log
         */
        public AsyncLoop start(Wal wal, Executor loop, Executor disk) throws IOException {
            try {
                check(wal);
                return new AsyncLoop(new Driver(this, wal, requireNonNull(loop, "loop"), requireNonNull(disk, "disk")));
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
                    "turn forwardProposals off: the loop cannot answer a forwarded command");
            require(
                    transport.maxPacketBytes() >= Links.MIN_PACKET_BYTES,
                    "Transport.maxPacketBytes is " + transport.maxPacketBytes() + ": give 512 bytes or more");
            require(!config.leaseReads() || clock.isPresent(), "leaseReads needs a clock: call Builder.clock");
        }

        private static void require(boolean holds, String problem) {
            if (!holds) {
                throw new IllegalArgumentException(problem);
            }
        }
    }
}
