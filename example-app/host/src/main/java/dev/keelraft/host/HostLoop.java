package dev.keelraft.host;

import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * A thread of the host: it alone touches the kernels of its groups, their states and the requests that wait. A host has one or more of these;
 * see {@link HostLoops}.
 *
 * <p>One turn takes the tasks that have arrived, lets a tick pass if one is due, and then lets each group work that has been touched. A
 * group that has more to do than {@linkplain Applier#TURN_NANOS a turn may take} works on in the next turn, after the others. {@link
 * RestingGroups} get no ticks. A group that fails ends alone; the others go on.
 */
final class HostLoop {
    private static final Logger LOG = System.getLogger(HostLoop.class.getName());

    /** How many tasks one turn takes if no tick is due. It bounds how large a batch becomes. */
    private static final int TASKS_PER_TURN = 1024;

    /** How many groups may begin in one turn. More would make turns long, and the first command of a group needs about twenty turns. */
    private static final int BEGINNINGS_PER_TURN = 16;

    private final Inbox inbox;
    private final LogThread log;
    private final AddressBook addresses;
    private final MovedMembers moved;
    private final Timing timing;
    private final RestingGroups groups;
    private final int logSegments;
    private final Consumer<Throwable> onFailure;
    private final DiskRoom disk;
    private final OldSegments oldSegments;

    /** Whether this thread also does what is to be done once for the whole host. */
    private final boolean isFirst;

    /** The groups that have been touched since their last turn. */
    private final ArrayDeque<GroupLoop<?, ?, ?>> due = new ArrayDeque<>();

    /** The groups that take part from one of the next turns on. */
    private final Queue<GroupLoop<?, ?, ?>> arrived = new ConcurrentLinkedQueue<>();

    private final Foundings foundings = new Foundings(this::takePart);

    private List<GroupMember> lastMembers = List.of();

    /** When the next tick is due, as {@link System#nanoTime}. */
    private long nextTick;

    /** When the next batch of {@link Recoveries} is due. */
    private long nextBatch;

    private volatile boolean stopping;

    /**
     * Does nothing before {@link #run}.
     *
     * @param timing the length of a tick, and the time between two attempts on a full disk
     * @param groups without any group yet
     * @param logSegments how many segments the log may have with few groups: see {@link OldSegments}
     * @param onFailure hears first what a group has failed with
     */
    HostLoop(
            Inbox inbox,
            LogThread log,
            AddressBook addresses,
            MovedMembers moved,
            Timing timing,
            RestingGroups groups,
            int logSegments,
            Consumer<Throwable> onFailure) {
        this.inbox = inbox;
        this.log = log;
        this.addresses = addresses;
        this.moved = moved;
        this.timing = timing;
        this.groups = groups;
        this.logSegments = logSegments;
        this.onFailure = onFailure;
        this.disk = new DiskRoom(log, inbox, timing.electionTicks());
        this.oldSegments = new OldSegments(log, inbox, groups, logSegments, timing.electionTicks());
        this.isFirst = true;
    }

    private HostLoop(HostLoop first) {
        this.inbox = first.inbox.another();
        this.log = first.log;
        this.addresses = first.addresses;
        this.moved = first.moved;
        this.timing = first.timing;
        this.groups = first.groups.another();
        this.logSegments = first.logSegments;
        this.onFailure = first.onFailure;
        this.disk = first.disk.another(inbox);
        this.oldSegments = new OldSegments(log, inbox, groups, logSegments, timing.electionTicks());
        this.isFirst = false;
    }

    /** Returns another thread of the same host, with the same log, and without groups. */
    HostLoop another() {
        return new HostLoop(this);
    }

    /**
     * Runs until {@link #stop} is called, or something fails that all groups need. In both cases all clients get an answer.
     *
     * @throws RuntimeException what has failed: a {@code WalException}, or a defect
     */
    void run() {
        try {
            begin(System.nanoTime());
            Worker worker = Worker.current();
            while (!stopping) {
                failWithLog();
                worker.works();
                turn(System.nanoTime());
                worker.waits();
                inbox.await(isDue() ? 0 : nextTurn() - System.nanoTime());
            }
        } finally {
            end();
        }
    }

