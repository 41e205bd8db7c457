package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.threads.Clock;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * The immutable settings of a {@link RaftHost}. Use {@link #defaults()}, or change single settings with a
 * {@link Builder}, whose methods describe each setting and its default.
 *
 * <pre>{@code
 * HostOptions options = HostOptions.builder().requestTimeout(Duration.ofSeconds(2)).listener(metrics).build();
 * }</pre>
 */
public final class HostOptions {
    private final Duration tick;
    private final int electionTicks;
    private final int maxEntryBytes;
    private final long snapshotLogBytes;
    private final Duration requestTimeout;
    private final Duration comparisonPause;
    private final int loopThreads;
    private final Optional<ThreadFactory> threads;
    private final Consumer<Throwable> onFailure;
    private final HostListener listener;
    private final Optional<Runnable> wakeUp;
    private final LongConsumer onNewGroup;
    private final boolean allowsQuiescence;
    private final RandomGenerator random;
    private final Clock clock;
    private final boolean requiresAllFounders;
    private final boolean holdsFormatsBack;
    private final boolean raisesVersionOnRequest;
    private final int priority;
    private final int maxSessions;

    private HostOptions(Builder builder) {
        this.tick = builder.tick;
        this.electionTicks = builder.electionTicks;
        this.maxEntryBytes = builder.maxEntryBytes;
        this.snapshotLogBytes = builder.snapshotLogBytes;
        this.requestTimeout = builder.requestTimeout;
        this.comparisonPause = builder.comparisonPause;
        this.loopThreads = builder.loopThreads;
        this.threads = builder.threads;
        this.onFailure = builder.onFailure;
        this.listener = builder.listener;
        this.wakeUp = builder.wakeUp;
        this.onNewGroup = builder.onNewGroup;
        this.allowsQuiescence = builder.allowsQuiescence;
        this.random = builder.random;
        this.clock = builder.clock;
        this.requiresAllFounders = builder.requiresAllFounders;
        this.holdsFormatsBack = builder.holdsFormatsBack;
        this.raisesVersionOnRequest = builder.raisesVersionOnRequest;
        this.priority = builder.priority;
        this.maxSessions = builder.maxSessions;
    }

    /** Returns the default settings, which suit most hosts. */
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
        builder.comparisonPause = comparisonPause;
        builder.loopThreads = loopThreads;
        builder.threads = threads;
        builder.onFailure = onFailure;
        builder.listener = listener;
        builder.wakeUp = wakeUp;
        builder.onNewGroup = onNewGroup;
        builder.allowsQuiescence = allowsQuiescence;
        builder.random = random;
        builder.clock = clock;
        builder.requiresAllFounders = requiresAllFounders;
        builder.holdsFormatsBack = holdsFormatsBack;
        builder.raisesVersionOnRequest = raisesVersionOnRequest;
        builder.priority = priority;
        builder.maxSessions = maxSessions;
        return builder;
    }

    /** Returns the duration of a tick, which is the heartbeat interval of a leader. */
    public Duration tick() {
        return tick;
    }

    /** Returns the minimum election timeout, in ticks. */
    public int electionTicks() {
        return electionTicks;
    }

    /** Returns the maximum size of an encoded command, in bytes. */
    public int maxEntryBytes() {
        return maxEntryBytes;
    }

    /** Returns by how many bytes the log of a group grows between two snapshots. */
    public long snapshotLogBytes() {
        return snapshotLogBytes;
    }

    /** Returns the timeout of a request for which the caller sets no timeout. */
    public Duration requestTimeout() {
        return requestTimeout;
    }

    /** Returns the maximum number of client sessions in a group. */
    public int maxSessions() {
        return maxSessions;
    }

    /** Returns the maximum number of loop threads, which run the groups. */
    public int loopThreads() {
        return isTurnedByHand() ? 1 : loopThreads;
    }

    Optional<ThreadFactory> threads() {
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

    Duration comparisonPause() {
        return comparisonPause;
    }

    boolean allowsQuiescence() {
        return allowsQuiescence;
    }

    int priority() {
        return priority;
    }

    boolean holdsFormatsBack() {
        return holdsFormatsBack;
    }

    boolean raisesVersionOnRequest() {
        return raisesVersionOnRequest;
    }

    boolean requiresAllFounders() {
        return requiresAllFounders;
    }

    Clock clock() {
        return clock;
    }

    RandomGenerator random() {
        return random;
    }

    boolean isTurnedByHand() {
        return wakeUp.isPresent();
    }

    /** Returns the action that notifies the application of pending work; empty if the host has its own threads. */
    Optional<Runnable> wakeUp() {
        return wakeUp;
    }

    /**
     * A builder of {@link HostOptions}. A setter throws an {@link IllegalArgumentException} if its value is out of
     * range. A builder is not thread-safe.
     */
    public static final class Builder {
        private static final int MAX_ELECTION_TICKS = 10_000_000;

        /** An entry must fit into the inbox of a follower. */
        private static final int MAX_ENTRY_BYTES = 128 << 20;

        private Duration tick = Duration.ofMillis(100);
        private int electionTicks = 10;
        private int maxEntryBytes = 1 << 20;
        private long snapshotLogBytes = 64L << 20;
        private Duration requestTimeout = Duration.ofSeconds(5);
        private Duration comparisonPause = Duration.ofMinutes(1);
        private int loopThreads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        private Optional<ThreadFactory> threads = Optional.empty();
        private Consumer<Throwable> onFailure = failure -> {};
        private HostListener listener = HostListener.NONE;
        private Optional<Runnable> wakeUp = Optional.empty();
        private LongConsumer onNewGroup = group -> {};
        private boolean allowsQuiescence = true;
        private RandomGenerator random = new SecureRandom();
        private Clock clock = Clock.SYSTEM;
        private boolean requiresAllFounders = true;
        private boolean holdsFormatsBack;
        private boolean raisesVersionOnRequest;
        private int priority;
        private int maxSessions = 16_384;

        private Builder() {}

        /**
         * Sets the duration of a tick, which is the heartbeat interval of a leader and the unit of
         * {@link #electionTicks}. It must be positive, and at most one day. Default: 100 ms.
         */
        public Builder tick(Duration duration) {
            if (positive("a tick", duration).compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException("a tick must not be longer than a day: " + duration);
            }
            tick = duration;
            return this;
        }

        /**
         * Sets the minimum election timeout, from 2 to 10,000,000 ticks. A follower starts an election when it has had
         * no contact with a leader for a randomized timeout of at least this length. Default: 10 ticks, which is one
         * second with the default tick.
         */
        public Builder electionTicks(int ticks) {
            electionTicks = (int) within("electionTicks", ticks, 2, MAX_ELECTION_TICKS);
            return this;
        }

        /**
         * Sets the maximum size of an encoded command, in bytes. A larger command fails with
         * {@link RequestFailure#TOO_LARGE}. Regardless of this setting, a command is also limited to 128 MiB, and by
         * {@link Transport#maxMessageBytes}. Default: 1 MiB.
         */
        public Builder maxEntryBytes(int bytes) {
            maxEntryBytes = Math.min((int) within("maxEntryBytes", bytes, 1, Integer.MAX_VALUE), MAX_ENTRY_BYTES);
            return this;
        }

        /**
         * Sets by how many bytes the log of a group grows between two snapshots. A restart replays the entries after
         * the last snapshot, so a lower value makes restarts faster, at the cost of more snapshots. Default: 64 MiB.
         *
         * <p>After a snapshot, the log keeps half of this value for an absent member, whatever the size of the state.
         * A member that lacks more gets the whole state, so raise the value for a large state.
         */
        public Builder snapshotLogBytes(long bytes) {
            snapshotLogBytes = within("snapshotLogBytes", bytes, 0, Long.MAX_VALUE);
            return this;
        }

        /**
         * Sets the timeout of a request for which the caller sets no timeout with {@link RaftGroup#withTimeout}.
         * Default: 5 seconds.
         */
        public Builder requestTimeout(Duration duration) {
            requestTimeout = positive("requestTimeout", duration);
            return this;
        }

        /**
         * Sets the maximum number of client sessions in a group, from 1 to 1,000,000. Opening a session beyond the
         * limit expires the least recently used session. The limit that applies is that of the member that opens the
         * new session. Default: 16,384.
         *
         * <p>Each new session expires at most one other session. So after you lower the limit, a group keeps its
         * surplus sessions until they are closed.
         */
        public Builder maxSessions(int sessions) {
            maxSessions = (int) within("maxSessions", sessions, 1, 1_000_000);
            return this;
        }

        /**
         * Sets the maximum number of loop threads, which run the groups. Each group belongs to one loop thread, so a
         * host with one group uses one loop thread regardless of this setting. Default: half of the available
         * processors and at least 1, because the log and the network need processors too.
         */
        public Builder loopThreads(int count) {
            if (count < 1) {
                throw new IllegalArgumentException("loopThreads must be at least 1: " + count);
            }
            loopThreads = count;
            return this;
        }

        /**
         * Sets the factory for the threads of the host. The factory must return new threads, not threads of a pool. If
         * the factory fails, the host logs the failure and creates its own threads. Default: the host creates its own
         * threads.
         */
        public Builder threads(ThreadFactory factory) {
            threads = Optional.of(requireNonNull(factory, "factory"));
            return this;
        }

        /**
         * Sets a callback that is notified when a group or the whole host fails. The host calls it on the failing
         * thread before doing anything else, because little may work after an {@link OutOfMemoryError}. Default: no
         * callback.
         */
        public Builder onFailure(Consumer<Throwable> consumer) {
            onFailure = requireNonNull(consumer, "consumer");
            return this;
        }

        /**
         * Makes the host run without threads of its own, so that the application can drive it from an event loop or a
         * simulation. The host then works only while the application calls {@link RaftHost#turn}. Default: the host
         * runs on its own threads.
         *
         * @param action called from any thread when there is work for the next turn; it should only wake the thread
         *     that calls {@code turn}
         */
        public Builder turnedByHand(Runnable action) {
            wakeUp = Optional.of(requireNonNull(action, "action"));
            return this;
        }

        /**
         * Sets the listener that is notified of log syncs, leader changes, snapshots and other events, usually for
         * metrics. Default: {@link HostListener#NONE}.
         */
        public Builder listener(HostListener hostListener) {
            listener = requireNonNull(hostListener, "hostListener");
            return this;
        }

        /**
         * Sets a callback that receives the id of a group that this member should be running, but is not. If the
         * application knows the group, the callback usually starts it with {@link RaftHost#join(long,
         * java.util.function.Supplier, java.util.Map)}. Default: no callback.
         *
         * <p>The host calls the callback in three cases:
         *
         * <ul>
         *   <li>A group was {@linkplain RaftGroup#split split}, and this member has just stored the data of the new
         *       group. The host reports this once. After a restart, {@link RaftHost#groups} lists the new group.
         *   <li>For one election timeout, a leader has been sending messages for a group that this member does not run.
         *       Either this member was added to the group, or it was down when the group was split off. The host waits
         *       for up to ten election timeouts while the application is starting other groups on its own, and, after
         *       the host has started, for groups that have data on this member.
         *   <li>This member {@linkplain RaftHost#delete deleted} a group or was removed from it, and the leader
         *       confirms that the member was added again. Old messages do not trigger the callback, and neither does a
         *       leader that never removed this member.
         * </ul>
         *
         * <p>In the last two cases, the host repeats the call every ten election timeouts. If the application starts
         * the same group concurrently, the second start fails and has no effect.
         *
         * @param consumer runs on a thread of the host that is allowed to block on disk I/O
         */
        public Builder onNewGroup(LongConsumer consumer) {
            onNewGroup = requireNonNull(consumer, "consumer");
            return this;
        }

        /**
         * Sets whether bootstrapping a group needs all of its founders, instead of a majority. If you turn this off, a
         * majority of founders that have lost their disks bootstraps the group a second time when it cannot reach the
         * member that still has the data. Default: true.
         */
        public Builder requireAllFounders(boolean required) {
            requiresAllFounders = required;
            return this;
        }

        /**
         * Sets whether this member prevents its groups from switching to a data format that earlier releases cannot
         * read. A group that is busy, {@linkplain TimedStateMachine needs the time}, or belongs to a {@code RaftNode}
         * switches automatically once all of its members read the format.
         * After the switch, no member can be downgraded to an earlier release, so hold the formats back
         * until you trust an upgrade. This setting does not undo a switch. A new cluster that needs the time still
         * begins with format 5. Default: false.
         */
        public Builder holdBackNewFormats(boolean holdsBack) {
            holdsFormatsBack = holdsBack;
            return this;
        }

        /**
         * Sets whether the version of a {@link VersionedStateMachine} increases only through
         * {@link RaftGroup#raiseVersion}. Otherwise it increases as soon as all members run the new code. One member
         * with this setting is enough to hold the version back. Until the version increases, any member can be rolled
         * back to the old code. Default: false.
         */
        public Builder raiseVersionOnRequest(boolean onRequest) {
            raisesVersionOnRequest = onRequest;
            return this;
        }

        /**
         * Sets the leader priority of this member in all of its groups. Among the voters that are up to date, the one
         * with the highest priority becomes the leader, and regains the leadership a few election timeouts after a
         * restart. A member with a lower priority leads when no member with a higher priority can.
         * {@link RaftGroup#transferLeadership} overrides the priorities. Default: 0, the lowest priority.
         */
        public Builder priority(int number) {
            priority = (int) within("priority", number, 0, Integer.MAX_VALUE);
            return this;
        }

        /**
         * Sets how often the members compare the digests of a {@link DigestingStateMachine} while it receives commands.
         * Default: one minute.
         */
        public Builder compareStatesEvery(Duration pause) {
            comparisonPause = positive("compareStatesEvery", pause);
            return this;
        }

        /**
         * Replaces the clock and the random numbers of the host, for a deterministic simulation: together with
         * {@link #turnedByHand}, the same calls then have the same effects. <b>Never use this in production</b>: two
         * processes that draw the same numbers mistake each other's commands for their own. Default:
         * {@link System#nanoTime} and a {@link SecureRandom}.
         *
         * @param nanoTime the clock that replaces {@link System#nanoTime}. A {@link TimedStateMachine} gets it as
         *     the time since 1970
         * @param numbers the source of random numbers; it must yield different numbers for each member, and for each
         *     start of a member
         */
        public Builder simulated(LongSupplier nanoTime, RandomGenerator numbers) {
            clock = requireNonNull(nanoTime, "nanoTime")::getAsLong;
            random = requireNonNull(numbers, "numbers");
            return this;
        }

        /** Lets no group quiesce, so that a benchmark can measure what quiescence saves. */
        Builder withoutQuiescence() {
            allowsQuiescence = false;
            return this;
        }

        /**
         * Returns the settings.
         *
         * @throws IllegalArgumentException if the election timeout is longer than a year
         */
        public HostOptions build() {
            if (tick.multipliedBy(electionTicks).toDays() > 365) {
                throw new IllegalArgumentException("electionTicks " + electionTicks + " of " + tick
                        + " make the election timeout longer than a year");
            }
            return new HostOptions(this);
        }

        private static Duration positive(String name, Duration duration) {
            if (requireNonNull(duration, name).isNegative() || duration.isZero()) {
                throw new IllegalArgumentException(name + " must be longer than 0: " + duration);
            }
            return duration;
        }

        private static long within(String name, long value, long least, long most) {
            if (value < least || value > most) {
                throw new IllegalArgumentException(name + " must be from " + least + " to " + most + ": " + value);
            }
            return value;
        }
    }
}
