package dev.keelraft.example.server;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import dev.keelraft.example.etcd.KeyValueBackend;
import dev.keelraft.example.etcd.OtherMember;
import dev.keelraft.example.etcd.PeerMarks;
import dev.keelraft.example.etcd.ServerStatus;
import dev.keelraft.example.etcd.wire.Member;
import dev.keelraft.example.kv.Alarm;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.host.HostListener;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.ToLongFunction;

/** What a member has done since its start, in the text format of Prometheus, with etcd's names where the meaning is the same. */
final class Measurements implements HostListener {
    /** The upper bounds of the buckets are 1, 2, 4 ... ms, as in etcd; the last bucket has no bound. */
    private static final int BUCKETS = 14;

    private static final long PAGE_BYTES = 4096;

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
    @SuppressWarnings("UnnecessaryMethodReference") // a future replaces the common pool itself by its default executor
    CompletableFuture<String> text(KeyValueBackend backend) {
        // A busy member has no time to say what it knows about the others.
        CompletableFuture<List<PeerMarks>> peers = backend.peers()
                .exceptionally(failure -> List.of())
                .completeOnTimeout(List.of(), PEERS_MILLIS, TimeUnit.MILLISECONDS);
        // With few processors, the default executor of a future would start a thread for each request.
        return peers.thenCombineAsync(
                backend.others(), (marks, others) -> text(backend, marks, others), ForkJoinPool.commonPool()::execute);
    }

    private String text(KeyValueBackend backend, List<PeerMarks> peers, List<OtherMember> others) {
        ServerStatus status = backend.status();
        KeyValueState state = backend.currentState();
        StringBuilder out = new StringBuilder();
        gauge(out, "etcd_server_has_leader", "Whether the member knows a leader.", status.leader() == 0 ? 0 : 1);
        gauge(out, "etcd_server_is_leader", "Whether the member leads.", status.leader() == status.memberId() ? 1 : 0);
        gauge(out, "etcd_server_is_learner", "Whether the member has no vote.", status.learner() ? 1 : 0);
        counter(out, "etcd_server_leader_changes_seen_total", "How many leaders the member has seen.", leaders.get());
        gauge(out, "etcd_server_proposals_committed_total", "The commit index.", status.commitIndex());
        gauge(out, "etcd_server_proposals_applied_total", "The applied index.", status.appliedIndex());
        gauge(out, "etcd_mvcc_db_total_size_in_bytes", "The memory of the keys and their past.", backend.dataBytes());
        gauge(
                out,
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "The memory of the keys and their past.",
                backend.dataBytes());
        gauge(out, "etcd_server_quota_backend_bytes", "The maximum memory of the data.", backend.quotaBytes());
        gauge(
                out,
                "keel_past_bytes",
                "The memory of the past, which a compaction frees.",
                backend.history().bytes());
        gauge(out, "etcd_debugging_mvcc_keys_total", "The number of keys.", state.keyCount());
        gauge(out, "etcd_debugging_mvcc_current_revision", "The revision.", state.revision());
        gauge(out, "keel_term", "The term.", status.term());
        gauge(out, "keel_leases", "The number of leases.", state.leases().size());
        counter(out, "keel_snapshots_written_total", "Snapshots that the member has written.", snapshotsWritten.get());
        counter(
                out,
                "keel_snapshots_installed_total",
                "Snapshots of leaders that the member has installed.",
                snapshotsInstalled.get());
        syncs(out);
        members(out, backend, state, status);
        lags(out, status, others);
        peers(out, peers);
        process(out);
        return out.toString();
    }

    private void syncs(StringBuilder out) {
        String name = "etcd_disk_wal_fsync_duration_seconds";
        head(out, name, "How long the disk took to sync the log.", "histogram");
        long sum = 0;
        for (int i = 0; i < BUCKETS; i++) {
            sum += syncs.get(i);
            out.append(name)
                    .append("_bucket{le=\"")
                    .append((1 << i) / 1000.0)
                    .append("\"} ")
                    .append(sum)
                    .append('\n');
        }
        sum += syncs.get(BUCKETS);
        out.append(name).append("_bucket{le=\"+Inf\"} ").append(sum).append('\n');
        out.append(name).append("_sum ").append(syncNanos.get() / 1e9).append('\n');
        out.append(name).append("_count ").append(sum).append('\n');
    }

