package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;

import dev.keelraft.Ready;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.model.Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Applies the committed entries of a group in their order, and not longer than a turn may take. The rest waits for the
 * next turn of the group, and the other groups get theirs in between. Belongs to the loop thread. The kernel bounds how
 * much can wait.
 *
 * <p>Commands are executed on the loop thread, because handing them to another thread and back takes longer than a
 * usual command. A slow command would hold up all groups of that thread. So a group whose commands are slow gets a
 * thread of its own, as long as they are. The host measures this itself: an application cannot always know it before,
 * for example if its own disk becomes slow. A group without others stays there: while a JVM compiles its code, nearly
 * every command is slow for a moment. It moves only when it is far behind, because its commands then delay each
 * acknowledgement, which the leader may need for its quorum.
 *
 * <p>While commands are away on that thread, nothing else looks at the state: reads, snapshots and changes of the
 * members wait until they are back. They are away for about the time of a turn, or for one entry.
 *
 * <p>A turn can end inside a {@link Batch}, so that a slow one stops no heartbeat. Nothing else looks at the state then
 * either. The clients get their answers as the commands are executed. The same holds after an {@link Overrun}, until the
 * group has {@linkplain #resume settled} it.
 */
public final class Applier {
    /** How long a group may apply entries before the others get their turn. */
    public static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** A command that takes longer is slow. */
    public static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * Slow commands may take one part of the time in so many. When a group has taken a tick more than that, it gets a
     * thread of its own.
     */
    private static final int PARTS = 100;

    /**
     * What a group can owe at most, in ticks. So it returns after 600 ticks without a slow command, which is usually a
     * minute.
     */
    private static final int MOST_TICKS_OWED = 6;

    private static final CompletableFuture<Boolean> NONE_AWAY = CompletableFuture.completedFuture(true);

    /** The group whose entries these are. */
    public interface Group {
        /**
         * Applies an entry.
         *
         * @param outcome what the application has done with it; null if the entry has no command
         */
        void apply(Entry entry, @Nullable Execution outcome);

        /** A command of a batch is executed, and others follow. The outcome of the last one comes with the entry. */
        void executed(Execution outcome);

        /**
         * Returns whether a snapshot has arrived that has the effect of an entry, while the state
         * is not {@linkplain ReplicatedState#isPresent present}.
         */
        boolean covers(Entry entry);

        /** Gives the state up, for a reason from {@link ReplicatedState#objectionTo}. */
        void giveUp(String reason);

        /**
         * All committed entries of a Ready are applied. Each command of a batch counts, and each other entry as one.
         */
        void applied(Ready ready, int commands);

        /** Returns whether the host has other groups, which slow commands could hold up. */
        boolean sharesLog();

        /** Runs something on the loop thread, later. Any thread. If it fails, the group ends. */
        void runLater(Runnable task);

        /** Ends the group, because a command has thrown something on another thread. */
        void fail(Throwable thrown);

        /** The commands of the group move to a thread of their own, or back. */
        void moved(boolean toOwnThread);
    }

    private final Group group;
    private final AppliedState state;
    private final long tickNanos;
    private final Clock clock;
    private final Executor ownThread;

    /** The Readys whose committed entries are not all applied, and how many of the first one are. */
    private final ArrayDeque<Ready> readys = new ArrayDeque<>(1);

    private int next;

    /** How many commands of the next entry are executed, and of the entries before it in its Ready. */
    private int position;

    private int commands;

    /** When the time of this turn is over, and whether it has applied an entry, as each turn does. */
    private long deadline;

    private boolean hasApplied;

    /** The time that slow commands have taken beyond what they may take. */
    private long owedNanos;

    private boolean hasOwnThread;
    private boolean isFarBehind;

    /** Completes when the commands that have left last are executed. */
    private CompletableFuture<Boolean> executed = NONE_AWAY;

    private boolean isAway;
    private boolean awaitsGroup;

    /** Read by the group's own thread. */
    private volatile boolean isStopped;

    /**
     * Begins without entries.
     *
     * @param ownThread executes slow commands. It gets the next ones of this group when it has executed the last ones
     */
    public Applier(Group group, AppliedState state, long tickNanos, Clock clock, Executor ownThread) {
        this.group = group;
        this.state = state;
        this.tickNanos = tickNanos;
        this.clock = clock;
        this.ownThread = ownThread;
    }

    /** Begins a turn. */
    public void begin() {
        deadline = clock.nanos() + TURN_NANOS;
        hasApplied = false;
    }

    /** Adds the committed entries of a Ready, if it has any. */
    public void add(Ready ready) {
        if (!ready.committedEntries().isEmpty()) {
            readys.add(ready);
        }
    }

    /** Returns whether all entries are applied. */
    public boolean isEmpty() {
        return readys.isEmpty();
    }

    /** Returns whether nothing else may use the state: commands are on another thread, or a batch is half executed. */
    public boolean isBusy() {
        return isAway || position > 0 || state.held() != null;
    }

    /** Returns the command that waits for {@link #resume}; null if none does. */
    public @Nullable Overrun unsettled() {
        return awaitsGroup ? state.held() : null;
    }

    /** Continues with the {@link #unsettled} command: see {@link StoreHooks#settle}. */
    public void resume(boolean isRefused) {
        state.state().settle(requireNonNull(unsettled()), isRefused);
        awaitsGroup = false;
    }

    /** Returns whether {@link #run} has something to do. */
    public boolean canRun() {
        return !isAway
                && !awaitsGroup
                && !readys.isEmpty()
                && (state.state().isPresent()
                        || group.covers(readys.element().committedEntries().get(next)));
    }

    /** Begins no further command. Returns what completes when no other thread executes one any more. */
    public CompletableFuture<Boolean> stop() {
        isStopped = true;
        return executed;
    }

    /** Lets a tick pass. */
    public void tick() {
        owedNanos = Math.max(0, owedNanos - tickNanos / PARTS);
        if (hasOwnThread && owedNanos == 0) {
            move(false);
        }
    }

    /** Notes whether this member has a long and lasting backlog of committed entries. */
    public void setFarBehind(boolean isFarBehind) {
        this.isFarBehind = isFarBehind;
    }

    private void owe(long nanos) {
        owedNanos = Math.min(owedNanos + nanos, MOST_TICKS_OWED * tickNanos);
        if (!hasOwnThread && owedNanos >= tickNanos && (group.sharesLog() || isFarBehind)) {
            move(true);
        }
    }

    private void move(boolean toOwnThread) {
        hasOwnThread = toOwnThread;
        group.moved(toOwnThread);
    }

    /** Applies entries until there are none, or the time of the turn is over, or the next ones are away. */
    public void run() {
        while (canRun() && !isStopped) {
            long now = clock.nanos();
            if (hasApplied && now - deadline >= 0) {
                return;
            }
            hasApplied = true;
            List<Entry> entries = readys.element().committedEntries();
            Entry entry = entries.get(next);
            if (!isCommand(entry) || !state.state().isPresent()) {
                apply(entry, null);
                continue;
            }
            Optional<String> objection =
                    isBusy() ? Optional.empty() : state.state().objectionTo(entry);
            if (objection.isPresent()) {
                group.giveUp(objection.get());
            } else if (hasOwnThread && (position == 0 || state.held() != null)) {
                sendAway(entries);
            } else {
                execute(entry, now);
            }
        }
    }

    /* The callbacks of clients run afterwards, so that their time does not count for the commands. */
    private void execute(Entry entry, long begin) {
        boolean continues = position > 0;
        int count = state.state().commandsIn(entry);
        List<Execution> earlier = count == 1 ? List.of() : new ArrayList<>();
        Execution last = null;
        long now = begin;
        try {
            do {
                Execution outcome = state.execute(entry, position == 0);
                position++;
                long end = clock.nanos();
                owe(slowPart(end - now));
                now = end;
                if (position == count) {
                    last = outcome;
                } else {
                    earlier.add(outcome);
                }
            } while (last == null && now - deadline < 0 && !isStopped);
        } catch (Overrun overrun) {
            awaitsGroup = true;
            owe(slowPart(clock.nanos() - now));
        } finally {
            // Even if a later command has thrown something, as if each had its own entry.
            earlier.forEach(group::executed);
        }
        if (last != null) {
            position = 0;
            // Otherwise turn after turn could end inside a batch, and no read would be served.
            deadline = continues ? now : deadline;
            apply(entry, last);
        }
    }

    private static long slowPart(long nanos) {
        return nanos > SLOW_NANOS ? nanos : 0;
    }

    private static boolean isCommand(Entry entry) {
        // The first entry of a leader is empty.
        return !entry.type().isConfChange() && entry.payloadBytes() > 0;
    }

    private void apply(Entry entry, @Nullable Execution outcome) {
        commands += outcome == null ? 1 : state.state().commandsIn(entry);
        group.apply(entry, outcome);
        Ready ready = readys.element();
        if (++next == ready.committedEntries().size()) {
            int count = commands;
            next = 0;
            commands = 0;
            readys.remove();
            group.applied(ready, count);
        }
    }

    /* A batch leaves alone, so that its early answers overtake no others. */
    private void sendAway(List<Entry> entries) {
        int end = next;
        while (end < entries.size()
                && isCommand(entries.get(end))
                && state.state().commandsIn(entries.get(end)) == 1) {
            end++;
        }
        List<Entry> leaving = entries.subList(next, Math.max(end, next + 1));
        state.lend();
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        isAway = true;
        executed = done;
        ownThread.execute(() -> {
            Runnable report = new Trip(leaving).run();
            done.complete(true);
            group.runLater(report);
        });
    }

    /** The work of the group's own thread. */
    private final class Trip {
        private final List<Entry> entries;

        /** The outcome of the last command of each entry. */
        private final List<Execution> outcomes = new ArrayList<>();

        private long now = clock.nanos();
        private long slowNanos;

        /** How many commands of the present entry are executed. */
        private int done = position;

        Trip(List<Entry> entries) {
            this.entries = entries;
        }

        /** Returns what the loop thread must do next. What is thrown counts as if that thread had met it. */
        Runnable run() {
            long begin = now;
            try {
                do {
                    if (!execute(entries.get(outcomes.size()))) {
                        return () -> {};
                    }
                } while (outcomes.size() < entries.size()
                        && now - begin < TURN_NANOS
                        && state.state()
                                .objectionTo(entries.get(outcomes.size()))
                                .isEmpty());
                state.state().commit();
                return this::takeBack;
            } catch (Overrun overrun) {
                return () -> {
                    awaitsGroup = true;
                    takeBack();
                };
            } catch (Throwable thrown) {
                return () -> group.fail(thrown);
            }
        }

        /** Returns false if the group has ended in the middle of a batch. */
        private boolean execute(Entry entry) {
            int count = state.state().commandsIn(entry);
            while (done < count - 1) {
                List<Execution> earlier = new ArrayList<>();
                try {
                    for (long begin = now; done < count - 1 && now - begin < TURN_NANOS; done++) {
                        earlier.add(executeNext(entry, done == 0));
                    }
                } finally {
                    group.runLater(() -> earlier.forEach(group::executed));
                }
                if (isStopped) {
                    return false;
                }
            }
            outcomes.add(executeNext(entry, done == 0));
            done = 0;
            return true;
        }

        private Execution executeNext(Entry entry, boolean isFirst) {
            Execution outcome = state.execute(entry, isFirst);
            long end = clock.nanos();
            slowNanos += slowPart(end - now);
            now = end;
            return outcome;
        }

        private void takeBack() {
            isAway = false;
            position = done;
            state.takeBack();
            for (int i = 0; i < outcomes.size(); i++) {
                apply(entries.get(i), outcomes.get(i));
            }
            owe(slowNanos);
        }
    }
}
