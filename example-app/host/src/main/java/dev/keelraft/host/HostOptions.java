package dev.keelraft.host;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** The settings of a {@link RaftHost}. */
public final class HostOptions {
    private final Duration tick;
    private final int electionTicks;
    private final int maxEntryBytes;
    private final long snapshotLogBytes;
    private final Duration requestTimeout;
    private final int loopThreads;
    private final ThreadFactory threads;
    private final Consumer<Throwable> onFailure;
    private final HostListener listener;
    private final Optional<Runnable> wakeUp;
    private final LongConsumer onNewGroup;
    private final RestingGroups.Limits limits;

    private HostOptions(Builder builder) {
        this.tick = builder.tick;
        this.electionTicks = builder.electionTicks;
        this.maxEntryBytes = builder.maxEntryBytes;
        this.snapshotLogBytes = builder.snapshotLogBytes;
        this.requestTimeout = builder.requestTimeout;
        this.loopThreads = builder.loopThreads;
        this.threads = builder.threads;
        this.onFailure = builder.onFailure;
        this.listener = builder.listener;
        this.wakeUp = builder.wakeUp;
        this.onNewGroup = builder.onNewGroup;
        this.limits = builder.limits;
    }

    /** Returns the settings that suit most hosts. */
    public static HostOptions defaults() {
        return builder().build();
    }

    /** Returns a builder with the default settings. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns a builder with these settings. */
    public Builder toBuilder() {
        Builder builder = builder();
        builder.tick = tick;
        builder.electionTicks = electionTicks;
        builder.maxEntryBytes = maxEntryBytes;
        builder.snapshotLogBytes = snapshotLogBytes;
        builder.requestTimeout = requestTimeout;
        builder.loopThreads = loopThreads;
        builder.threads = threads;
        builder.onFailure = onFailure;
        builder.listener = listener;
        builder.wakeUp = wakeUp;
        builder.onNewGroup = onNewGroup;
        builder.limits = limits;
        return builder;
    }

    /** Returns the time between two heartbeats of a leader. */
    public Duration tick() {
        return tick;
    }

    /** Returns the shortest election time-out, in ticks. */
    public int electionTicks() {
        return electionTicks;
    }

    /** Returns how many bytes an encoded command may have. */
    public int maxEntryBytes() {
        return maxEntryBytes;
    }

    /** Returns by how many bytes the log of a group grows between two snapshots. */
    public long snapshotLogBytes() {
        return snapshotLogBytes;
    }

    /** Returns how long a request waits if the caller names no time. */
    public Duration requestTimeout() {
        return requestTimeout;
    }

    /** Returns on how many threads the groups run, at most. */
    public int loopThreads() {
        return isTurnedByHand() ? 1 : loopThreads;
    }

    ThreadFactory threads() {
        return threads;
    }

    Consumer<Throwable> onFailure() {
        return onFailure;
    }

    HostListener listener() {
        return listener;
    }

    LongConsumer onNewGroup() {
        return onNewGroup;
    }

    RestingGroups.Limits limits() {
        return limits;
    }

    boolean isTurnedByHand() {
        return wakeUp.isPresent();
    }

    /** Returns what the application wants to hear when there is work; empty if the host has threads of its own. */
    Optional<Runnable> wakeUp() {
        return wakeUp;
    }

    /** Collects settings. */
    public static final class Builder {
        private Duration tick = Duration.ofMillis(100);
        private int electionTicks = 10;
        private int maxEntryBytes = 1 << 20;
        private long snapshotLogBytes = 64L << 20;
        private Duration requestTimeout = Duration.ofSeconds(5);
        private int loopThreads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        private ThreadFactory threads = new DaemonThreads();
        private Consumer<Throwable> onFailure = failure -> {};
        private HostListener listener = HostListener.NONE;
        private Optional<Runnable> wakeUp = Optional.empty();
        private LongConsumer onNewGroup = group -> {};
        private RestingGroups.Limits limits = RestingGroups.Limits.USUAL;

