package dev.keelraft.groups;

import dev.keelraft.RaftConfig;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.util.function.Consumer;

/** All that a {@link Host} needs from outside. {@link Server} has threads and sockets; a test has the simulator. */
interface Environment {
    /** The state machine of one group. */
    interface Machine {
        byte[] apply(long index, byte[] command);

        byte[] query(byte[] question);

        byte[] snapshot();

        void restore(byte[] snapshot);
    }

    /** Returns the settings of a node, with asynchronous storage writes, and with the same timeouts for all groups. */
    RaftConfig config(long group);

    Machine newMachine(long group);

    /** Runs a job on the thread of the kernels. An exception in any job must end the process. */
    void onLoop(Runnable job);

    /** Runs a job on the thread that writes the log. */
    void onLog(Runnable job);

    /** Runs a job that reads old entries, or reads or writes snapshot files. */
    void onFiles(Runnable job);

    /** Sends a packet. Reports once, on any thread, whether the packet has arrived. */
    void send(Packet packet, Consumer<Boolean> arrived);

    /** Tells the operator of a problem, on any thread. */
    void warn(String problem);

    // Events for metrics, and for the simulator. The first three come on the thread of the log.

    default void appends(long group, Ready ready) {}

    default void saves(long group, Snapshot snapshot, long compactTo) {}

    default void synced() {}

    default void applied(long group, Entry entry) {}

    default void configured(long group, long index, ConfState members) {}

    default void restored(long group, Snapshot snapshot) {}
}
