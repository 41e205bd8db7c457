package dev.keelraft.host.internal.disk;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.threads.Worker;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * The files of the snapshots of all groups, in the directory that the log names. All methods but {@link #deleteAllBut}
 * may be called by any thread.
 *
 * <p>A file is written under a temporary name, synced, and renamed when it is complete. It counts as a snapshot when
 * the log refers to it. The names are made here, from the place in the log and two counters, so no name is used twice,
 * and none comes from another member. The next start deletes what a crash has left.
 */
public final class SnapshotFiles {
    private static final Logger LOG = System.getLogger(SnapshotFiles.class.getName());
    private static final String UNFINISHED = ".tmp";

    /** The names that {@link #newName} and {@link #unfinished} make, in all releases. */
    private static final Pattern NAME =
            Pattern.compile("([0-9a-f]+_)?([0-9a-f]{16}-){2}[0-9a-f]+-[0-9a-f]+\\.snap(\\.tmp)?");

    private final Path directory;
    private final long bootCount;
    private final AtomicLong count = new AtomicLong();

    /** The names of files that are being written, or that the log may be about to refer to. */
    private final Set<String> inUse = ConcurrentHashMap.newKeySet();

    /** The complete files of each group. */
    private final Map<Long, Set<SnapshotFile>> complete = new ConcurrentHashMap<>();

    private final Set<FileChannel> writing = ConcurrentHashMap.newKeySet();
    private final DeletedFiles deleted;
    private volatile boolean isClosed;

    /** Keeps the files of one run of a member. The thread that deletes a file also frees its space. */
    public SnapshotFiles(Path directory, long bootCount) {
        this(directory, bootCount, Runnable::run);
    }

    /**
     * Keeps the files of one run of a member.
     *
     * @param directory {@link dev.keelraft.wal.Wal#snapshotDirectory()}
     * @param bootCount how often the log was opened. It distinguishes the names of this run from those of other runs
     * @param closer frees the space of old files, so that the thread of the log does not wait for that
     */
    public SnapshotFiles(Path directory, long bootCount, Executor closer) {
        this.deleted = new DeletedFiles(closer);
        this.directory = directory;
        this.bootCount = bootCount;
    }

    /** A snapshot whose file is complete. */
    public record Stored(Snapshot snapshot, SnapshotFile file) {}

    /** What the log does with a complete file before the log is asked to store the snapshot. */
    public interface Preparation {
        /** As {@link dev.keelraft.wal.Wal#prepare}. */
        PreparedSnapshot prepare(SnapshotFile file) throws IOException;
    }

    /**
     * Writes a snapshot, which takes as long as the state is large. The name stays reserved until {@link #release}.
     *
     * @param point the place of the snapshot, without data
     * @throws IOException if the file cannot be written; nothing is left of it
     */
    public Stored write(long group, Snapshot point, SnapshotWriter writer) throws IOException {
        String name = newName(group, point);
        Path unfinished = unfinished(name);
        CRC32C crc = new CRC32C();
        try {
            long bytes;
            FileChannel channel = OwnerOnly.createFile(unfinished);
            writing.add(channel);
            try (channel) {
                if (isClosed) {
                    throw new ClosedChannelException();
                }
                SnapshotOutput out = new SnapshotOutput(
                        new CheckedOutputStream(Channels.newOutputStream(new SyncingChannel(channel)), crc));
                writer.writeTo(out);
                out.finish();
                bytes = channel.position();
                channel.force(true);
            } finally {
                writing.remove(channel);
            }
            SnapshotFile file = new SnapshotFile(name, bytes, (int) crc.getValue());
            finish(group, file);
            byte[] descriptor = new SnapshotDescriptor(bytes, file.crc32c()).encode();
            return new Stored(new Snapshot(point.index(), point.term(), point.confState(), descriptor), file);
        } catch (Throwable thrown) {
            discard(group, name);
            throw thrown;
        } finally {
            release(writer);
        }
    }

    /** Tells a writer that it is not needed any more, and logs what it throws. {@link #write} does this too. */
    public static void release(SnapshotWriter writer) {
        try {
            Worker.clearInterrupt();
            writer.release();
        } catch (Throwable thrown) {
            LOG.log(Level.ERROR, "SnapshotWriter.release has failed", thrown);
        }
        Worker.clearInterrupt();
    }

    /**
     * Closes the files that are being written, and lets later ones fail: the directory is about to be another host's.
     */
    public void close() {
        isClosed = true;
        deleted.closeAll();
        for (FileChannel channel : writing) {
            try {
                channel.close();
            } catch (IOException e) {
                // The file is not needed.
            }
        }
    }

    /** Returns whether {@link #close} was called. */
    public boolean isClosed() {
        return isClosed;
    }

    /** Reserves a new name. */
    String newName(long group, Snapshot snapshot) {
        String name = String.format(
                Locale.ROOT,
                "%s%016x-%016x-%x-%x.snap",
                group == 0 ? "" : Long.toHexString(group) + "_",
                snapshot.term(),
                snapshot.index(),
                bootCount,
                count.incrementAndGet());
        inUse.add(name);
        return name;
    }

    /** Returns the path of a file until it is complete. */
    public Path unfinished(String name) {
        return directory.resolve(name + UNFINISHED);
    }

    /** Gives a complete file its name. */
    void finish(long group, SnapshotFile file) throws IOException {
        addComplete(group, file);
        FileNames.rename(unfinished(file.name()), directory.resolve(file.name()));
    }

    /** Ends a reservation: the log refers to the file now, or never will. */
    public void release(String name) {
        inUse.remove(name);
    }

    /** Ends the reservation of a file, complete or not, that the log will never refer to, and deletes it. */
    void discard(long group, String name) throws IOException {
        try {
            Files.deleteIfExists(unfinished(name));
            Files.deleteIfExists(directory.resolve(name));
            removeComplete(group, file -> file.name().equals(name));
        } finally {
            release(name);
        }
    }

    /** Deletes a complete file that the log will never refer to. */
    public void delete(long group, SnapshotFile file) {
        try {
            discard(group, file.name());
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Opens a complete file for reading. */
    public InputStream read(SnapshotFile file) throws IOException {
        return Files.newInputStream(directory.resolve(file.name()));
    }

    /** Opens a file to be sent. It can be read to its end even if it is deleted meanwhile. */
    public FileChannel open(SnapshotFile file) throws IOException {
        return FileChannel.open(directory.resolve(file.name()), StandardOpenOption.READ);
    }

    /**
     * Deletes what earlier runs have left, and no start can need. The first call, before anything is written.
     *
     * @param referenced the files that the log refers to, by group
     */
    public void begin(Map<Long, List<SnapshotFile>> referenced) {
        Map<String, Map.Entry<Long, SnapshotFile>> byName = new HashMap<>();
        referenced.forEach((group, files) -> files.forEach(file -> byName.put(file.name(), Map.entry(group, file))));
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                String name = String.valueOf(file.getFileName());
                Map.Entry<Long, SnapshotFile> ofGroup = byName.get(name);
                if (ofGroup != null) {
                    addComplete(ofGroup.getKey(), ofGroup.getValue());
                } else if (NAME.matcher(name).matches() && !StoreDirectories.isLink(file)) {
                    Files.deleteIfExists(file);
                } else {
                    StoreDirectories.warnOfUnknown(file);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            warn(e);
        }
    }

    /**
     * Deletes the files of a group that no start can need. On the thread of the log, which changes the references.
     *
     * @param referenced the files of the group that the log refers to
     */
    void deleteAllBut(long group, List<SnapshotFile> referenced) {
        Set<String> kept = referenced.stream().map(SnapshotFile::name).collect(Collectors.toSet());
        removeComplete(group, file -> {
            if (kept.contains(file.name()) || inUse.contains(file.name())) {
                return false;
            }
            try {
                deleted.delete(directory.resolve(file.name()), file.bytes());
                return true;
            } catch (IOException e) {
                warn(e);
                return false;
            }
        });
    }

    private void addComplete(long group, SnapshotFile file) {
        complete.compute(group, (id, known) -> {
            Set<SnapshotFile> files = known == null ? ConcurrentHashMap.newKeySet() : known;
            files.add(file);
            return files;
        });
    }

    /* A group without files has no entry, so a deleted group leaves none. */
    private void removeComplete(long group, Predicate<SnapshotFile> which) {
        Set<SnapshotFile> files = complete.get(group);
        if (files != null) {
            files.removeIf(which);
            complete.computeIfPresent(group, (id, left) -> left.isEmpty() ? null : left);
        }
    }

    /* Such a file takes space and does no other harm. The next call tries again. */
    private void warn(Exception e) {
        LOG.log(Level.WARNING, "old snapshots in " + directory + " cannot be deleted: " + e);
    }
}
