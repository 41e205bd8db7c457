package dev.keelraft.wal.files;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The file layer on the file system of the operating system. */
/*
 * Why AsynchronousFileChannel, although nothing here is asynchronous: if a thread is interrupted while it writes to a
 * FileChannel, the channel is closed for all threads (h2 issue 227, mapdb 235). One Thread.interrupt() in the host
 * would make the log unusable. The asynchronous channel ignores interrupts. With an executor that runs each task
 * immediately on the caller's thread, its calls are plain pread, pwrite and fdatasync. It can also open directories, so
 * syncing them is safe in the same way.
 *
 * Windows differs in three ways. The channel is really asynchronous there: a thread of the JDK completes each read and
 * write, and the caller waits for it. force does nothing if the file is open only for reading, because the JDK ignores
 * ERROR_ACCESS_DENIED of FlushFileBuffers. And the JDK neither opens a directory nor renames with MOVEFILE_WRITE_THROUGH.
 *
 * Instead, the flush of a file makes names durable there: it stores the file's metadata, and on NTFS it also "ensures that
 * the directory structure is persisted to stable storage" (MS-FSA 2.1.5.7, with its product note). So a file is flushed
 * after its rename, and other file systems are refused. The log flushes each new file anyway. After it has created,
 * renamed or deleted anything else, it flushes MARK or a segment before it acknowledges data.
 * https://learn.microsoft.com/en-us/openspecs/windows_protocols/ms-fsa/0de7dc40-9627-437e-a4df-c4696cdc3d02
 */
