package dev.keelraft.wal.testkit;

import dev.keelraft.testkit.internal.Directory;
import dev.keelraft.testkit.internal.Inode;
import dev.keelraft.testkit.internal.Node;
import dev.keelraft.testkit.internal.PowerLoss;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileStore;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;

/** The files of a disk, and the faults that are planned for its next operations. */
final class Device {
    /** A planned failure. */
    static class SimulatedException extends IOException {
        private static final long serialVersionUID = 1L;

        SimulatedException(String text) {
            super(text);
        }
    }

    /** Has the text of the operating system, by which programs recognise a full disk. */
    static final class FullException extends SimulatedException {
        private static final long serialVersionUID = 1L;

        FullException() {
            super("No space left on device");
        }
    }

    private final Directory root = new Directory();
    private final FileStore store;

    /** The background threads of the running process. */
    private final List<BackgroundJobs> threads = new ArrayList<>();

    /**
     * The log remembers the keys of locked files for the whole JVM, and a killed process unlocks nothing. So each process
     * sees new keys, which do not keep the files in memory.
     */
    private final IdentityHashMap<Node, Object> keys = new IdentityHashMap<>();

    private int process;
    private boolean off;
    private long capacity = Long.MAX_VALUE;
    private Random faults = new Random(0);

    // Each counts the operations until its fault; 0 or less for none.
    private long powerLossIn;
    private long changeFailsIn;
    private long readFailsIn;

    Device(FileStore store) {
        this.store = store;
    }

    FileStore store() {
        return store;
    }

    /** Lets jobs run before each operation that changes the disk, until the process ends. */
    void start(BackgroundJobs thread) {
        threads.add(thread);
    }

    Directory root() {
        return root;
    }

    Object keyOf(Node node) {
        return keys.computeIfAbsent(node, any -> new Object());
    }

    /** Returns the number of the running process. The files of earlier ones are closed. */
    int process() {
        return process;
    }

    boolean isOff() {
        return off;
    }

    void kill() {
        process++;
        keys.clear();
        threads.clear();
    }

    void losePower(PowerLoss loss) {
        kill();
        root.crash(loss);
        off = false;
    }

    void losePowerIn(int changes, long seed) {
        powerLossIn = changes;
        faults = new Random(seed);
    }

    void failChangeIn(int changes, long seed) {
        changeFailsIn = changes;
        faults = new Random(seed);
    }

    void failReadIn(int reads) {
        readFailsIn = reads;
    }

    void fill(boolean full) {
        capacity = full ? root.bytes() : Long.MAX_VALUE;
    }

    void heal() {
        powerLossIn = 0;
        changeFailsIn = 0;
        readFailsIn = 0;
        fill(false);
    }

    Device copy() {
        Device copy = new Device(store);
        root.copyInto(copy.root, new IdentityHashMap<>());
        return copy;
    }

    /** Counts an operation that reads. */
    void read() throws IOException {
        checkPower();
        if (--readFailsIn == 0) {
            throw new SimulatedException("simulated failure of a read");
        }
    }

    void write(Inode file, ByteBuffer from, long position) throws IOException {
        maybeRunJobs();
        long growth = file.bytesToAllocate(position, from.remaining());
        if (growth > 0 && capacity != Long.MAX_VALUE && growth > capacity - root.bytes()) {
            checkPower();
            throw new FullException();
        }
        change(
                () -> file.write(from, position),
                () -> file.write(from.slice(from.position(), faults.nextInt(from.remaining() + 1)), position));
    }

    void sync(Node node) throws IOException {
        if (node instanceof Inode file) {
            maybeRunJobs();
            change(file::persist, () -> file.persistSomeAndForgetTheRest(faults));
        } else {
            change(((Directory) node)::sync);
        }
    }

    /** Makes a change that happens completely or not at all, even if it fails. */
    void change(Runnable whole) throws IOException {
        maybeRunJobs();
        change(whole, () -> perhaps(whole));
    }

    private void maybeRunJobs() {
        threads.forEach(BackgroundJobs::maybeRun);
    }

    private void change(Runnable whole, Runnable inPart) throws IOException {
        checkPower();
        if (--powerLossIn == 0) {
            off = true;
            perhaps(whole);
            checkPower();
        }
        if (--changeFailsIn == 0) {
            inPart.run();
            throw new SimulatedException("simulated failure of a write or a sync");
        }
        whole.run();
    }

    private void perhaps(Runnable change) {
        if (faults.nextBoolean()) {
            change.run();
        }
    }

    private void checkPower() throws IOException {
        if (off) {
            throw new SimulatedException("simulated power loss");
        }
    }
}
