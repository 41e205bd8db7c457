package dev.keelraft.host.internal.threads;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jctools.queues.varhandle.MpscUnboundedVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The tasks that other threads have for a thread of the host. Their number and their bytes are bounded, so that a flood
 * of requests ends in refusals and not in an exhausted heap.
 */
public final class Inbox {
    /** Something to do on the loop thread. */
    public interface Task {
        void run();

        /** Runs instead of {@link #run} if the loop thread has ended, to answer the client that waits for the task. */
        default void abandon() {}

        /** Returns a task that a client waits for. */
        static Task of(Runnable run, Runnable abandon) {
            return new Task() {
                @Override
                public void run() {
                    run.run();
                }

                @Override
                public void abandon() {
                    abandon.run();
                }
            };
        }
    }

    private record Item(Task task, long bytes) {}

    /**
     * How many tasks may wait. At 100,000 tasks a second, this is the work of two thirds of a second. When a member
     * starts again, thousands of groups have messages for each other at the same time.
     */
    public static final int MAX_TASKS = 65_536;

    /**
     * How many bytes the tasks may hold: twice what a leader sends a follower without an answer, and room for clients.
     */
    static final long MAX_BYTES = 192L << 20;

    private static final int CHUNK_TASKS = 1024;

    private final MpscUnboundedVarHandleArrayQueue<Item> queue = new MpscUnboundedVarHandleArrayQueue<>(CHUNK_TASKS);
    private final AtomicLong bytes;

    /** Wakes the owner up. */
    private final Runnable wakeUp;

    private volatile @Nullable Thread owner;

    /** Whether the owner is about to sleep. A thread that adds a task then wakes it up. */
    private volatile boolean idle;

    private volatile boolean closed;

    /** Creates an inbox for a thread that waits for tasks with {@link #await}. */
    public Inbox() {
        this(new AtomicLong());
    }

    private Inbox(AtomicLong bytes) {
        this.bytes = bytes;
        this.wakeUp = () -> LockSupport.unpark(owner);
    }

    /**
     * Creates an inbox for an owner that calls {@link #askForWakeUp} before it waits, and that {@code wakeUp} wakes up.
     */
    public Inbox(Runnable wakeUp) {
        this.bytes = new AtomicLong();
        this.wakeUp = wakeUp;
    }

    /**
     * Creates an inbox for another thread of the same host. The tasks of both together hold no more bytes than those of
     * one may.
     */
    public Inbox another() {
        return new Inbox(bytes);
    }

    /**
     * Adds a task that may be refused: a client gets an error, or the message of a member is lost.
     *
     * @param size how many bytes the task holds
     * @return whether there was room
     */
    public boolean offer(Task task, long size) {
        if (queue.size() >= MAX_TASKS || bytes.get() + size > MAX_BYTES) {
            return false;
        }
        return put(new Item(task, size));
    }

    /**
     * Adds a task that must not be lost, even if the inbox is full: the result of work that the owner has begun, and
     * whose amount the owner bounds.
     *
     * @return false if the inbox is closed
     */
    public boolean add(Task task) {
        return put(new Item(task, 0));
    }

    /** Counts bytes that wait for the loop thread in another place, unless there are too many. */
    public boolean reserve(long size) {
        long after = bytes.addAndGet(size);
        if (after > MAX_BYTES && after > size) {
            release(size);
            return false;
        }
        return true;
    }

    /** Takes {@link #reserve} back. */
    public void release(long size) {
        bytes.addAndGet(-size);
    }

    private boolean put(Item item) {
        if (closed || !queue.offer(item)) {
            return false;
        }
        bytes.addAndGet(item.bytes);
        if (idle) {
            wakeUp();
        }
        return true;
    }

    /** Removes the next task, on the loop thread; returns null if there is none. */
    public @Nullable Task poll() {
        Item item = queue.poll();
        if (item == null) {
            return null;
        }
        bytes.addAndGet(-item.bytes);
        return item.task;
    }

    /** Returns whether no task waits. */
    public boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Sleeps on the loop thread until there is a task, or the time is over. It may return early. */
    public void await(long nanos) {
        owner = Thread.currentThread();
        // A thread that adds a task from here on sees that it must wake the owner up. An earlier task is in the queue.
        idle = true;
        if (queue.isEmpty() && nanos > 0) {
            // An interrupt that code of the user has left would end each wait at once.
            Thread.interrupted();
            LockSupport.parkNanos(this, nanos);
        }
        idle = false;
    }

    /** Asks to be woken up for the next task. Returns false if there is a task already. */
    public boolean askForWakeUp() {
        idle = true;
        return queue.isEmpty();
    }

    /** Wakes the loop thread up, without a task. */
    public void wakeUp() {
        idle = false;
        wakeUp.run();
    }

    /** Returns whether the inbox takes no more tasks. */
    public boolean isClosed() {
        return closed;
    }

    /**
     * Takes no more tasks, and abandons those that are there. The loop thread calls this when it ends. A task that is
     * added at the same moment may be neither run nor abandoned; {@code Deadlines} answers its client.
     */
    public void close() {
        closed = true;
        for (Task task = poll(); task != null; task = poll()) {
            task.abandon();
        }
    }
}
