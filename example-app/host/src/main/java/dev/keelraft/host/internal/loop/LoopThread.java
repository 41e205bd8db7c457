package dev.keelraft.host.internal.loop;

import dev.keelraft.host.internal.disk.DiskSpace;
import dev.keelraft.host.internal.member.HostParts;
import dev.keelraft.host.internal.member.LoopParts;
import dev.keelraft.host.internal.member.WaiterShare;
import dev.keelraft.host.internal.quiescence.Quiescence;
import dev.keelraft.host.internal.quiescence.Recoveries;
import dev.keelraft.host.internal.state.Applier;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.host.internal.threads.Worker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * A thread of the host: it alone touches the kernels of its groups, their states and the requests that wait. A host has
 * one or more of these; see {@link LoopThreads}.
 *
 * <p>One turn takes the tasks that have arrived, lets a tick pass if one is due, and then lets each group work that has
 * been touched. A group that has more to do than {@linkplain Applier#TURN_NANOS a turn may take} works on in the next
 * turn, after the others. {@link Quiescence} get no ticks. A group that fails ends alone; the others continue.
 */
public final class LoopThread {
    /** How many tasks one turn takes if no tick is due. It bounds how large a batch becomes. */
    private static final int TASKS_PER_TURN = 1024;

    /**
     * How many groups may begin in one turn. More would make turns long, and the first command of a group needs about
     * twenty turns.
     */
    private static final int BEGINNINGS_PER_TURN = 16;

    /** A line is slow if a frame takes this part of a tick. */
    private static final int SLOW_PARTS_OF_TICK = 50;

    private final HostParts host;
    private final Inbox inbox;
    private final Quiescence groups;
    private final int logSegments;
    private final Consumer<Throwable> onFailure;
    private final DiskSpace disk;
    private final OldSegments oldSegments;

    /** Whether this thread also does what is to be done once for the whole host. */
    private final boolean isFirst;

    /** The groups that have been touched since their last turn. */
    private final ArrayDeque<ScheduledGroup> due = new ArrayDeque<>();

    /** The groups that take part from one of the next turns on. */
    private final Queue<ScheduledGroup> arrived = new ConcurrentLinkedQueue<>();

    /**
     * The members whose bytes are slow in this tick, and whether one frame has taken all of it. Other threads add them.
     */
    private final Map<Long, Boolean> slowSenders = new ConcurrentSkipListMap<>();

    private record Timer(long dueNanos, long number, Runnable task) {}

    private final PriorityQueue<Timer> timers = new PriorityQueue<>((a, b) ->
            a.dueNanos == b.dueNanos ? Long.compare(a.number, b.number) : Long.signum(a.dueNanos - b.dueNanos));

    private long timerCount;
    private final PendingBootstraps bootstraps = new PendingBootstraps();

    private final LoopParts parts;

    /** When the next tick is due, by the {@link Clock}. */
    private long nextTick;

    /** When the next batch of {@link Recoveries} is due. */
    private long nextBatch;

    private volatile boolean stopping;

    /**
     * Does nothing before {@link #run}.
     *
     * @param groups without any group yet
     * @param logSegments how many segments the log may have with few groups: see {@link OldSegments}
     * @param onFailure hears first what a group has failed with
     */
    public LoopThread(HostParts host, Inbox inbox, Quiescence groups, int logSegments, Consumer<Throwable> onFailure) {
        this(
                host,
                inbox,
                groups,
                logSegments,
                onFailure,
                new DiskSpace(host.log(), inbox, host.timing().electionTicks()),
                true);
    }

    private LoopThread(
            HostParts host,
            Inbox inbox,
            Quiescence groups,
            int logSegments,
            Consumer<Throwable> onFailure,
            DiskSpace disk,
            boolean isFirst) {
        this.host = host;
        this.inbox = inbox;
        this.groups = groups;
        this.logSegments = logSegments;
        this.onFailure = onFailure;
        this.disk = disk;
        this.parts = new LoopParts(inbox, disk, groups::count, groups.limits().fewest());
        this.oldSegments = new OldSegments(
                host.log(), inbox, groups, logSegments, host.timing().electionTicks());
        this.isFirst = isFirst;
    }

    /** Returns another thread of the same host, with the same log, and without groups. */
    public LoopThread another() {
        Inbox other = inbox.another();
        return new LoopThread(host, other, groups.another(), logSegments, onFailure, disk.another(other), false);
    }

    /**
     * Runs until {@link #stop} is called, or something fails that all groups need. In both cases all clients get an
     * answer.
     *
     * @throws RuntimeException what has failed: a {@code WalException}, or a defect
     */
    public void run() {
        try {
            begin(host.clock().nanos());
            Worker worker = Worker.current();
            while (!stopping) {
                failWithLog();
                worker.works();
                turn(host.clock().nanos());
                worker.waits();
                inbox.await(isDue() ? 0 : nextTurn() - host.clock().nanos());
            }
        } finally {
            end();
        }
    }

    /** Begins to count time. Only for a caller that turns the loop by hand, as all public steps of {@link #run}. */
    public void begin(long nowNanos) {
        nextTick = nowNanos + host.timing().tickNanos();
        nextBatch = nowNanos;
    }

    /**
     * Does one turn.
     *
     * <p>If a tick is due, the turn first takes all tasks that have arrived. So a heartbeat that waits in the inbox
     * counts, and a member that is busy does not believe that its leader is gone.
     */
    public void turn(long nowNanos) {
        WaiterShare waiters = parts.waiterShare();
        if (waiters == null) {
            work(nowNanos);
            return;
        }
        waiters.beginTurn(isIdle());
        boolean hasWork = !isIdle();
        work(nowNanos);
        waiters.endTurn(hasWork);
    }

    private boolean isIdle() {
        return inbox.isEmpty() && !isDue();
    }

    private void work(long nowNanos) {
        for (int i = 0; i < BEGINNINGS_PER_TURN && canBegin(); i++) {
            arrived.remove().begin();
        }
        boolean tick = nowNanos - nextTick >= 0;
        takeTasks(tick ? Inbox.MAX_TASKS : TASKS_PER_TURN);
        if (tick) {
            tick(nowNanos);
        }
        while (!timers.isEmpty() && nowNanos - timers.element().dueNanos >= 0) {
            timers.remove().task.run();
        }
        if (nowNanos - nextBatch >= 0) {
            nextBatch = nowNanos + Recoveries.pauseNanos(host.timing());
            groups.recoveries().nextBatch();
        }
        groups.recover();
        for (int left = due.size(); left > 0; left--) {
            due.remove().turn();
        }
    }

    private boolean canBegin() {
        return !arrived.isEmpty() && bootstraps.hasRoom();
    }

    /** Returns whether a group waits for its next turn. */
    public boolean isDue() {
        return !due.isEmpty() || canBegin() || groups.canRecover();
    }

    /** Returns when the next turn is due if no task arrives, by the {@link Clock}. */
    public long nextTurn() {
        long next = groups.recoveries().pauses() && nextBatch - nextTick < 0 ? nextBatch : nextTick;
        WaiterShare waiters = parts.waiterShare();
        next = waiters == null ? next : waiters.nextTurn(next);
        return timers.isEmpty() || next - timers.element().dueNanos < 0 ? next : timers.element().dueNanos;
    }

    /** Runs a task on this thread after some time. */
    void runAfter(long nanos, Runnable task) {
        timers.add(new Timer(host.clock().nanos() + nanos, timerCount++, task));
    }

    /** Returns whether {@link #stop} was called. */
    public boolean isStopping() {
        return stopping;
    }

    /** Ends all groups, which answers all clients. */
    public void end() {
        stopping = true;
        groups.all().forEach(group -> group.work().end(Optional.empty()));
        bootstraps.end();
        endArrived();
    }

    /** Ends {@link #run} soon. Any thread. */
    public void stop() {
        stopping = true;
        inbox.wakeUp();
    }

    /**
     * Adds a group, which takes part from one of the next turns on. Any thread. There may be more groups at once than
     * the inbox has room for.
     */
    void addLater(ScheduledGroup group) {
        arrived.add(group);
        if (inbox.isClosed()) {
            endArrived();
        } else {
            inbox.wakeUp();
        }
    }

    /** Takes no more groups and tasks, when the loop has ended. */
    public void close() {
        inbox.close();
        endArrived();
    }

    private void endArrived() {
        for (ScheduledGroup group = arrived.poll(); group != null; group = arrived.poll()) {
            group.driver().end(Optional.empty());
        }
    }

    /** Tells the leaders here that messages to a member are being lost. */
    void reportUnreachable(long member) {
        groups.awake().forEach(group -> group.scheduler().run(() -> group.reportUnreachable(member)));
    }

    /** See {@link dev.keelraft.host.TransportHandler#receiving}. Any thread. */
    void receiving(long member, Duration soFar) {
        if (soFar.toNanos() >= host.timing().tickNanos() / SLOW_PARTS_OF_TICK) {
            slowSenders.put(member, soFar.toNanos() >= host.timing().tickNanos());
        }
    }

    /** Returns where other threads leave tasks for this one. */
    public Inbox inbox() {
        return inbox;
    }

    /** Returns the groups of this thread. */
    public Quiescence groups() {
        return groups;
    }

    /** Returns the groups of this thread that are not bootstrapped yet. */
    PendingBootstraps bootstraps() {
        return bootstraps;
    }

    public HostParts host() {
        return host;
    }

    LoopParts parts() {
        return parts;
    }

    /** Gives a group a turn, after all others that wait for theirs. */
    void queue(ScheduledGroup group) {
        due.add(group);
    }

    /** Tells the application what a group has failed with. */
    void report(Throwable thrown) {
        onFailure.accept(thrown);
    }

    private void takeTasks(int max) {
        for (int i = 0; i < max; i++) {
            Inbox.Task task = inbox.poll();
            if (task == null) {
                return;
            }
            task.run();
        }
    }

    /* Ticks that the loop has missed, because the machine was busy or asleep, are not made up for. */
    private void tick(long now) {
        if (isFirst) {
            disk.tick();
            host.addresses().tick();
            host.moved().tick(host.addresses().members());
            host.greetings().tick(host.addresses().members());
            host.log().tick();
        }
        oldSegments.tick();
        bootstraps.tick(now);

        Map<Long, Boolean> slow = new TreeMap<>(slowSenders);
        slow.keySet().forEach(slowSenders::remove);
        slow.forEach(groups::receiving);
        groups.tick(host.addresses().members()).forEach(group -> group.tick(now));
        long next = nextTick + host.timing().tickNanos();
        nextTick = next - now > 0 ? next : now + host.timing().tickNanos();
    }

    /* Nothing that waits for the log would ever be done. */
    private void failWithLog() {
        Throwable failure = host.log().failure();
        if (failure instanceof Error error) {
            throw error;
        }
        if (failure != null) {
            throw failure instanceof RuntimeException runtime ? runtime : new IllegalStateException(failure);
        }
    }
}
