package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.disk.OwnerOnly;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.wal.files.DiskFiles;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The temporary file of a backup, {@code NAME.keel-UUID.tmp}. Its process locks it, and the operating system releases
 * that lock when the process dies. So a later backup into the same directory can tell which files are abandoned.
 */
public final class UnfinishedBackup implements Closeable {
    private static final Logger LOG = System.getLogger(UnfinishedBackup.class.getName());

    /** The older form of the name lacks {@code keel-}. Such a file has no lock. */
    private static final Pattern NAME =
            Pattern.compile("(.+)\\.(keel-)?\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}\\.tmp");

    private static final int MOST_ATTEMPTS = 10;

    /**
     * The names of the files that this JVM has open. It must not open one twice: on POSIX systems, closing any channel
     * of a file releases all locks that the process has on that file.
     */
    private static final Set<String> OPEN = ConcurrentHashMap.newKeySet();

    private final Path path;
    private final FileChannel channel;

    private UnfinishedBackup(Path path) throws IOException {
        this.path = path;
        OPEN.add(nameOf(path));
        try {
            channel = OwnerOnly.createFile(path);
        } catch (Throwable thrown) {
            OPEN.remove(nameOf(path));
            throw thrown;
        }
    }

    /** Creates an empty file for the backup with this path. */
    static UnfinishedBackup of(Path backup) throws IOException {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            UnfinishedBackup made =
                    new UnfinishedBackup(backup.resolveSibling(nameOf(backup) + ".keel-" + UUID.randomUUID() + ".tmp"));
            // Another process may have found the file before it was locked.
            if (tryLock(made.channel, true) && Files.exists(made.path)) {
                return made;
            }
            made.close();
        }
        throw new IOException("another process deletes each temporary file of " + backup);
    }

    /** Returns whether the caller has got the lock, or {@code withoutLocks} if the file system has none. */
    private static boolean tryLock(FileChannel channel, boolean withoutLocks) {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        } catch (IOException | UnsupportedOperationException e) {
            return withoutLocks;
        }
    }

    FileChannel channel() {
        return channel;
    }

    /** Ends the writing, and returns the path. On Windows, the lock would keep this process from reading the file. */
    Path unlocked() throws IOException {
        channel.close();
        return path;
    }

    /** Gives the file its final name, durably. The caller has synced it. */
    void renameTo(Path backup) throws IOException {
        new DiskFiles().rename(path, backup);
        channel.close();
        StoreDirectories.sync(directoryOf(backup));
    }

    /** Deletes the file, unless it was renamed. */
    @Override
    public void close() throws IOException {
        try {
            channel.close();
            Files.deleteIfExists(path);
        } finally {
            OPEN.remove(nameOf(path));
        }
    }

    /**
     * Deletes the files that dead processes have left next to a backup, whatever their backups were called. A failure
     * is only logged.
     *
     * @return how many files the directory had
     */
    public static int deleteAbandoned(Path backup) {
        List<Path> files = List.of();
        try {
            files = StoreDirectories.list(directoryOf(backup));
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.WARNING, "cannot look for unfinished backups in the directory of " + backup + ": " + e);
        }
        for (Path file : files) {
            Matcher name = NAME.matcher(nameOf(file));
            if (name.matches() && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && OPEN.add(nameOf(file))) {
                try {
                    deleteIfAbandoned(file, name.group(2) != null, name.group(1).equals(nameOf(backup)));
                } finally {
                    OPEN.remove(nameOf(file));
                }
            }
        }
        return files.size();
    }

    /* Without a lock as evidence, only a file of the same backup goes: that costs at most a backup of the same name. */
    private static void deleteIfAbandoned(Path file, boolean hasOwnName, boolean isOfSameBackup) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            if (tryLock(channel, isOfSameBackup)
                    && (hasOwnName
                            || (isOfSameBackup && channel.size() == 0)
                            || BackupFile.isMagic(
                                    Channels.newInputStream(channel).readNBytes(Long.BYTES)))) {
                Files.delete(file);
                LOG.log(Level.INFO, "the unfinished backup " + file + " is deleted");
            }
        } catch (NoSuchFileException e) {
            // Its process has finished it, or another one has deleted it.
        } catch (IOException e) {
            LOG.log(Level.WARNING, "cannot delete the unfinished backup " + file + ": " + e);
        }
    }

    private static String nameOf(Path file) {
        return String.valueOf(file.getFileName());
    }

    private static Path directoryOf(Path file) {
        return requireNonNull(file.toAbsolutePath().getParent());
    }
}