        private Builder() {}

        /** Sets the time between two heartbeats of a leader: 100 ms if this is not called. */
        public Builder tick(Duration duration) {
            if (duration.isNegative() || duration.isZero()) {
                throw new IllegalArgumentException("a tick must be longer than 0: " + duration);
            }
            tick = duration;
            return this;
        }

        /** Sets the shortest election time-out: 10 ticks if this is not called. */
        public Builder electionTicks(int ticks) {
            electionTicks = ticks;
            return this;
        }

        /** Sets how many bytes an encoded command may have: 1 MiB if this is not called. */
        public Builder maxEntryBytes(int bytes) {
            maxEntryBytes = bytes;
            return this;
        }

        /**
         * Sets by how many bytes the log of a group grows between two snapshots: 64 MiB if this is not called. A restart executes the
         * entries after the last snapshot again, so a lower value makes restarts faster, and the host writes more snapshots.
         */
        public Builder snapshotLogBytes(long bytes) {
            snapshotLogBytes = bytes;
            return this;
        }

        /** Sets how long a request waits if the caller names no time: 5 s if this is not called. */
        public Builder requestTimeout(Duration duration) {
            requestTimeout = duration;
            return this;
        }

        /**
         * Sets on how many threads the groups run, at most: half as many as there are processors if this is not called, because the log and the
         * network need some too. Each group belongs to one of these threads. A host with one group has one, whatever the setting.
         */
        public Builder loopThreads(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("a host needs at least one thread for its groups: " + count);
            }
            loopThreads = count;
            return this;
        }

        /** Sets where the host gets its threads from. They must be new threads, not those of a pool. */
        public Builder threads(ThreadFactory factory) {
            threads = factory;
            return this;
        }

        /**
         * Sets what hears first that a group or the whole host has failed. It is called on the thread that has failed, before anything
         * else, as little may work after an {@link OutOfMemoryError}.
         */
        public Builder onFailure(Consumer<Throwable> consumer) {
            onFailure = consumer;
            return this;
        }

        /**
         * Lets the host start no threads. It works only while the application calls {@link RaftHost#turn}.
         *
         * @param action called by any thread when there is work for the next turn; it should only wake up the thread that turns the host
         */
        public Builder turnedByHand(Runnable action) {
            wakeUp = Optional.of(action);
            return this;
        }

        /** Sets what hears of syncs, leaders and snapshots, for metrics. */
        public Builder listener(HostListener hostListener) {
            listener = hostListener;
            return this;
        }

        /**
         * Sets what hears the id of a group that this member should run and does not. The usual action is to start it with {@link
         * RaftHost#join(long, java.util.function.Supplier, java.util.Map)}, if the application knows the group. There are two reasons:
         *
         * <ul>
         *   <li>A group was {@linkplain RaftGroup#split split}, and the data of the new one has just been stored here. This is reported once. After
         *       a restart, {@link RaftHost#groups} names the group.
         *   <li>Others have been sending messages for a group that this member does not have, for ten election time-outs. This member was added
         *       to the group, or it was away when the group was split off. This is reported again and again. The application may be about to start
         *       the group itself; then the second start fails, and changes nothing.
         * </ul>
         *
         * @param consumer runs on a thread of the host that may wait for a disk
         */
        public Builder onNewGroup(LongConsumer consumer) {
            onNewGroup = consumer;
            return this;
        }

        /** Lets no group rest, so that a benchmark can measure what resting saves. */
        Builder withoutRest() {
            limits = RestingGroups.Limits.NO_REST;
            return this;
        }

        /** Returns the settings. */
        public HostOptions build() {
            return new HostOptions(this);
        }
    }

    private static final class DaemonThreads implements ThreadFactory {
        private final AtomicInteger count = new AtomicInteger();

        @Override
        public Thread newThread(Runnable task) {
            Thread thread = new Thread(task, "keel-host-" + count.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        }
    }
}
