package dev.keelraft.host.internal.disk;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tells the application which groups this member should run and does not: see {@link HostOptions.Builder#onNewGroup}.
 * If a group was split, this class first stores what the new group begins with. Any thread may call all methods.
 */
public final class NewGroups {
    private static final Logger LOG = System.getLogger(NewGroups.class.getName());

    private final LogThread log;
    private final SnapshotFiles files;
    private final Executor background;
    private final LongPredicate runs;
    private final LongConsumer application;
    private final Clock clock;

    /** The groups that the application is starting, or that are being stored here. So no group is both. */
    private final Set<Long> claimed = new HashSet<>();

    /** The groups that were split off from a group that this member led, until they are started. */
    private final Set<Long> led = new HashSet<>();

    private final HeardGroups heard;

    /**
     * Knows of no group yet.
     *
     * @param background writes the files, and calls the application
     * @param runs returns whether a group runs on this member
     * @param application is notified of the groups
     * @param electionNanos the shortest election timeout
     */
    public NewGroups(
            LogThread log,
            SnapshotFiles files,
            Executor background,
            LongPredicate runs,
            LongConsumer application,
            long electionNanos,
            Clock clock) {
        this.log = log;
        this.files = files;
        this.background = background;
        this.runs = runs;
        this.application = application;
        this.heard = new HeardGroups(electionNanos, clock.nanos());
        this.clock = clock;
    }

    /**
     * What a group begins with on this member.
     *
     * @param group the id of the new group
     * @param point the members, and the place in the old log at which it was split. The new log continues there. So its
     *     new sessions, whose numbers are such places, get other numbers than those that it begins with
     * @param writer returns a writer of the state; called on the loop thread, before each attempt
     * @param isLedHere whether this member leads the group that was split
     */
    public record Beginning(long group, Snapshot point, Supplier<SnapshotWriter> writer, boolean isLedHere) {}

    /**
     * Stores what a group begins with, unless the member has the group already: a split that is in the log is executed
     * again after a restart.
     *
     * @param done hears on the log's thread whether the member has the group now. Otherwise try again
     */
    public void store(Beginning beginning, Consumer<Boolean> done) {
        long group = beginning.group();
        boolean isHere = log.has(group);
        boolean isClaimed;
        synchronized (this) {
            isHere |= runs.test(group);
            isClaimed = !isHere && claimed.add(group);
        }
        if (!isClaimed) {
            done.accept(isHere);
            return;
        }
        SnapshotWriter writer = beginning.writer().get();
        try {
            background.execute(() -> write(beginning, writer, done));
        } catch (RejectedExecutionException e) {
            // The host is about to stop.
            release(group);
        }
    }

    private void write(Beginning beginning, SnapshotWriter writer, Consumer<Boolean> done) {
        long group = beginning.group();
        try {
            Stored stored = files.write(group, beginning.point(), writer);
            log.begin(group, stored, log.prepare(group, stored.file()), begun -> {
                if (begun && beginning.isLedHere()) {
                    hasLed(group);
                }
                release(group);
                done.accept(begun);
                if (begun) {
                    LOG.log(
                            Level.INFO,
                            "group " + group + " begins with " + stored.file().bytes()
                                    + " bytes of a group that was split");
                    tell(group);
                }
            });
        } catch (Throwable e) {
            // Errors too: the memory may be too small for this now, and sufficient the next time.
            LOG.log(Level.ERROR, "group " + group + " was split off, and cannot be stored yet", e);
            release(group);
            done.accept(false);
        }
    }

    private void tell(long group) {
        try {
            background.execute(() -> {
                try {
                    application.accept(group);
                } catch (Throwable e) {
                    LOG.log(Level.ERROR, "the application has not started group " + group, e);
                }
            });
        } catch (RejectedExecutionException e) {
            // The host is about to stop. After its next start, the application finds the group in the log.
        }
    }

    private synchronized void hasLed(long group) {
        led.add(group);
    }

    /**
     * Notes that the application is starting a group. {@link #release} must follow.
     *
     * @throws IllegalStateException if the group is being stored, or started by another thread
     */
    public synchronized void claim(long group) {
        reserve(group);
        heard.started(group, clock.nanos());
    }

    /** As {@link #claim}, for a group that the application deletes. */
    public synchronized void claimToDelete(long group) {
        reserve(group);
        heard.forget(group);
        led.remove(group);
    }

    private void reserve(long group) {
        if (!claimed.add(group)) {
            throw new IllegalStateException(
                    "group " + group + " is already beginning on this member, or is being deleted");
        }
    }

    /** The group runs now, or it does not begin any more. */
    public synchronized void release(long group) {
        claimed.remove(group);
    }

    /** Returns once whether a group was split off from one that this member has led. */
    public synchronized boolean wasLed(long group) {
        return led.remove(group);
    }

    /** Notes a message for a group that this member does not run, and has not left. */
    public void heard(long group, Message message) {
        if (!isOfLeader(message) || log.hasRemoved(group)) {
            return;
        }
        boolean hasData = log.hasRecovered(group);
        synchronized (this) {
            if (claimed.contains(group) || runs.test(group) || !heard.isDue(group, hasData, clock.nanos())) {
                return;
            }
        }
        LOG.log(Level.INFO, "a leader sends messages for group " + group + ", which this member does not run");
        tell(group);
    }

    private static boolean isOfLeader(Message message) {
        return message.type() == MessageType.APPEND || message.type() == MessageType.HEARTBEAT;
    }

    /**
     * Notes a message for a group that this member has deleted, or was removed from.
     *
     * @return the number with which to ask the sender whether it has added this member again; empty for no question
     */
    public synchronized OptionalLong heardAgain(long group, Message message, LongSupplier random) {
        return isOfLeader(message) && !claimed.contains(group)
                ? heard.question(group, random, clock.nanos())
                : OptionalLong.empty();
    }

    /** Takes the answer to a question of {@link #heardAgain} that says yes. */
    public void addedAgain(long group, long question) {
        synchronized (this) {
            if (!heard.isConfirmed(group, question, clock.nanos())) {
                return;
            }
        }
        LOG.log(Level.INFO, "this member was added to group " + group + " again");
        tell(group);
    }
}