public final class DiskFiles implements FileLayer {
    private static final CallersThread CALLERS_THREAD = new CallersThread();
    private static final Set<OpenOption> READ = Set.of(StandardOpenOption.READ);
    private static final Set<OpenOption> READ_WRITE = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
    private static final Set<OpenOption> CREATE =
            Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);

    /** Loaded in advance, because a class may need a file descriptor to load. */
    private static final Shortages SHORTAGES = Shortages.SYSTEM;

    private static final Set<String> IN_PLACE = Set.of("ext2", "ext3", "ext4", "tmpfs", "xfs");

    private final LongSupplier nanoTime;

    public DiskFiles() {
        this(System::nanoTime);
    }

    /** Uses another clock to measure the age of the last check of a lock. */
    public DiskFiles(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    @Override
    public boolean exists(Path path) {
        return !Files.notExists(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> paths = Files.newDirectoryStream(directory)) {
            for (Path path : paths) {
                names.add(String.valueOf(path.getFileName()));
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        } catch (IOException e) {
            throw orTooManyFiles(e);
        }
        return names;
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        try {
            Files.createDirectory(directory, ownerOnly(directory, "rwx------"));
        } catch (IOException e) {
            throw orNoSpace(e);
        }
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        try {
            return new DiskFile(file, open(file, CREATE, ownerOnly(file, "rw-------")));
        } catch (TooManyFilesException e) {
            throw e;
        } catch (IOException e) {
            throw isNoSpace(file, e, 1) ? new NoSpaceException(e) : e;
        }
    }

    @Override
    public OpenFile open(Path file) throws IOException {
        return new DiskFile(file, open(file, READ_WRITE));
    }

    @Override
    public OpenFile openToRead(Path file) throws IOException {
        AsynchronousFileChannel channel = open(file, READ);
        return FileNames.isOfWindows(file) ? new ReadOnlyOnWindows(file, channel) : new DiskFile(file, channel);
    }

    @Override
    public OpenFile openDirectory(Path directory) throws IOException {
        return FileNames.isOfWindows(directory)
                ? new DirectoryOnWindows(directory)
                : new DiskFile(directory, open(directory, READ));
    }

    @Override
    public boolean overwritesInPlace(Path directory) {
        return IN_PLACE.contains(typeOf(directory));
    }

    @Override
    public boolean sharesBlocks(Path directory) {
        return typeOf(directory).equals("xfs");
    }

    private static String typeOf(Path directory) {
        try {
            return Files.getFileStore(directory).type();
        } catch (IOException unknown) {
            return "";
        }
    }

    @Override
    public long usableBytes(Path directory) {
        try {
            return Files.getFileStore(directory).getUsableSpace();
        } catch (IOException unknown) {
            return -1;
        }
    }

    @Override
    public boolean isLinked(Path path) throws IOException {
        boolean countsLinks = path.getFileSystem().supportedFileAttributeViews().contains("unix");
        return Files.isSymbolicLink(path)
                || (countsLinks && Files.isRegularFile(path) && (int) Files.getAttribute(path, "unix:nlink") > 1);
    }

    @Override
    public FileStamp stamp(Path file) throws IOException {
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        Object key = attributes.fileKey();
        return new FileStamp(key == null ? file : key, attributes.size(), attributes.lastModifiedTime());
    }

    private static AsynchronousFileChannel open(Path path, Set<OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        // On Windows, the JDK starts a thread for each channel that has an executor. Other channels share its threads.
        ExecutorService executor = FileNames.isOfWindows(path) ? null : CALLERS_THREAD;
        try {
            return AsynchronousFileChannel.open(path, options, executor, attributes);
        } catch (IOException e) {
            throw orTooManyFiles(e);
        }
    }

    /* If the file system has no POSIX permissions, the files get the default permissions of their directory. */
    private static FileAttribute<?>[] ownerOnly(Path path, String permissions) {
        if (!path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return new FileAttribute<?>[0];
        }
        return new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        };
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        try {
            FileNames.rename(from, to);
        } catch (IOException e) {
            throw orNoSpace(e);
        }
        if (FileNames.isOfWindows(to) && !Files.isDirectory(to)) {
            flushName(to);
        }
    }

    /* The exception is never one of a shortage, which would tell the caller that the names are unchanged. */
    private void flushName(Path renamed) throws IOException {
        try (OpenFile file = open(renamed)) {
            file.force(true);
        } catch (IOException e) {
            throw new IOException("the new name " + renamed + " could not be synced: " + e.getMessage(), e);
        }
    }

    @Override
    public void delete(Path path) throws IOException {
        Files.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        if (FileNames.isOfWindows(directory)) {
            checkIsOnNtfs(directory);
            return;
        }
        try (AsynchronousFileChannel channel = open(directory, READ)) {
            channel.force(true);
        }
    }

    private static void checkIsOnNtfs(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            throw new NoSuchFileException(directory.toString());
        }
        String type = Files.getFileStore(directory).type();
        if (!type.equals("NTFS")) {
            throw new IOException(directory + " is on " + type + ", where a new name may not survive a power loss."
                    + " On Windows, move the directory to a local NTFS volume");
        }
    }

    @Override
    public @Nullable HeldLock lock(Path file) throws IOException {
        try {
            return DiskLock.tryLock(file, nanoTime);
        } catch (IOException e) {
            throw orTooManyFiles(e);
        }
    }

    private static IOException orTooManyFiles(IOException e) {
        return SHORTAGES.isOfDescriptors(e) ? new TooManyFilesException(e) : e;
    }

    private static IOException orNoSpace(IOException e) {
        return SHORTAGES.isOfSpace(e) ? new NoSpaceException(e) : e;
    }

    /*
     * An error with an unknown text is a lack of space if less space is left than needed. This must not decide for a
     * sync or a rename: they need no known amount, and after another error their effect is unknown.
     */
    private static boolean isNoSpace(Path path, IOException e, int needed) {
        if (SHORTAGES.isOfSpace(e)) {
            return true;
        }
        try {
            Path directory = path.toAbsolutePath().getParent();
            return directory != null && Files.getFileStore(directory).getUsableSpace() < needed;
        } catch (IOException unknown) {
            return false;
        }
    }

    /** An open file of the operating system. Tests pass other channels, which behave as a real file may behave. */
    static class DiskFile implements OpenFile {
        final Path path;
        private final AsynchronousFileChannel channel;

        DiskFile(Path path, AsynchronousFileChannel channel) {
            this.path = path;
            this.channel = channel;
        }

        @Override
        public void read(ByteBuffer into, long position) throws IOException {
            long from = position;
            while (into.hasRemaining()) {
                int count = result(channel.read(into, from));
                if (count < 0) {
                    throw new EOFException(path + " ends before byte " + (from + into.remaining()));
                }
                from += count;
            }
        }

        /* A disk that is nearly full may write a part of the bytes first, and fail at the next call. */
        @Override
        public void write(ByteBuffer from, long position) throws IOException {
            long to = position;
            while (from.hasRemaining()) {
                int count;
                try {
                    count = result(channel.write(from, to));
                } catch (IOException e) {
                    throw isNoSpace(path, e, from.remaining()) ? new NoSpaceException(e) : e;
                }
                if (count <= 0) {
                    throw new IOException(path + " accepts no data at offset " + to + ", and reports no error");
                }
                to += count;
            }
        }

        /*
         * Waits only on Windows. An interrupt must not end the wait, because the system still uses the buffer. The wait
         * may use up a LockSupport.unpark that was meant for the caller's own loop, so the thread gets a new permit.
         */
        private static int result(Future<Integer> call) throws IOException {
            boolean waits = !call.isDone();
            boolean wasInterrupted = false;
            try {
                while (true) {
                    try {
                        return call.get();
                    } catch (InterruptedException e) {
                        wasInterrupted = true;
                    }
                }
            } catch (ExecutionException e) {
                if (e.getCause() instanceof IOException cause) {
                    throw cause;
                }
                throw new IOException(e.getCause());
            } finally {
                if (waits) {
                    LockSupport.unpark(Thread.currentThread());
                }
                if (wasInterrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        @Override
        public void force(boolean metadata) throws IOException {
            try {
                channel.force(metadata);
            } catch (IOException e) {
                throw orNoSpace(e);
            }
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }

    /** A file that is open for reading on Windows, where only a writer can sync a file. */
    private static final class ReadOnlyOnWindows extends DiskFile {
        ReadOnlyOnWindows(Path path, AsynchronousFileChannel channel) {
            super(path, channel);
        }

        @Override
        public void force(boolean metadata) throws IOException {
            try (DiskFile writer = new DiskFile(path, open(path, READ_WRITE))) {
                writer.force(metadata);
            }
        }
    }

    /** Stands for a directory on Windows, which is not open. The flush of each file has made its name durable. */
    private record DirectoryOnWindows(Path path) implements OpenFile {
        @Override
        public void read(ByteBuffer into, long position) throws IOException {
            throw new IOException(path + " is a directory");
        }

        @Override
        public void write(ByteBuffer from, long position) throws IOException {
            throw new IOException(path + " is a directory");
        }

        @Override
        public void force(boolean metadata) {}

        @Override
        public long size() {
            return 0;
        }

        @Override
        public void close() {}
    }

    /** Runs every task immediately, on the thread that submits it. */
    private static final class CallersThread extends AbstractExecutorService {
        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void shutdown() {}

        @Override
        public List<Runnable> shutdownNow() {
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}
