package dev.keelraft.wal.internal.directory;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.HeldLock;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a second process out of a log. The lock of LOCK is not enough: a process loses it when any of its code closes that
 * file, for example after a copy of the directory (fcntl(2)). The log of that process then still has its files open.
 */
public final class LogLock {
    private LogLock() {}

    /** Takes the lock. Returns null if the log is open, in this process or in another one. */
    public static @Nullable HeldLock take(FileLayer files, Layout layout) throws IOException {
        // LOCK alone proves nothing: DiskLock can leak a descriptor of it.
        boolean isOpen = files.exists(layout.owner())
                && Owner.read(files, layout.owner())
                        .filter(owner -> owner.isOtherProcessWith(List.of(layout.lock(), layout.mark())))
                        .isPresent();
        return isOpen ? null : files.lock(layout.lock());
    }

    /** Returns the process that has opened the log last, for a message. */
    public static String holder(FileLayer files, Layout layout) {
        return Owner.read(files, layout.owner()).map(Owner::toString).orElse("an unknown process");
    }
}
