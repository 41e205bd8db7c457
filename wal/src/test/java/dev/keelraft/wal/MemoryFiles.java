package dev.keelraft.wal;

import static dev.keelraft.testkit.internal.Directory.name;

import dev.keelraft.testkit.internal.Change;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.testkit.internal.Directory;
import dev.keelraft.testkit.internal.Inode;
import dev.keelraft.testkit.internal.Node;
import dev.keelraft.testkit.internal.PowerLoss;
import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.FileStamp;
import dev.keelraft.wal.files.HeldLock;
import dev.keelraft.wal.files.NoSpaceException;
import dev.keelraft.wal.files.OpenFile;
import dev.keelraft.wal.files.TooManyFilesException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A file system in memory that separates the data that programs see (the page cache) from the data that would survive a
 * power loss (the disk).
 *
 * <p>At a power loss, random numbers decide: for every 512-byte sector written since the last force, whether the disk
 * has the old bytes or the new ones; for every file, whether it has the old length or the new one; and for every change
 * of a directory since its last sync, whether the change has happened. All these decisions are independent. Only
 * written bytes can come out wrong: like every log that does not align its writes, this log relies on the disk to keep
 * the other bytes of a sector.
 *
 * <p>The file system counts operations, and can lose power or fail at the operation that a test names:
 * {@link #powerOffAt}, {@link #failAt}, {@link #failReadAt}. Only one thread may use it at a time.
 *
 * <p>It is also the executor of the process that uses it: a job runs when a test says so, or, after a call of
 * {@link #runJobsAtAnyMoment}, between any two operations. Jobs end with their process.
 */
public final class MemoryFiles implements FileLayer, Executor {
    public static final int SECTOR = Inode.SECTOR;

    /** The failure of an operation that a test has planned, or that comes after the power was lost. */
    static final class PlannedException extends IOException {
        private static final long serialVersionUID = 1L;

        PlannedException(String text) {
            super(text);
        }
    }

    private final Directory root = new Directory();
    private final List<Handle> handles = new ArrayList<>();
    private Set<Inode> locked = new HashSet<>();
    private int boot = 1;
    private long capacity = Long.MAX_VALUE;
    private boolean copiesOnWrite;
    private boolean sharesBlocks;
    private String starved = "";
    private boolean withoutDescriptors;
    private @Nullable Random lies;
    private int liesTold;
    private boolean closesFail;

    private int operations;
    private int reads;
    private int powerOffAt;
    private int failAt;
    private int failReadAt;
    private int wrongReadAt;
    private int noSpaceAt;
    private int momentAt;
    private Random faults = new Random(0);
    private boolean off;

    private final Deque<Runnable> jobs = new ArrayDeque<>();
    private @Nullable Random moments;
    private boolean inJob;
    private String failed = "";
    private @Nullable List<String> log;

    private @Nullable FileCounts counts;
    private String awaited = "";
    private Runnable then = () -> {};

    // ---------------------------------------------------------------- what tests do to it

    /** Returns the number of operations so far that change something, forces included. */
    public int operations() {
        return operations;
    }

    /** Returns the number of operations so far that only read. */
    public int reads() {
        return reads;
    }

    /** Counts the operations of a call. */
    FileCounts count(Runnable call) {
        FileCounts counted = new FileCounts();
        counts = counted;
        try {
            call.run();
            return counted;
        } finally {
            counts = null;
        }
    }

    /**
     * Loses power at the n-th changing operation since the creation, counted from 1; this operation may already have an
     * effect.
     */
    void powerOffAt(int operation, Random random) {
        powerOffAt = operation;
        faults = random;
    }

    /** Returns whether the power was lost, and has not come back by a {@link #crash} or {@link #kill}. */
    boolean isOff() {
        return off;
    }

    /**
     * Fails the n-th changing operation once, after a part of it is done; the file system works afterwards. 0 means no
     * operation.
     */
    public void failAt(int operation, Random random) {
        failAt = operation;
        faults = random;
    }

    /** Fails the n-th reading operation once. 0 means no operation. */
    void failReadAt(int read) {
        failReadAt = read;
    }

    /** Returns one wrong bit from the n-th operation that reads bytes of a file, once. 0 means no operation. */
    void wrongReadAt(int read, Random random) {
        wrongReadAt = read;
        faults = random;
    }

    /**
     * Reports a full disk once at the n-th changing operation, if this operation creates or writes a file. 0 means no
     * operation.
     */
    void noSpaceAt(int operation, Random random) {
        noSpaceAt = operation;
        faults = random;
    }

    /** Sets whether closing a file fails. The file is closed in both cases. */
    void closesFail(boolean fail) {
        closesFail = fail;
    }

    /**
     * Makes every force report success although only some of the sectors are on the disk, and every sync of a directory
     * although only some of its changes are. The rest is in the memory of the device, and may reach the disk later, or
     * be lost with the power.
     */
    void lie(Random random) {
        lies = random;
    }

    /** Makes forces work correctly again. */
    void lieNoMore() {
        lies = null;
    }

    /** Returns how many forces and syncs have left something out so far. */
    int liesTold() {
        return liesTold;
    }

    /** Limits the total size of all files to this many bytes. */
    public void limit(long bytes) {
        capacity = bytes;
    }

    /**
     * Makes overwriting use new space, as on btrfs: each written sector counts twice until it is forced. The write
     * needs the space; a force needs none.
     */
    public MemoryFiles copyOnWrite() {
        copiesOnWrite = true;
        return this;
    }

    /** Behaves like XFS with a reflink copy of all files after each sync. */
    public MemoryFiles shareBlocks() {
        sharesBlocks = true;
        return copyOnWrite();
    }

    /** Makes writes to files with this name fail for lack of space; an empty name ends this. */
    public void noSpaceFor(String name) {
        starved = name;
    }

    /** Sets whether opening a file fails for lack of file descriptors. */
    public void withoutDescriptors(boolean none) {
        withoutDescriptors = none;
    }

    /** Returns the total size of all files. As in POSIX, a deleted file counts until it is closed. */
    public long used() {
        return root.bytes() + deletedBytes();
    }

    /** Returns how many files the running process has open. */
    long openFiles() {
        return handles.stream().filter(handle -> handle.openedIn == boot).count();
    }

    /** Returns the size of the files that are deleted, and still open. */
    public long deletedBytes() {
        return handles.stream()
                .filter(handle -> handle.isDeleted && handle.openedIn == boot)
                .mapToLong(handle -> handle.inode.usedBytes())
                .sum();
    }

    @Override
    public void execute(Runnable job) {
        jobs.add(job);
    }

    /** Runs the waiting jobs. Returns their number. */
    public int runJobs() {
        int count = 0;
        for (Runnable job = jobs.poll(); job != null; job = jobs.poll()) {
            inJob = true;
            job.run();
            inJob = false;
            count++;
        }
        return count;
    }

    /** Runs jobs before random operations from now on. */
    void runJobsAtAnyMoment(Random random) {
        moments = random;
    }

    /** Returns the operation that failed or lost power, as in {@link #log}; empty if there was none. */
    public String failed() {
        return failed;
    }

    /** Runs an action just before the next operation whose name begins with {@code operation}, once. */
    public void before(String operation, Runnable what) {
        awaited = operation;
        then = what;
    }

    /** Runs an action just before the n-th changing operation, once. */
    void atOperation(int operation, Runnable what) {
        momentAt = operation;
        then = what;
    }

    /**
     * Returns a list that records all changing operations from now on, in order: {@code "write MARK"},
     * {@code "force MARK"}, {@code "sync wal"} ...
     */
    public List<String> log() {
        log = new ArrayList<>();
        return log;
    }

    /**
     * Simulates the end of the process while the machine continues: open files and locks are gone, the page cache
     * stays.
     */
    public void kill() {
        boot++;
        jobs.clear();
        locked = new HashSet<>();
        off = false;
    }

    /** Simulates a crash of the machine: the random numbers decide which unsynced data survives. */
    public void crash(Random random, Damage damage) {
        crash(PowerLoss.random(random, damage));
    }

    /** Simulates a crash of the machine: {@code loss} decides which unsynced data survives. */
    public void crash(PowerLoss loss) {
        kill();
        root.crash(loss);
    }

    /** Returns the number of sectors that a power loss would decide about. */
    public int unsyncedSectors() {
        return root.unsyncedSectors();
    }

    /**
     * Returns a second file system with the same content, on disk and in the cache; it has no open files and no locks.
     */
    public MemoryFiles copy() {
        MemoryFiles copy = new MemoryFiles();
        root.copyInto(copy.root, new IdentityHashMap<>());
        copy.capacity = capacity;
        copy.copiesOnWrite = copiesOnWrite;
        copy.sharesBlocks = sharesBlocks;
        return copy;
    }

    /** Returns the bytes of a file as programs see them. */
    public byte[] content(Path file) {
        try {
            return inode(file).content();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Replaces the bytes of a file, on the disk and in the cache, or creates the file. */
    public void put(Path file, byte[] content) {
        try {
            Directory parent = root.parent(file);
            Inode inode = new Inode();
            inode.write(ByteBuffer.wrap(content), 0);
            inode.persist();
            parent.put(name(file), inode);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Inverts one bit of a file, on the disk and in the cache. */
    public void flip(Path file, long bit) {
        try {
            inode(file).flip(bit);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Removes a name, on the disk and in the cache. */
    public void remove(Path path) {
        try {
            root.parent(path).remove(name(path));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    // ---------------------------------------------------------------- what the log does to it

    @Override
    public boolean exists(Path path) {
        try {
            return path.getNameCount() == 0 || root.parent(path).find(name(path)) != null;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        read();
        List<String> names = root.directory(directory).names();
        if (counts != null) {
            counts.listedNames += names.size();
        }
        return names;
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        add(directory, new Directory());
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        checkDescriptors();
        Inode inode = new Inode();
        add(file, inode);
        return new Handle(inode);
    }

    private void checkDescriptors() throws IOException {
        if (withoutDescriptors) {
            throw new TooManyFilesException("Too many open files");
        }
    }

    private void add(Path path, Node node) throws IOException {
        Directory parent = root.parent(path);
        if (parent.find(name(path)) != null) {
            throw new FileAlreadyExistsException(path.toString());
        }
        checkSpaceAt();
        change("create", name(path), () -> parent.change(new Change(null, name(path), node)));
    }

    @Override
    public OpenFile open(Path file) throws IOException {
        checkDescriptors();
        read();
        return new Handle(inode(file));
    }

    @Override
    public OpenFile openToRead(Path file) throws IOException {
        checkDescriptors();
        read();
        if (counts != null) {
            counts.opens++;
        }
        return new Handle(inode(file), false);
    }

    @Override
    public FileStamp stamp(Path file) throws IOException {
        read();
        Inode inode = inode(file);
        return new FileStamp(inode, inode.bytes(), inode.writes());
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Directory parent = root.parent(from);
        Node node = parent.get(from);
        if (parent != root.parent(to)) {
            throw new IOException("across directories: " + from + " to " + to);
        }
        if (parent.find(name(to)) instanceof Directory) {
            throw new FileAlreadyExistsException(to.toString());
        }
        change("rename", name(from), () -> parent.change(new Change(name(from), name(to), node)));
    }

    @Override
    public void delete(Path path) throws IOException {
        Directory parent = root.parent(path);
        Node node = parent.get(path);
        if (node instanceof Directory directory && !directory.names().isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        change("delete", name(path), () -> parent.change(new Change(name(path), null, node)));
        handles.removeIf(handle -> handle.openedIn != boot);
        handles.forEach(handle -> handle.isDeleted |= handle.inode.equals(node));
    }

    @Override
    public boolean overwritesInPlace(Path path) {
        return !copiesOnWrite || sharesBlocks;
    }

    @Override
    public boolean sharesBlocks(Path path) {
        return sharesBlocks;
    }

    @Override
    public long usableBytes(Path path) {
        return capacity - used();
    }

    /** Returns a directory that can be forced and closed. */
    @Override
    public OpenFile openDirectory(Path path) throws IOException {
        checkDescriptors();
        Directory directory = root.directory(path);
        int openedIn = boot;
        return new OpenFile() {
            @Override
            public void read(ByteBuffer into, long position) throws IOException {
                throw new IOException("a directory: " + path);
            }

            @Override
            public void write(ByteBuffer from, long position) throws IOException {
                throw new IOException("a directory: " + path);
            }

            @Override
            public void force(boolean metadata) throws IOException {
                if (openedIn != boot) {
                    throw new IOException("the directory is closed");
                }
                sync(path, directory);
            }

            @Override
            public long size() {
                return 0;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void syncDirectory(Path path) throws IOException {
        checkDescriptors();
        sync(path, root.directory(path));
    }

    private void sync(Path path, Directory directory) throws IOException {
        Random liar = lies;
        change(
                "sync",
                name(path),
                () -> {
                    if (liar == null) {
                        directory.sync();
                    } else {
                        liesTold += directory.syncSome(liar) ? 1 : 0;
                    }
                },
                () -> {});
    }

    @Override
    public @Nullable HeldLock lock(Path file) throws IOException {
        Inode inode = inode(file);
        if (!locked.add(inode)) {
            return null;
        }
        int lockedIn = boot;
        return new HeldLock() {
            @Override
            public boolean isIntact() {
                try {
                    return lockedIn == boot && inode(file) == inode;
                } catch (IOException e) {
                    return false;
                }
            }

            @Override
            public void close() {
                if (lockedIn == boot) {
                    locked.remove(inode);
                }
            }
        };
    }

    private final class Handle implements OpenFile {
        private final Inode inode;
        private final boolean writable;
        private final int openedIn = boot;
        private boolean closed;
        private boolean isDeleted;

        Handle(Inode inode) {
            this(inode, true);
        }

        Handle(Inode inode, boolean writable) {
            this.inode = inode;
            this.writable = writable;
            handles.add(this);
        }

        @Override
        public void read(ByteBuffer into, long position) throws IOException {
            runIfAwaited("read");
            check();
            MemoryFiles.this.read();
            if (position + into.remaining() > inode.bytes()) {
                throw new EOFException("the file has " + inode.bytes() + " bytes");
            }
            if (counts != null) {
                counts.read(inode, position, into.remaining());
            }
            int start = into.position();
            inode.read(into, position);
            if (reads == wrongReadAt && into.position() > start) {
                int at = start + faults.nextInt(into.position() - start);
                into.put(at, (byte) (into.get(at) ^ 1 << faults.nextInt(8)));
            }
        }

        @Override
        public void write(ByteBuffer from, long position) throws IOException {
            check();
            if (!writable) {
                throw new NonWritableChannelException();
            }
            reach(operations + 1);
            if (!starved.isEmpty() && inode.name().equals(starved)) {
                throw new NoSpaceException("no space for " + starved);
            }
            long growth = inode.bytesToAllocate(position, from.remaining());
            long needed = copiesOnWrite ? growth + inode.bytesToCopy(position, from.remaining()) : growth;
            long free = capacity - used() - (copiesOnWrite ? (long) unsyncedSectors() * SECTOR : 0);
            if (needed > 0 && needed > free) {
                long fits = copiesOnWrite ? Math.min(free, from.remaining()) : from.remaining() - growth;
                if (fits > 0 && (copiesOnWrite || inode.bytesToAllocate(position, (int) fits) == 0)) {
                    writePart(from, position, (int) fits);
                }
                throw new NoSpaceException("the disk in memory is full");
            }
            if (operations + 1 == noSpaceAt) {
                operations++;
                failed = "write " + inode.name();
                writePart(from, position, faults.nextInt(from.remaining() + 1));
                throw new NoSpaceException("the disk in memory finds no space at operation " + operations);
            }
            if (counts != null) {
                counts.write(from);
            }
            change("write", inode.name(), () -> inode.write(from, position), () -> {
                writePart(from, position, faults.nextInt(from.remaining() + 1));
            });
        }

        /*
         * Writes a part of the buffer. As with a real file, the buffer's position shows afterwards how much was written
         * before the failure.
         */
        private void writePart(ByteBuffer from, long position, int bytes) {
            inode.write(from.slice(from.position(), bytes), position);
            from.position(from.position() + bytes);
        }

        @Override
        public void force(boolean metadata) throws IOException {
            check();
            Random liar = lies;
            Step persist = () -> {
                if (liar == null) {
                    inode.persist();
                } else {
                    liesTold += inode.persistSome(liar) ? 1 : 0;
                }
            };
            change("force", inode.name(), persist, () -> inode.persistSomeAndForgetTheRest(faults));
        }

        @Override
        public long size() throws IOException {
            check();
            return inode.bytes();
        }

        private void check() throws IOException {
            if (closed || openedIn != boot) {
                throw new IOException("the file is closed");
            }
        }

        @Override
        public void close() throws IOException {
            if (isDeleted) {
                runIfAwaited("free " + inode.name());
            }
            closed = true;
            handles.remove(this);
            if (closesFail && openedIn == boot) {
                throw new IOException("closing " + inode.name() + " fails");
            }
        }
    }

    // ---------------------------------------------------------------- counting and failing

    private interface Step {
        void run() throws IOException;
    }

    private void change(String verb, String name, Step step) throws IOException {
        change(verb, name, step, () -> {
            if (faults.nextBoolean()) {
                step.run();
            }
        });
    }

    /* If a write or a force loses power, the crash decides which part of it is done. */

    private void change(String verb, String name, Step whole, Step inPart) throws IOException {
        if (!inJob && moments != null && moments.nextInt(4) == 0) {
            runJobs();
        }
        if (!awaited.isEmpty()) {
            runIfAwaited(verb + " " + name);
        }
        checkPower();
        reach(operations + 1);
        operations++;
        if (counts != null) {
            counts.change(verb, name);
        }
        if (log != null) {
            log.add(verb + " " + name);
        }
        if (operations == powerOffAt || operations == failAt) {
            failed = verb + " " + name;
        }
        if (operations == powerOffAt) {
            off = true;
            if (faults.nextBoolean()) {
                whole.run();
            }
            throw new PlannedException("the power is off since operation " + operations);
        }
        if (operations == failAt) {
            inPart.run();
            throw new PlannedException("operation " + operations + " fails");
        }
        whole.run();
    }

    private void reach(int operation) {
        if (operation == momentAt) {
            momentAt = 0;
            then.run();
        }
    }

    private void runIfAwaited(String operation) {
        if (!awaited.isEmpty() && operation.startsWith(awaited)) {
            awaited = "";
            then.run();
        }
    }

    private void checkSpaceAt() throws IOException {
        if (operations + 1 == noSpaceAt) {
            operations++;
            failed = "create";
            throw new NoSpaceException("the disk in memory finds no space at operation " + operations);
        }
    }

    private void read() throws IOException {
        checkPower();
        reads++;
        if (reads == failReadAt) {
            throw new PlannedException("read " + reads + " fails");
        }
    }

    private void checkPower() throws IOException {
        if (off) {
            throw new PlannedException("the power is off");
        }
    }

    // ---------------------------------------------------------------- names

    boolean isDirectory(Path path) {
        try {
            root.directory(path);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private Inode inode(Path path) throws IOException {
        if (root.parent(path).get(path) instanceof Inode inode) {
            return inode;
        }
        throw new IOException("a directory: " + path);
    }
}
