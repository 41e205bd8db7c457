package dev.keelraft.simulator;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a file of an open store, even if the store has locked the file. */
/*
 * On Windows, a lock forbids reads through all other handles, also in the same process. MVStore locks its whole file.
 * RocksDB keeps an empty file that cannot even be opened. A lock does not apply to a mapping of the file (see
 * LockFileEx in the Windows API). But a mapped file cannot be deleted or truncated there, so the mapping must end at
 * once. Java 17 has no API for that, and the API of Java 22 can only be called by reflection from here.
 */
final class StoreFile {
    private static final int FIRST_JAVA_WITH_ARENAS = 22;

    private StoreFile() {}

    static byte[] read(Path file) throws IOException {
        try {
            return Files.readAllBytes(file);
        } catch (IOException maybeLocked) {
            return Files.size(file) == 0 ? new byte[0] : readMapped(file);
        }
    }

    private static byte[] readMapped(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            byte[] bytes = new byte[Math.toIntExact(channel.size())];
            if (Runtime.version().feature() >= FIRST_JAVA_WITH_ARENAS) {
                copyWithArena(channel, bytes);
            } else {
                copyWithCleaner(channel, bytes);
            }
            return bytes;
        } catch (InvocationTargetException e) {
            throw new IOException("cannot map " + file, e.getCause());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this JVM cannot end a mapping of the locked file " + file, e);
        }
    }

    private static void copyWithArena(FileChannel channel, byte[] bytes) throws ReflectiveOperationException {
        Class<?> arenaType = Class.forName("java.lang.foreign.Arena");
        Object arena = arenaType.getMethod("ofConfined").invoke(null);
        try {
            Object segment = FileChannel.class
                    .getMethod("map", MapMode.class, long.class, long.class, arenaType)
                    .invoke(channel, MapMode.READ_ONLY, 0L, (long) bytes.length, arena);
            Class<?> segmentType = Class.forName("java.lang.foreign.MemorySegment");
            ((ByteBuffer) segmentType.getMethod("asByteBuffer").invoke(segment)).get(bytes);
        } finally {
            arenaType.getMethod("close").invoke(arena);
        }
    }

    private static void copyWithCleaner(FileChannel channel, byte[] bytes)
            throws IOException, ReflectiveOperationException {
        Class<?> unsafeType = Class.forName("sun.misc.Unsafe");
        Field unsafe = unsafeType.getDeclaredField("theUnsafe");
        unsafe.setAccessible(true);
        ByteBuffer mapped = channel.map(MapMode.READ_ONLY, 0, bytes.length);
        try {
            mapped.get(bytes);
        } finally {
            unsafeType.getMethod("invokeCleaner", ByteBuffer.class).invoke(unsafe.get(null), mapped);
        }
    }
}
