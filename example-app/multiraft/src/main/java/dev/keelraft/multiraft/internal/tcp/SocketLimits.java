package dev.keelraft.multiraft.internal.tcp;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/**
 * The timeouts, and the bounds of the port.
 *
 * @param silenceMillis how long a greeting or a connection for packets may make no progress
 * @param callMillis how long a call may make no progress
 * @param keptMillis how long after its greeting a connection may begin a further call
 * @param maxSilent the accepted connections that have sent no byte yet
 * @param maxMembers the connections from other processes, for packets and calls
 */
record SocketLimits(int silenceMillis, int callMillis, int keptMillis, int maxSilent, int maxMembers) {
    static final SocketLimits DEFAULT = forOpenFiles(
            ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                            && unix.getMaxFileDescriptorCount() > 0
                    ? unix.getMaxFileDescriptorCount()
                    : Long.MAX_VALUE);

    /** Leaves most open files to the log and the members. */
    private static SocketLimits forOpenFiles(long maxFiles) {
        long eighth = Math.max(1, maxFiles / 8);
        return new SocketLimits(10_000, 30_000, 30_000, (int) Math.min(256, eighth), 2048);
    }
}
