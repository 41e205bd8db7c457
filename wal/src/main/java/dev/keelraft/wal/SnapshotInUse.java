package dev.keelraft.wal;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A file in {@link Wal#snapshotDirectory()} that the host writes, receives or sends. {@link Wal#deleteUnusedSnapshots}
 * does not delete the file before {@link #close} is called. Any thread may use this object.
 */
public final class SnapshotInUse implements AutoCloseable {
    private final SnapshotDirectory directory;
    private final Path path;
    private final SnapshotFile file;
    private final boolean isForOneTransfer;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean isChecked;

    SnapshotInUse(SnapshotDirectory directory, Path path, SnapshotFile file, boolean isForOneTransfer) {
        this.directory = directory;
        this.path = path;
        this.file = file;
        this.isForOneTransfer = isForOneTransfer;
    }

    /**
     * Returns the path of the file. A new file does not exist yet: the host creates it there.
     *
     * <p>A stored file is first read and checked, so call this on the thread that sends it. The check runs once for a result of
     * {@link Wal#snapshotToSend}, and at each call for a result of {@link Wal#keepSnapshotFile}, which outlasts a transfer.
     *
     * @throws UncheckedIOException if a stored file cannot be read, or differs from its description. The log keeps working
     */
    public Path path() {
        if (!file.isNone() && !isChecked) {
            directory.checkContent(file);
            isChecked = isForOneTransfer;
        }
        return path;
    }

    /** Returns the path without reading the file, for a host that compares the bytes with {@link #file()} while it streams them. */
    public Path uncheckedPath() {
        return path;
    }

    /**
     * Returns the description of a file that is to be sent, so that the receiver can compare length and checksum. For a
     * new file the result is {@link SnapshotFile#NONE}: call {@link SnapshotFile#of} when the file is complete.
     */
    public SnapshotFile file() {
        return file;
    }

    /** Ends the use. The file stays if the log refers to it. A second call does nothing. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            directory.endUse(String.valueOf(path.getFileName()));
        }
    }

    @Override
    public String toString() {
        return path + " in use";
    }
}
