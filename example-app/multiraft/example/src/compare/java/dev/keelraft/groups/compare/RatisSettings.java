package dev.keelraft.groups.compare;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.LeaderElection;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Read;
import org.apache.ratis.server.RaftServerConfigKeys.RetryCache;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.RaftServerConfigKeys.Snapshot;
import org.apache.ratis.server.RaftServerConfigKeys.ThreadPool;
import org.apache.ratis.server.RaftServerConfigKeys.Write;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * The properties of {@link RatisServer}. <a
 * href="https://github.com/apache/ratis/blob/master/ratis-docs/src/site/markdown/configurations.md">Its configuration
 * reference</a> describes them. Apache Ozone and Apache IoTDB are its large users.
 */
final class RatisSettings {
    private static final TimeDuration LONG_TIMEOUT = TimeDuration.valueOf(10, TimeUnit.HOURS);

    private RatisSettings() {}

    static RaftProperties of(Server.Start start) throws IllegalAccessException {
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(start.directory().toFile()));
        GrpcConfigKeys.Server.setHost(properties, Server.HOST);
        GrpcConfigKeys.Server.setPort(properties, start.boundPort());
        setGuarantees(properties);
        setThroughput(properties);
        setMemory(properties, start.groups());
        setTimeouts(properties);
        if (start.isOnLine()) {
            setLine(properties, start.groups());
        }

        // Ratis ignores a property that it does not know.
        Set<String> known = new TreeSet<>();
        addKeys(RaftServerConfigKeys.class, known);
        addKeys(GrpcConfigKeys.class, known);
        start.settings().forEach((name, value) -> {
            if (!known.contains(name)) {
                throw new IllegalArgumentException("unknown setting " + name + ": use one of " + known);
            }
            properties.set(name, value);
        });
        return properties;
    }

    /** What the other sides do: a sync before each answer, and linearizable reads without a lease. */
    private static void setGuarantees(RaftProperties properties) {
        Log.setUnsafeFlushEnabled(properties, false);
        Read.setOption(properties, Read.Option.LINEARIZABLE);
        Read.setLeaderLeaseEnabled(properties, false);
    }

    private static void setThroughput(RaftProperties properties) {
        // The default waits 1 ms between two messages. As in Ozone: https://github.com/apache/ozone/pull/5711
        Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
        // The default logs each commit index as a further entry. As in Ozone: https://github.com/apache/ozone/pull/8637
        Log.setLogMetadataEnabled(properties, false);
        // A leader's readers of the log would compete with its writers: https://github.com/apache/ratis/pull/1141
        Log.setReadLockEnabled(properties, false);
        // The default lets a follower append a message only after it has synced the previous one.
        Log.setAppendEntriesComposeEnabled(properties, false);
        // The log syncs whenever its queue is empty, and by default also after each 128 entries.
        Log.setForceSyncNum(properties, Log.QUEUE_ELEMENT_LIMIT_DEFAULT);
        // The default window of 1 MiB is smaller than a full message.
        GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf("8MB"));
        // The default refuses more than 4,096 open writes of a group. A row may have 10,000.
        Write.setElementLimit(properties, 16_384);
        // The default pool of each group starts a thread for each message that arrives while the others are busy.
        ThreadPool.setServerCached(properties, false);
        ThreadPool.setServerSize(properties, 1);
    }

    /** Each group has its own segments on the heap, and its own buffer. With up to six groups, the sizes are the defaults. */
    private static void setMemory(RaftProperties properties, int groups) {
        long segment = Math.min(Log.SEGMENT_SIZE_MAX_DEFAULT.getSize(), (200L << 20) / groups);
        long message = Math.min(Log.Appender.BUFFER_BYTE_LIMIT_DEFAULT.getSize(), segment / 4);
        Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(segment));
        Log.setPreallocatedSize(
                properties, SizeInBytes.valueOf(Math.min(Log.PREALLOCATED_SIZE_DEFAULT.getSize(), segment)));
        Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(message));
        Log.setWriteBufferSize(properties, SizeInBytes.valueOf(2 * message));
        // No follower is more than a segment behind. The default keeps six closed segments.
        Log.setSegmentCacheNumMax(properties, 1);
        // The default keeps each answer for 60 s, for a client that repeats its request. This client repeats none.
        RetryCache.setExpiryTime(properties, TimeDuration.ONE_SECOND);
        // Without snapshots, the index of the log would fill the heap. The number is that of the other sides.
        Snapshot.setAutoTriggerEnabled(properties, true);
        Snapshot.setAutoTriggerThreshold(properties, 100_000);
        Snapshot.setTriggerWhenStopEnabled(properties, false);
    }

    /** The comparison stops the processes between their turns. That must cause no election, and end no server. */
    private static void setTimeouts(RaftProperties properties) {
        // A leader sends a heartbeat after half of the minimum, and steps down after the maximum.
        Rpc.setTimeoutMin(properties, TimeDuration.valueOf(2, TimeUnit.SECONDS));
        Rpc.setTimeoutMax(properties, LONG_TIMEOUT);
        Rpc.setFirstElectionTimeoutMin(properties, LONG_TIMEOUT);
        Rpc.setFirstElectionTimeoutMax(properties, LONG_TIMEOUT);
        Rpc.setSlownessTimeout(properties, LONG_TIMEOUT);
        LeaderElection.setLeaderStepDownWaitTime(properties, LONG_TIMEOUT);
        RaftServerConfigKeys.setCloseThreshold(properties, LONG_TIMEOUT);
        // With the default of 3 s, a cold or overloaded process would repeat its messages.
        Rpc.setRequestTimeout(properties, TimeDuration.valueOf(20, TimeUnit.SECONDS));
    }

    private static void setLine(RaftProperties properties, int groups) {
        // Ratis refuses a write above this limit of a group. The groups share the line, so they share the default.
        Write.setElementLimit(properties, Write.ELEMENT_LIMIT_DEFAULT / groups);
        // With the default of 8 messages in a round trip, a write would wait for a free one.
        GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, 128);
        // The default wait of 1 ms is small against the round trip, and fewer messages give a shorter latency here.
        Log.Appender.setWaitTimeMin(properties, Log.Appender.WAIT_TIME_MIN_DEFAULT);
    }

    private static void addKeys(Class<?> keys, Set<String> known) throws IllegalAccessException {
        for (Field field : keys.getFields()) {
            if (field.getName().endsWith("_KEY")) {
                known.add(String.valueOf(field.get(null)));
            }
        }
        for (Class<?> nested : keys.getClasses()) {
            addKeys(nested, known);
        }
    }
}
