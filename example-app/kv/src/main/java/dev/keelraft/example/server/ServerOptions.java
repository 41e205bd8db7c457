package dev.keelraft.example.server;

import dev.keelraft.example.etcd.EtcdServices;
import dev.keelraft.example.etcd.Retention;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The options of a server; the flags with the same names have longer descriptions. {@code ServerCommand} checks the input of
 * users, and this record checks only the conditions that the code relies on.
 *
 * @param name the name of this member, which is in {@code initialCluster}
 * @param dataDirectory the directory for all durable data
 * @param listenClientUrls the URLs where this member serves clients; port 0 selects a free port
 * @param advertiseClientUrls the client URLs of this member that all members report to clients
 * @param listenMetricsUrls the URLs where this member tells monitors how it is; may be empty
 * @param listenPeerUrls the URLs where this member serves peers
 * @param initialAdvertisePeerUrls the URLs where the other members reach this member; as in {@code initialCluster}
 * @param initialCluster the first members, with their peer URLs. If empty: the members of the first start, or, if this is the
 *     first start, this member alone
 * @param initialClusterState whether these members start a new cluster now
 * @param initialClusterToken distinguishes this cluster from other clusters with the same URLs
 * @param heartbeatInterval the length of the kernel's tick
 * @param electionTimeout the election time-out, which is rounded up to a multiple of the tick
 * @param snapshotLogBytes the bytes that the log grows between two snapshots
 * @param quotaBytes the maximum size of the data; 0 for the share of the heap that the data may have
 * @param retention how much of the past the leader keeps
 * @param watchProgressInterval the time after which a quiet watch gets a notice of its progress, if its client wants that
 * @param security the certificates
 */
public record ServerOptions(
        String name,
        Path dataDirectory,
        List<URI> listenClientUrls,
        List<URI> advertiseClientUrls,
        List<URI> listenMetricsUrls,
        List<URI> listenPeerUrls,
        List<URI> initialAdvertisePeerUrls,
        Map<String, List<URI>> initialCluster,
        ClusterState initialClusterState,
        String initialClusterToken,
        Duration heartbeatInterval,
        Duration electionTimeout,
        long snapshotLogBytes,
        long quotaBytes,
        Retention retention,
        Duration watchProgressInterval,
        TlsOptions security) {
    /** The minimum number of bytes between two snapshots: with fewer bytes, a member would only write snapshots. */
    public static final long MIN_SNAPSHOT_LOG_BYTES = 16 << 10;

    /** The minimum election time-out in heartbeats, as in etcd: one lost heartbeat must not cause an election. */
    public static final int MIN_ELECTION_HEARTBEATS = 5;

    /** The state of the cluster that this member belongs to. */
    public enum ClusterState {
        /** The members of {@code initialCluster} start a new cluster. */
        NEW,
        /** The cluster is already running, and this member is added to it. */
        EXISTING
    }

    /**
     * Copies the lists, and checks the conditions that {@link KeelServer} relies on.
     *
     * @throws IllegalArgumentException if an option is invalid, or contradicts another option
     */
    public ServerOptions {
        listenClientUrls = List.copyOf(listenClientUrls);
        advertiseClientUrls = List.copyOf(advertiseClientUrls);
        listenMetricsUrls = List.copyOf(listenMetricsUrls);
        listenPeerUrls = List.copyOf(listenPeerUrls);
        initialAdvertisePeerUrls = List.copyOf(initialAdvertisePeerUrls);
        initialCluster = Map.copyOf(initialCluster);
        if (!initialCluster.isEmpty() && !initialCluster.containsKey(name)) {
            throw new IllegalArgumentException("the member " + name + " is not in the cluster " + initialCluster);
        }
        if (heartbeatInterval.isNegative()
                || heartbeatInterval.isZero()
                || electionTimeout.compareTo(heartbeatInterval.multipliedBy(MIN_ELECTION_HEARTBEATS)) < 0) {
            throw new IllegalArgumentException("an election timeout of " + electionTimeout.toMillis()
                    + " ms is less than " + MIN_ELECTION_HEARTBEATS + " heartbeats of " + heartbeatInterval.toMillis()
                    + " ms");
        }
        if (snapshotLogBytes < MIN_SNAPSHOT_LOG_BYTES) {
            throw new IllegalArgumentException(
                    "snapshotLogBytes must be at least " + MIN_SNAPSHOT_LOG_BYTES + ": " + snapshotLogBytes);
        }
    }

    /** Creates options without a quota, a retention and certificates, and with the default interval; the parameters are those of the record. */
    public ServerOptions(
            String name,
            Path dataDirectory,
            List<URI> listenClientUrls,
            List<URI> advertiseClientUrls,
            List<URI> listenMetricsUrls,
            List<URI> listenPeerUrls,
            List<URI> initialAdvertisePeerUrls,
            Map<String, List<URI>> initialCluster,
            ClusterState initialClusterState,
            String initialClusterToken,
            Duration heartbeatInterval,
            Duration electionTimeout,
            long snapshotLogBytes) {
        this(
                name,
                dataDirectory,
                listenClientUrls,
                advertiseClientUrls,
                listenMetricsUrls,
                listenPeerUrls,
                initialAdvertisePeerUrls,
                initialCluster,
                initialClusterState,
                initialClusterToken,
                heartbeatInterval,
                electionTimeout,
                snapshotLogBytes,
                0,
                Retention.UNLIMITED,
                EtcdServices.DEFAULT_PROGRESS_INTERVAL,
                TlsOptions.NONE);
    }

    /** Creates options without URLs for monitors; the parameters are those of the record. */
    public ServerOptions(
            String name,
            Path dataDirectory,
            List<URI> listenClientUrls,
            List<URI> advertiseClientUrls,
            List<URI> listenPeerUrls,
            List<URI> initialAdvertisePeerUrls,
            Map<String, List<URI>> initialCluster,
            ClusterState initialClusterState,
            String initialClusterToken,
            Duration heartbeatInterval,
            Duration electionTimeout,
            long snapshotLogBytes) {
        this(
                name,
                dataDirectory,
                listenClientUrls,
                advertiseClientUrls,
                List.of(),
                listenPeerUrls,
                initialAdvertisePeerUrls,
                initialCluster,
                initialClusterState,
                initialClusterToken,
                heartbeatInterval,
                electionTimeout,
                snapshotLogBytes);
    }

    /** Returns the election time-out in ticks, rounded up. */
    int electionTicks() {
        long ticks = (electionTimeout.toNanos() + heartbeatInterval.toNanos() - 1) / heartbeatInterval.toNanos();
        return Math.toIntExact(ticks);
    }

    /** Returns the maximum time that a client waits, as in etcd: enough for a sync and two elections. */
    Duration requestTimeout() {
        return Duration.ofSeconds(5).plus(electionTimeout.multipliedBy(2));
    }
}