    private static void members(StringBuilder out, KeyValueBackend backend, KeyValueState state, ServerStatus status) {
        String name = "keel_member_info";
        head(out, name, "The members of the cluster.", "gauge");
        for (Member member : backend.members(state)) {
            out.append(name)
                    .append("{id=")
                    .append(quoted(Long.toHexString(member.getID())))
                    .append(",name=")
                    .append(quoted(member.getName()))
                    .append(",clients=")
                    .append(quoted(String.join(" ", member.getClientURLsList())))
                    .append(",learner=")
                    .append(quoted(String.valueOf(member.getIsLearner())))
                    .append(",leads=")
                    .append(quoted(String.valueOf(member.getID() == status.leader())))
                    .append(",self=")
                    .append(quoted(String.valueOf(member.getID() == status.memberId())))
                    .append("} 1\n");
        }
        head(out, "keel_alarm", "The alarms that stand.", "gauge");
        for (Alarm alarm : state.alarms()) {
            out.append("keel_alarm{member=")
                    .append(quoted(Long.toHexString(alarm.member())))
                    .append(",type=")
                    .append(quoted(alarm.type().name()))
                    .append("} 1\n");
        }
    }

    /* A member that does not answer has no value. */
    private static void lags(StringBuilder out, ServerStatus status, List<OtherMember> others) {
        Map<Long, Long> applied = new TreeMap<>(Map.of(status.memberId(), status.appliedIndex()));
        others.forEach(other -> applied.put(other.id(), other.appliedIndex()));
        long newest = Math.max(status.commitIndex(), Collections.max(applied.values()));
        String name = "keel_member_lag_entries";
        head(out, name, "How many entries each member that answers has still to apply.", "gauge");
        applied.forEach((id, index) -> out.append(name)
                .append("{member=")
                .append(quoted(Long.toHexString(id)))
                .append("} ")
                .append(index == 0 ? "NaN" : String.valueOf(newest - index))
                .append('\n'));
    }

    private static void peers(StringBuilder out, List<PeerMarks> peers) {
        labelled(out, "keel_peer_match_index", "How far the log of a member is durable.", peers, PeerMarks::match);
        labelled(
                out,
                "keel_peer_appends_in_flight",
                "Appends to a member without an answer.",
                peers,
                PeerMarks::appendsInFlight);
        labelled(out, "keel_peer_bytes_in_flight", "Their bytes.", peers, PeerMarks::bytesInFlight);
    }

    private static void labelled(
            StringBuilder out, String name, String help, List<PeerMarks> peers, ToLongFunction<PeerMarks> value) {
        head(out, name, help + " Only the leader knows.", "gauge");
        for (PeerMarks peer : peers) {
            out.append(name)
                    .append("{member=")
                    .append(quoted(Long.toHexString(peer.member())))
                    .append("} ")
                    .append(value.applyAsLong(peer))
                    .append('\n');
        }
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
    }

    private static void process(StringBuilder out) {
        long started = ManagementFactory.getRuntimeMXBean().getStartTime();
        gauge(out, "process_start_time_seconds", "When the process was started.", started / 1000);
        if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
            long seconds = TimeUnit.NANOSECONDS.toSeconds(system.getProcessCpuTime());
            counter(out, "process_cpu_seconds_total", "The processor time of the process.", seconds);
        }
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            gauge(out, "process_open_fds", "The number of open files.", system.getOpenFileDescriptorCount());
            gauge(out, "process_max_fds", "The limit on open files.", system.getMaxFileDescriptorCount());
        }
        try {
            String pages = Files.readString(Path.of("/proc/self/statm")).split(" ", -1)[1];
            gauge(
                    out,
                    "process_resident_memory_bytes",
                    "The memory of the process.",
                    Long.parseLong(pages) * PAGE_BYTES);
        } catch (IOException e) {
            // Only Linux tells it in this way.
        }
    }

    private static void gauge(StringBuilder out, String name, String help, long value) {
        head(out, name, help, "gauge");
        out.append(name).append(' ').append(value).append('\n');
    }

    private static void counter(StringBuilder out, String name, String help, long value) {
        head(out, name, help, "counter");
        out.append(name).append(' ').append(value).append('\n');
    }

    private static void head(StringBuilder out, String name, String help, String type) {
        out.append("# HELP ").append(name).append(' ').append(help).append('\n');
        out.append("# TYPE ").append(name).append(' ').append(type).append('\n');
    }
}
