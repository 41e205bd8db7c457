package dev.keelraft.example.server;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * Computes the number of client connections that the limit on open files allows. The other files are reserved for the log,
 * which opens a file for each segment, for snapshots, and for the peers.
 *
 * @param limit the maximum number of open files of the process ({@code ulimit -n})
 * @param open the number of files that the process has open before it serves clients
 */
record OpenFiles(long limit, long open) {
    /**
     * Reserved for the log and its snapshots, in addition to a part of the limit: a log without snapshots would continue to
     * grow.
     */
    private static final int HELD_BACK = 16;

    private static final int HELD_BACK_PART = 8;

    /** The number of clients that are served even if the limit is very low. */
    private static final int MIN_CLIENTS = 4;

    /** Returns the values of the operating system. If it has no such limit, the limit is a very large number. */
    static OpenFiles ofThisProcess() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? new OpenFiles(system.getMaxFileDescriptorCount(), system.getOpenFileDescriptorCount())
                : new OpenFiles(Integer.MAX_VALUE, 0);
    }

    /**
     * Returns the maximum number of client connections.
     *
     * @param peerConnections the maximum number of connections of peers and monitors
     */
    int clientConnections(int peerConnections) {
        long heldBack = HELD_BACK + limit / HELD_BACK_PART + peerConnections;
        return (int) Math.min(Integer.MAX_VALUE, Math.max(MIN_CLIENTS, limit - open - heldBack));
    }
}
