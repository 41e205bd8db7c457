package dev.keelraft.simulator;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Finds out whether pages of a file are on the disk, on Linux. The system adds a page to {@code write_bytes} of a
 * thread when that thread makes it dirty ({@code proc(5)}). So if writing the same bytes again adds nothing, the page
 * was dirty, and not on the disk.
 */
final class PageCache {
    private static final Path COUNTS = Path.of("/proc/thread-self/io");
    private static final String WRITE_BYTES = "write_bytes:";
    private static final int PAGE = 4096;

    private PageCache() {}

    /** Returns whether the system has such counts. */
    static boolean isThere() {
        return Files.isReadable(COUNTS);
    }

    /** Returns whether the method tells a page that was synced from one that was not, in this file system. */
    static boolean canBeSeenIn(Path directory) throws IOException {
        if (!isThere()) {
            return false;
        }
        Path probe = directory.resolve("probe");
        try (FileChannel file = FileChannel.open(probe, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            ByteBuffer page = ByteBuffer.allocate(PAGE);
            file.write(page.duplicate(), 0);
            boolean wasClean = isClean(file, page.duplicate(), 0);
            file.force(true);
            return !wasClean && isClean(file, page, 0);
        }
    }

    /** Returns whether any page that has changed is on the disk. This makes pages dirty. */
    static boolean hasWrittenAny(Path directory, Image before, Image after) throws IOException {
        for (String name : after.changesSince(before)) {
            byte[] old = before.files().getOrDefault(name, new byte[0]);
            byte[] bytes = after.files().getOrDefault(name, new byte[0]);
            for (int from = 0; from < bytes.length; from += PAGE) {
                int to = Math.min(bytes.length, from + PAGE);
                if (to <= old.length && Arrays.equals(bytes, from, to, old, from, to)) {
                    continue;
                }
                try (FileChannel file = FileChannel.open(directory.resolve(name), StandardOpenOption.WRITE)) {
                    if (isClean(file, ByteBuffer.wrap(bytes, from, to - from), from)) {
                        return true;
                    }
                } catch (FileSystemException e) {
                    // The store has deleted the file by now, or has protected it. So nothing is known against it.
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isClean(FileChannel file, ByteBuffer same, long position) throws IOException {
        long before = writeBytes();
        file.write(same, position);
        return writeBytes() > before;
    }

    private static long writeBytes() throws IOException {
        return Files.readAllLines(COUNTS).stream()
                .filter(line -> line.startsWith(WRITE_BYTES))
                .mapToLong(line ->
                        Long.parseLong(line.substring(WRITE_BYTES.length()).strip()))
                .sum();
    }
}
