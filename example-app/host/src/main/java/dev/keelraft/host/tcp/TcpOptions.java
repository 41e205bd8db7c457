package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Address;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadFactory;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The immutable options of a {@link TcpTransport}, a {@link ClientPort} or a {@link RaftClient}; each of them takes its
 * own instance. Use {@link #defaults()}, or change single options with a {@link Builder}, whose methods describe each
 * option and its default.
 *
 * <pre>{@code
 * TcpOptions options = TcpOptions.builder()
 *         .tls(() -> certificates.context())
 *         .maxSnapshotBytesPerSecond(50 << 20)
 *         .build();
 * }</pre>
 */
public final class TcpOptions {
    final int maxMessageBytes;
    final int queueMessages;
    final long queueBytes;
    final int maxClients;
    final Duration connectTimeout;
    final Duration silenceTimeout;
    final int maxSnapshotsSent;
    final int maxSnapshotsReceived;
    final long maxSnapshotBytesPerSecond;
    final Duration snapshotTimeout;
    final @Nullable Supplier<SSLContext> tls;
    private final boolean allowsPlaintext;
    final boolean clientCertificates;
    final boolean hostNameCheck;
    final @Nullable BiPredicate<Long, X509Certificate> certificateCheck;
    final ThreadFactory threads;
    final RandomGenerator jitter;

    private TcpOptions(Builder builder) {
        maxMessageBytes = builder.maxMessageBytes;
        queueMessages = builder.queueMessages;
        queueBytes = builder.queueBytes;
        maxClients = builder.maxClients;
        connectTimeout = builder.connectTimeout;
        silenceTimeout = builder.silenceTimeout;
        maxSnapshotsSent = builder.maxSnapshotsSent;
        maxSnapshotsReceived = builder.maxSnapshotsReceived;
        maxSnapshotBytesPerSecond = builder.maxSnapshotBytesPerSecond;
        snapshotTimeout = builder.snapshotTimeout;
        tls = builder.tls;
        allowsPlaintext = builder.allowsPlaintext;
        clientCertificates = builder.clientCertificates;
        hostNameCheck = builder.hostNameCheck;
        certificateCheck = builder.certificateCheck;
        threads = builder.threads;
        jitter = builder.jitter;
    }

    /** Returns after how much silence a snapshot gets a new connection. That leaves time to resume the transfer. */
    Duration snapshotSilence() {
        // A receiver that waits for its host sends a frame only once a second.
        return Duration.ofMillis(Math.min(snapshotTimeout.toMillis() / 2, Math.max(silenceTimeout.toMillis(), 3_000)));
    }

    /** Returns whether ports must be on the loopback, and all members must belong to this process's user. */
    boolean trustsOnlyOwnMachine() {
        return tls == null && !allowsPlaintext;
    }

    /** Throws if strangers could use a port, and these options do not allow that. */
    void checkPort(InetSocketAddress address) {
        if (trustsOnlyOwnMachine() && !address.getAddress().isLoopbackAddress()) {
            throw new IllegalArgumentException("without TLS, any process that reaches "
                    + new Address(address.getAddress().getHostAddress(), address.getPort())
                    + " could read and change all data. Listen on 127.0.0.1, or pass TcpOptions with tls,"
                    + " or with plaintext() if you trust the whole network");
        }
    }

    /** Returns the default options: no TLS, so only ports on the loopback, and limits that fit the kernel's defaults. */
    public static TcpOptions defaults() {
        return builder().build();
    }

    /** Returns a builder with the default options. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * A builder of {@link TcpOptions}. {@link #build} checks the ranges of the values. A builder is not thread-safe.
     */
    public static final class Builder {
        private static final Duration TIME_MIN = Duration.ofMillis(100);
        private static final Duration TIME_MAX = Duration.ofHours(1);

        /** One object, because clients with the same factory share their threads. */
        private static final ThreadFactory PLAIN_THREADS = Thread::new;

        private int maxMessageBytes = 16 << 20;
        private int queueMessages = 1 << 16;
        private long queueBytes = 64 << 20;
        private int maxClients = 1024;
        private Duration connectTimeout = Duration.ofSeconds(2);
        private Duration silenceTimeout = Duration.ofSeconds(5);
        private int maxSnapshotsSent = 2;
        private int maxSnapshotsReceived = 4;
        private long maxSnapshotBytesPerSecond;
        private Duration snapshotTimeout = Duration.ofMinutes(1);
        private @Nullable Supplier<SSLContext> tls;
        private boolean allowsPlaintext;
        private boolean clientCertificates = true;
        private boolean hostNameCheck = true;
        private @Nullable BiPredicate<Long, X509Certificate> certificateCheck;
        private ThreadFactory threads = PLAIN_THREADS;
        private RandomGenerator jitter = new SplittableRandom();

        private Builder() {}

        /**
         * Sets the maximum size of one message or proposal on the wire, from 1 KiB to 1 GiB. All members need the same
         * value, and it must be larger than the kernel's {@code maxEntryBytes} and {@code maxMessageBytes}. Default:
         * 16 MiB.
         */
        public Builder maxMessageBytes(int bytes) {
            maxMessageBytes = bytes;
            return this;
        }

        /** Sets how many messages and proposals may be queued for one member, at least 1. Default: 65,536. */
        public Builder queueMessages(int messages) {
            queueMessages = messages;
            return this;
        }

        /**
         * Sets how many bytes may be queued for one member, at least 1. A larger message is accepted only into an empty
         * queue. The queues of all members together hold at most about twice this value; half of that total is reserved
         * for the queues in equal shares. Default: 64 MiB.
         */
        public Builder queueBytes(long bytes) {
            queueBytes = bytes;
            return this;
        }

        /** Sets how many connections a {@link ClientPort} accepts, at least 1. Default: 1,024. */
        public Builder maxClients(int connections) {
            maxClients = connections;
            return this;
        }

        /** Sets the timeout of one connection attempt, from 100 ms to 1 hour. Default: 2 seconds. */
        public Builder connectTimeout(Duration timeout) {
            connectTimeout = Objects.requireNonNull(timeout, "timeout");
            return this;
        }

        /**
         * Sets how long a connection may go without an incoming frame before it is closed, from 100 ms to 1 hour. To
         * keep an idle connection alive, each process sends a frame every second, or three times within this timeout if
         * that is more often. Default: 5 seconds.
         */
        public Builder silenceTimeout(Duration timeout) {
            silenceTimeout = Objects.requireNonNull(timeout, "timeout");
            return this;
        }

        /** Sets how many snapshots may be sent concurrently, at least 1. Further snapshots are queued. Default: 2. */
        public Builder maxSnapshotsSent(int snapshots) {
            maxSnapshotsSent = snapshots;
            return this;
        }

        /**
         * Sets how many snapshots may be received concurrently, at least 1. The senders of further snapshots retry
         * later. Default: 4.
         */
        public Builder maxSnapshotsReceived(int snapshots) {
            maxSnapshotsReceived = snapshots;
            return this;
        }

        /**
         * Sets the bandwidth limit for snapshots in bytes per second, which applies separately to sending and to
         * receiving. It must be at least 1,024, or 0 for no limit. Default: no limit.
         */
        public Builder maxSnapshotBytesPerSecond(long bytes) {
            maxSnapshotBytesPerSecond = bytes;
            return this;
        }

        /**
         * Sets how long a snapshot transfer may make no progress before it is aborted, from 100 ms to 1 hour. The
         * receiver keeps an incomplete file for this long, so that the sender can resume over a new connection.
         * An interrupted transfer ends sooner if another snapshot waits for it. Default: 1 minute.
         */
        public Builder snapshotTimeout(Duration timeout) {
            snapshotTimeout = Objects.requireNonNull(timeout, "timeout");
            return this;
        }

        /**
         * Enables TLS for incoming and outgoing connections. Default: no TLS.
         *
         * @param context supplies the {@code SSLContext}; called for each new connection. To rotate certificates
         *     without a restart, return a new context
         */
        public Builder tls(Supplier<SSLContext> context) {
            tls = Objects.requireNonNull(context, "context");
            return this;
        }

        /**
         * Lets a port listen beyond the loopback without {@link #tls}. <b>Any process that reaches it can then read and
         * change all data.</b> Default: such an address is refused. On Linux, a {@link TcpTransport} then also refuses each
         * connection on the loopback whose other end belongs to another user. A {@link ClientPort} admits each user.
         */
        public Builder plaintext() {
            allowsPlaintext = true;
            return this;
        }

        /**
         * Sets whether a member that connects must present a certificate that the {@code SSLContext} trusts (mutual
         * TLS). Without this check, any process that reaches the port can impersonate a member. Default: true.
         */
        public Builder clientCertificates(boolean required) {
            clientCertificates = required;
            return this;
        }

        /**
         * Sets whether the certificate of a member must match the host name or IP address in the member's address,
         * regardless of which side connects. A process that presents an id that this member does not know yet has no
         * address to compare, so only {@link #certificateCheck} can reject it. Default: true.
         */
        public Builder hostNameCheck(boolean checked) {
            hostNameCheck = checked;
            return this;
        }

        /**
         * Sets a predicate that decides whether a certificate belongs to the member with the given id. A
         * {@link ClientPort} calls it with the id 0 for each client. This option needs {@link #tls} and
         * {@link #clientCertificates}. Default: no check, so no certificate is bound to an id.
         */
        public Builder certificateCheck(BiPredicate<Long, X509Certificate> check) {
            certificateCheck = Objects.requireNonNull(check, "check");
            return this;
        }

        /**
         * Sets the thread factory. The transport names the threads {@code keel-tcp-...}, and makes them daemon threads.
         * Default: {@code Thread::new}.
         */
        public Builder threads(ThreadFactory factory) {
            threads = Objects.requireNonNull(factory, "factory");
            return this;
        }

        /**
         * Sets the source of the random jitter in the backoff between connection attempts. Only one thread uses it at a
         * time. Default: a new {@link SplittableRandom}.
         */
        public Builder jitter(RandomGenerator random) {
            jitter = Objects.requireNonNull(random, "random");
            return this;
        }

        /**
         * Returns the options.
         *
         * @throws IllegalArgumentException if an option is out of its range
         */
        public TcpOptions build() {
            if (maxMessageBytes < 1 << 10 || maxMessageBytes > 1 << 30) {
                throw new IllegalArgumentException("maxMessageBytes must be 1 KiB to 1 GiB: " + maxMessageBytes);
            }
            atLeast("queueMessages", queueMessages, 1);
            atLeast("queueBytes", queueBytes, 1);
            atLeast("maxClients", maxClients, 1);
            checkTime("connectTimeout", connectTimeout);
            checkTime("silenceTimeout", silenceTimeout);
            checkTime("snapshotTimeout", snapshotTimeout);
            atLeast("maxSnapshotsSent", maxSnapshotsSent, 1);
            atLeast("maxSnapshotsReceived", maxSnapshotsReceived, 1);
            if (maxSnapshotBytesPerSecond != 0) {
                atLeast("maxSnapshotBytesPerSecond", maxSnapshotBytesPerSecond, 1024);
            }
            if (certificateCheck != null && (tls == null || !clientCertificates)) {
                throw new IllegalArgumentException("certificateCheck needs tls and clientCertificates");
            }
            return new TcpOptions(this);
        }

        private static void atLeast(String name, long value, long min) {
            if (value < min) {
                throw new IllegalArgumentException(name + " must be at least " + min + ": " + value);
            }
        }

        private static void checkTime(String name, Duration time) {
            if (time.compareTo(TIME_MIN) < 0 || time.compareTo(TIME_MAX) > 0) {
                throw new IllegalArgumentException(name + " must be 100 ms to 1 hour: " + time);
            }
        }
    }
}
