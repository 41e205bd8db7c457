package dev.keelraft.host.tcp;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The part of the process's file descriptors and heap that one port may give away. The log, the snapshots and the
 * other ports need the rest.
 *
 * @param freeFiles how many more files and sockets the process may open
 */
record ProcessLimits(long freeFiles, long heapBytes) {
    private static final Pattern OPEN_FILES = Pattern.compile("Max open files +(\\d{1,18})");
    private static final int MAX_HANDSHAKES = 64;

    static ProcessLimits now() {
        return new ProcessLimits(countFreeFiles(), Runtime.getRuntime().maxMemory());
    }

    /* The portable way needs the module jdk.management. Other systems than Linux give a JVM at least 10,000 files. */
    private static long countFreeFiles() {
        try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
            Matcher limit = OPEN_FILES.matcher(Files.readString(Path.of("/proc/self/limits")));
            return limit.find() ? Long.parseLong(limit.group(1)) - open.count() : Long.MAX_VALUE;
        } catch (IOException e) {
            return Long.MAX_VALUE;
        }
    }

    /** Returns how many connections may be open that are not admitted yet. */
    int handshakes() {
        return (int) Math.max(1, Math.min(MAX_HANDSHAKES, freeFiles / 16));
    }

    int clients(TcpOptions options) {
        return (int) Math.max(1, Math.min(options.maxClients, freeFiles / 2));
    }

    /** Returns the limit for the requests of clients, and that for their answers. Each is copied on its way. */
    long clientBytes(TcpOptions options) {
        return Math.min(options.queueBytes, heapBytes / 8);
    }
}
