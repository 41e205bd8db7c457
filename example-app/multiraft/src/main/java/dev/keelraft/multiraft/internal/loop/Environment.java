package dev.keelraft.multiraft.internal.loop;

import dev.keelraft.RaftConfig;
import dev.keelraft.multiraft.Database;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** All that a host needs from outside. A server has threads and sockets; a test has the simulator. */
public interface Environment extends Events {
    /** Returns microseconds that never go back, on any thread. They should begin at the time of day. */
    default long micros() {
        return Clock.NO_CLOCK;
    }

    /** Returns the time between two ticks. */
    default long tickMicros() {
        return 100_000;
    }

    /** Returns the settings of a node, with asynchronous storage writes, and with the same timeouts for all members. */
    RaftConfig config(long member);

    /** Returns a new and empty state. It shares nothing with an earlier state of this group, which may still exist. */
    StateMachine newState(long group);

    /** Returns the database that has all states. {@link #newState} is then never called. */
    default Optional<Database> database() {
        return Optional.empty();
    }

    /** Runs a job that calls a state of the database. Any number of them may run at once. */
    default void onDatabase(Runnable job) {
        onStates(job);
    }

    /** Runs a job that writes or loads the copy of a state of the database. It may take minutes, and should delay no other. */
    default void onCopy(Runnable job) {
        onStates(job);
    }

    /** Returns the function from a group and the processes of its voters to the one that should lead, in place of a hash. */
    default Optional<BiFunction<Long, List<Integer>, Integer>> preferredLeader() {
        return Optional.empty();
    }

    /** Returns how many requests may be open: see {@link Limits#unitsOf}. */
    default int maxOpenRequests() {
        return Limits.DEFAULT_OPEN_REQUESTS;
    }

    /** Returns how many bytes of results may wait for all lines together. */
    default long maxResultBytes() {
        return 256 << 20;
    }

    /** Returns the tokens of the founders that this directory knows. */
    default Map<Long, Long> tokens() {
        return Map.of();
    }

    /** Returns the other processes whose addresses are known. */
    List<Long> peers();

    /** Runs a job on the thread of the kernels. An exception in any job must end the process. */
    void onLoop(Runnable job);

    /** Runs a job on the thread that writes the log. */
    void onLog(Runnable job);

    /** Runs a short job that reads old entries, or notes a new member. */
    void onDisk(Runnable job);

    /** Runs a job that encodes or decodes states, and may take long. */
    void onStates(Runnable job);

    /**
     * Sends a packet, or drops it. Packets acknowledge each other, so the host learns of each loss.
     *
     * @param bytes about the size of the packet
     */
    void send(Packet packet, long bytes);

    /** Replaces the connection to a process that has just failed: a firewall may have forgotten it. */
    default void reconnect(long process) {}

    /** Offers a snapshot to its receiver's {@code GroupLoop.admit}, and streams the file. Reports once, on any thread. */
    void stream(Offer offer, Path file, Consumer<Offer.Result> done);

    /** Says at each tick whether the streams of large snapshots should leave the network to the packets. */
    default void pauseCopies(boolean pauses) {}
}
