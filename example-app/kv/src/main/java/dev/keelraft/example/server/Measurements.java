package dev.keelraft.example.server;

import dev.keelraft.example.etcd.KeyValueBackend;
import dev.keelraft.example.etcd.OtherMember;
import dev.keelraft.example.etcd.PeerMarks;
import dev.keelraft.example.etcd.ServerStatus;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.server.MetricsText.Row;
import dev.keelraft.host.HostListener;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** What a member has done since its start, for Prometheus, with etcd's names where the meaning is the same. */
final class Measurements implements HostListener {
    /** The upper bounds of the buckets are 1, 2, 4 ... ms, as in etcd; the last bucket has no bound. */
    private static final int BUCKETS = 14;

    /** How long the metrics wait for what the leader knows about the others. */
    private static final long PEERS_MILLIS = 200;

    private final AtomicLongArray syncs = new AtomicLongArray(BUCKETS + 1);
    private final AtomicLong syncNanos = new AtomicLong();
    private final AtomicLong leaders = new AtomicLong();
    private final AtomicLong snapshotsWritten = new AtomicLong();
    private final AtomicLong snapshotsInstalled = new AtomicLong();

    @Override
    public void synced(int groups, long nanos) {
        long millis = (nanos + 999_999) / 1_000_000;
        int bucket = millis <= 1 ? 0 : Long.SIZE - Long.numberOfLeadingZeros(millis - 1);
        syncs.incrementAndGet(Math.min(bucket, BUCKETS));
        syncNanos.addAndGet(nanos);
    }

    @Override
    public void leaderChanged(long group, long term, long leader) {
        if (leader != 0) {
            leaders.incrementAndGet();
        }
    }

    @Override
    public void snapshotWritten(long group, long bytes, long nanos) {
        snapshotsWritten.incrementAndGet();
    }

    @Override
    public void snapshotInstalled(long group, long bytes) {
        snapshotsInstalled.incrementAndGet();
    }

    /** Returns all values. */
    CompletableFuture<String> text(KeyValueBackend backend) {
        // A busy member has no time to say what it knows about the others.
        CompletableFuture<List<PeerMarks>> peers = backend.peers()
                .exceptionally(failure -> List.of())
                .completeOnTimeout(List.of(), PEERS_MILLIS, TimeUnit.MILLISECONDS);
        return peers.thenCombineAsync(backend.others(), (marks, others) -> text(backend, marks, others));
    }

    private String text(KeyValueBackend backend, List<PeerMarks> peers, List<OtherMember> others) {
        ServerStatus status = backend.status();
        KeyValueState state = backend.currentState();
        MetricsText out = new MetricsText();
        out.gauge("etcd_server_has_leader", "Whether the member knows a leader.", status.leader() == 0 ? 0 : 1);
        out.gauge("etcd_server_is_leader", "Whether the member leads.", status.leader() == status.memberId() ? 1 : 0);
        out.gauge("etcd_server_is_learner", "Whether the member is a learner.", status.learner() ? 1 : 0);
        out.counter("etcd_server_leader_changes_seen", "How many leaders the member has seen.", leaders.get());
        out.gauge("etcd_server_proposals_committed_total", "The commit index.", status.commitIndex());
        out.gauge("etcd_server_proposals_applied_total", "The applied index.", status.appliedIndex());
        out.gauge("etcd_mvcc_db_total_size_in_bytes", "The memory of the keys and their history.", backend.dataBytes());
        out.gauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "The memory of the keys and their history.",
                backend.dataBytes());
        out.gauge("etcd_server_quota_backend_bytes", "The maximum memory of the data.", backend.quotaBytes());
        out.gauge(
                "keel_past_bytes",
                "The memory of the history, which a compaction frees.",
                backend.history().bytes());
        out.gauge("etcd_debugging_mvcc_keys_total", "The number of keys.", state.keyCount());
        out.gauge("etcd_debugging_mvcc_current_revision", "The revision.", state.revision());
        out.gauge("keel_term", "The term.", status.term());
        out.gauge("keel_leases", "The number of leases.", state.leases().size());
        out.counter("keel_snapshots_written", "Snapshots that the member has written.", snapshotsWritten.get());
        out.counter(
                "keel_snapshots_installed",
                "Snapshots of leaders that the member has installed.",
                snapshotsInstalled.get());
        syncs(out);
        members(out, backend, state, status);
        lags(out, status, others);
        peers(out, peers);
        return out.finish();
    }

    private void syncs(MetricsText out) {
        out.histogram(
                "etcd_disk_wal_fsync_duration_seconds",
                "How long the disk took to sync the log.",
                IntStream.rangeClosed(0, BUCKETS)
                        .mapToDouble(i -> i < BUCKETS ? (1 << i) / 1000.0 : Double.POSITIVE_INFINITY)
                        .toArray(),
                IntStream.rangeClosed(0, BUCKETS).mapToLong(syncs::get).toArray(),
                syncNanos.get() / 1e9);
    }

    private static void members(MetricsText out, KeyValueBackend backend, KeyValueState state, ServerStatus status) {
        out.gauge(
                "keel_member_info",
                "The members of the cluster.",
                backend.members(state).stream()
                        .map(member -> Row.of(
                                1,
                                "id",
                                Long.toHexString(member.getID()),
                                "name",
                                member.getName(),
                                "clients",
                                String.join(" ", member.getClientURLsList()),
                                "learner",
                                String.valueOf(member.getIsLearner()),
                                "leads",
                                String.valueOf(member.getID() == status.leader()),
                                "self",
                                String.valueOf(member.getID() == status.memberId()))));
        out.gauge(
                "keel_alarm",
                "The active alarms.",
                state.alarms().stream()
                        .map(alarm -> Row.of(
                                1,
                                "member",
                                Long.toHexString(alarm.member()),
                                "type",
                                alarm.type().name())));
    }

    /* A member that does not answer has no value. */
    private static void lags(MetricsText out, ServerStatus status, List<OtherMember> others) {
        Map<Long, Long> applied = new TreeMap<>(Map.of(status.memberId(), status.appliedIndex()));
        others.forEach(other -> applied.put(other.id(), other.appliedIndex()));
        long newest = Math.max(status.commitIndex(), Collections.max(applied.values()));
        out.gauge(
                "keel_member_lag_entries",
                "How many entries each reachable member has yet to apply.",
                applied.entrySet().stream()
                        .map(each -> ofMember(
                                each.getKey(),
                                each.getValue() == 0 ? Double.NaN : (double) (newest - each.getValue()))));
    }

    private static void peers(MetricsText out, List<PeerMarks> peers) {
        ofPeers(
                out,
                "keel_peer_match_index",
                "The index up to which the log of a member is durable.",
                peers,
                PeerMarks::match);
        ofPeers(
                out,
                "keel_peer_appends_in_flight",
                "Appends in flight to a member.",
                peers,
                PeerMarks::appendsInFlight);
        ofPeers(
                out,
                "keel_peer_bytes_in_flight",
                "Bytes of the appends in flight to a member.",
                peers,
                PeerMarks::bytesInFlight);
    }

    private static void ofPeers(
            MetricsText out, String name, String help, List<PeerMarks> peers, ToDoubleFunction<PeerMarks> value) {
        out.gauge(
                name,
                help + " Only the leader reports this.",
                peers.stream().map(peer -> ofMember(peer.member(), value.applyAsDouble(peer))));
    }

    private static Row ofMember(long member, double value) {
        return Row.of(value, "member", Long.toHexString(member));
    }
}