    /** Begins to count time. Only for a caller that turns the loop by hand, as all public steps of {@link #run}. */
    void begin(long nowNanos) {
        nextTick = nowNanos + timing.tickNanos();
        nextBatch = nowNanos;
    }

    /**
     * Does one turn.
     *
     * <p>If a tick is due, the turn first takes all tasks that have arrived. So a heartbeat that waits in the inbox counts, and a member
     * that is busy does not believe that its leader is gone.
     */
    void turn(long nowNanos) {
        for (int i = 0; i < BEGINNINGS_PER_TURN && !arrived.isEmpty(); i++) {
            add(arrived.remove());
        }
        boolean tick = nowNanos - nextTick >= 0;
        takeTasks(tick ? Inbox.MAX_TASKS : TASKS_PER_TURN);
        if (tick) {
            tick(nowNanos);
        }
        if (nowNanos - nextBatch >= 0) {
            nextBatch = nowNanos + Recoveries.pauseNanos(timing);
            groups.recoveries().nextBatch();
        }
        groups.recover();
        for (int left = due.size(); left > 0; left--) {
            GroupLoop<?, ?, ?> group = due.remove();
            group.isDue = false;
            guard(group, group::turn);
            groups.turned(group);
        }
    }

    /** Returns whether a group waits for its next turn. */
    boolean isDue() {
        return !due.isEmpty() || !arrived.isEmpty() || groups.canRecover();
    }

    /** Returns when the next turn is due if no task arrives, as {@link System#nanoTime}. */
    long nextTurn() {
        return groups.recoveries().pauses() && nextBatch - nextTick < 0 ? nextBatch : nextTick;
    }

    /** Returns whether {@link #stop} was called. */
    boolean isStopping() {
        return stopping;
    }

    /** Ends all groups, which answers all clients. */
    void end() {
        stopping = true;
        groups.all().forEach(group -> group.end(Optional.empty()));
        foundings.all().forEach(group -> group.end(Optional.empty()));
        endArrived();
    }

    /** Ends {@link #run} soon. Any thread. */
    void stop() {
        stopping = true;
        inbox.wakeUp();
    }

    /** Adds a group, which takes part from the next turn on, if it does not yet. */
    void add(GroupLoop<?, ?, ?> group) {
        if (!group.hasBegun && !group.hasEnded()) {
            group.hasBegun = true;
            proceed(group, group::begin);
            group.founding().ifPresentOrElse(founding -> foundings.add(group, founding), () -> takePart(group));
        }
    }

    private void takePart(GroupLoop<?, ?, ?> group) {
        groups.add(group);
        touch(group);
    }

    /**
     * Adds a group, which takes part from one of the next turns on. Any thread. There may be more groups at once than the inbox has room for.
     */
    void addLater(GroupLoop<?, ?, ?> group) {
        arrived.add(group);
        if (inbox.isClosed()) {
            endArrived();
        } else {
            inbox.wakeUp();
        }
    }

    /** Takes no more groups and tasks, when the loop has ended. */
    void close() {
        inbox.close();
        endArrived();
    }

    private void endArrived() {
        for (GroupLoop<?, ?, ?> group = arrived.poll(); group != null; group = arrived.poll()) {
            group.end(Optional.empty());
        }
    }

    /** Tells the leaders here that messages to a member are being lost. */
    void reportUnreachable(long member) {
        groups.awake().forEach(group -> run(group, () -> group.node().reportUnreachable(member)));
    }

    /** Returns where other threads leave tasks for this one. */
    Inbox inbox() {
        return inbox;
    }

    /** Returns the groups of this thread. */
    RestingGroups groups() {
        return groups;
    }

    /** Returns the addresses of the members of all groups. */
    AddressBook addresses() {
        return addresses;
    }

    /** Returns the members that are no longer at their stored addresses. */
    MovedMembers moved() {
        return moved;
    }

    /** Returns an equal list. Most groups have the same members, and need no list of their own. */
    List<GroupMember> shared(List<GroupMember> members) {
        if (!members.isEmpty() && !members.equals(lastMembers)) {
            lastMembers = members;
        }
        return members.isEmpty() ? members : lastMembers;
    }

    /** Returns what hears of this host. */
    HostListener listener() {
        return log.listener();
    }

