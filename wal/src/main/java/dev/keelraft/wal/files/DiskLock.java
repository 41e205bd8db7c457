package dev.keelraft.wal.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The lock of a log on a real disk, against other processes and against a second open in this process. */
/*
 * POSIX locks belong to a process. This has a consequence. If the same JVM opens the lock
 * file a second time, tryLock throws OverlappingFileLockException. When the second channel is then closed, the
 * operating system releases the lock of the FIRST holder, while its FileLock.isValid() stays true.
 *
 * So a second open in this JVM must be detected BEFORE it opens a channel on the file. HELD has the locks of this JVM.
 *
 * HELD is a static field, and a JVM may load this class twice (an application server, a test runner). The second copy
 * cannot see the HELD of the first copy. So it gets the exception, and must then keep its channel open permanently, in
 * LEAKED. This costs one file descriptor, and keeps the lock.
 *
 * The key of a file is its device and inode, so that a symbolic link or a bind mount leads to the same key.
 */
public final class DiskLock implements HeldLock {
    private static final Set<Object> HELD = new HashSet<>();
    private static final List<FileChannel> LEAKED = new ArrayList<>();

    /** How long the result of a check of the lock file is used. */
    private static final long CHECK_INTERVAL_NANOS = 1_000_000_000L;

    private final Path file;
    private final Object key;
    private final FileChannel channel;
    private final FileLock lock;
    private final LongSupplier nanoTime;
    private long checkedAt;

    private DiskLock(Path file, Object key, FileChannel channel, FileLock lock, LongSupplier nanoTime) {
        this.file = file;
        this.key = key;
        this.channel = channel;
        this.lock = lock;
        this.nanoTime = nanoTime;
        this.checkedAt = nanoTime.getAsLong();
    }

    /**
     * Takes the lock. Returns null if this process or another one holds it. The file must exist.
     *
     * @param nanoTime a clock like {@link System#nanoTime}, because the wall clock may jump
     */
    public static @Nullable DiskLock tryLock(Path file, LongSupplier nanoTime) throws IOException {
        Object key = keyOf(file);
        synchronized (HELD) {
            if (!HELD.add(key)) {
                return null;
            }
            DiskLock taken = null;
            try {
                taken = tryLock(file, key, nanoTime);
            } finally {
                if (taken == null) {
                    HELD.remove(key);
                }
            }
            return taken;
        }
    }

    private static @Nullable DiskLock tryLock(Path file, Object key, LongSupplier nanoTime) throws IOException {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
        boolean keep = false;
        try {
            FileLock lock = channel.tryLock();
            // Another program may have replaced the file between keyOf and open. Then this lock would be on the wrong
            // file.
            if (lock == null || !key.equals(keyOf(file))) {
                return null;
            }
            keep = true;
            return new DiskLock(file, key, channel, lock, nanoTime);
        } catch (OverlappingFileLockException e) {
            keep = true;
            LEAKED.add(channel);
            return null;
        } finally {
            if (!keep) {
                channel.close();
            }
        }
    }

    private static Object keyOf(Path file) throws IOException {
        Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        return key != null ? key : file.toRealPath();
    }

    @Override
    public boolean isIntact() {
        try {
            return lock.isValid() && key.equals(keyOf(file));
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public boolean wasIntactLately() {
        long now = nanoTime.getAsLong();
        if (now - checkedAt < CHECK_INTERVAL_NANOS) {
            return true;
        }
        checkedAt = now;
        return isIntact();
    }

    @Override
    public void close() throws IOException {
        synchronized (HELD) {
            if (!channel.isOpen()) {
                return; // Already closed: the key may belong to a newer lock by now.
            }
            try {
                channel.close();
            } finally {
                HELD.remove(key);
            }
        }
    }
}