    /** Returns the room on the disk, which all groups share. */
    DiskRoom disk() {
        return disk;
    }

    /** Runs something that may give a group work. If it fails, the group ends. */
    void run(GroupLoop<?, ?, ?> group, Runnable task) {
        groups.disturb(group);
        proceed(group, task);
    }

    /** Runs the request of a client. Its group need not wait for its turn to begin. */
    void serve(GroupLoop<?, ?, ?> group, Runnable request) {
        add(group);
        if (group.founding().isPresent()) {
            foundings.awaits(group);
        }
        served(group);
        groups.prepareForClient(group);
        run(group, request);
    }

    /** Notes that a group works for a client of any member. A client of a group without a leader gains nothing if other groups wait. */
    void served(GroupLoop<?, ?, ?> group) {
        if (group.hasLeader()) {
            groups.recoveries().served();
        }
    }

    /** Runs something that continues the work of a group. The group gets a turn, but no ticks for it. */
    void proceed(GroupLoop<?, ?, ?> group, Runnable task) {
        guard(group, task);
        touch(group);
    }

    /** Gives a group a message. The last answers to the heartbeats of a leader that rests by now wake nobody. */
    void receive(GroupLoop<?, ?, ?> group, Message message) {
        add(group);
        if (Founding.isOurs(message) && Founding.isQuestion(message)) {
            answerFounder(group, message);
        }
        if (group.founding().isPresent()) {
            foundings.heard(group, message);
        } else if (!Founding.isOurs(message)) {
            step(group, message);
        }
    }

    private void answerFounder(GroupLoop<?, ?, ?> group, Message question) {
        try {
            group.answerFounder(question);
        } catch (Throwable thrown) {
            fail(group, thrown);
        }
    }

    private void step(GroupLoop<?, ?, ?> group, Message message) {
        if (!group.rest.isResting || message.type() != MessageType.HEARTBEAT_RESPONSE) {
            groups.prepareFor(group, message.type());
            proceed(group, () -> group.step(message));
        }
    }

    /** Runs something for a group on the host's thread, later. Any thread. See {@link Inbox#offer}. */
    boolean offer(GroupLoop<?, ?, ?> group, Runnable task, long bytes) {
        return inbox.offer(() -> run(group, task), bytes);
    }

    /** Gives a group a turn, after all others that wait for theirs. */
    void touch(GroupLoop<?, ?, ?> group) {
        if (!group.isDue) {
            group.isDue = true;
            due.add(group);
        }
    }

    /** Runs something that gives a group no work. If it fails, the group ends. */
    void guard(GroupLoop<?, ?, ?> group, Runnable task) {
        // The host may have been closed by code of the user on this very thread.
        if (stopping) {
            group.end(Optional.empty());
        }
        if (group.hasEnded()) {
            return;
        }
        try {
            task.run();
        } catch (Throwable thrown) {
            fail(group, thrown);
        }
    }

    /** Ends a group because something was thrown. If the JVM may be damaged, it ends the host by throwing that again. */
    void fail(GroupLoop<?, ?, ?> group, Throwable thrown) {
        if (UserCode.isFatal(thrown)) {
            throw (Error) thrown;
        }
        if (stopping || group.hasEnded()) {
            group.end(Optional.empty());
            return;
        }
        onFailure.accept(thrown);
        LOG.log(Level.ERROR, "group " + group.group() + " stops on this member: " + thrown.getMessage(), thrown);
        group.end(Optional.of(thrown));
        // The host forgets it with the next tick, also if it rests.
        groups.disturb(group);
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
            addresses.tick();
            moved.tick();
            log.tick();
        }
        oldSegments.tick();
        foundings.tick(now);
        for (GroupLoop<?, ?, ?> group : groups.tick(addresses.members())) {
            run(group, () -> group.tick(now));
        }
        long next = nextTick + timing.tickNanos();
        nextTick = next - now > 0 ? next : now + timing.tickNanos();
    }

    /* Nothing that waits for the log would ever be done. */
    private void failWithLog() {
        Throwable failure = log.failure();
        if (failure instanceof Error error) {
            throw error;
        }
        if (failure != null) {
            throw failure instanceof RuntimeException runtime ? runtime : new IllegalStateException(failure);
        }
    }
}
