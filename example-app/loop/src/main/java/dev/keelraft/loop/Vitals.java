package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.Status;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/** Takes the {@link Health} of a member at each tick, so that other threads can read it without the loop. */
final class Vitals {
    /** The ticks that the user has counted, and the loop's thread has not handled. */
    final AtomicLong openTicks = new AtomicLong();

    private final RawNode node;
    private final Peers peers;
    private final Progress progress;
    private final Snapshots snapshots;
    private final Writes writes;
    private final Worker worker;
    private final Jobs jobs;
    private final int electionTicks;
    private volatile Health last;
    private long ticks;

    /* A member must reach each index of its leader within two election timeouts, and the first one at once. */
    private long dueIndex = -1;
    private long nextDueIndex;

    Vitals(
            RawNode node,
            Peers peers,
            Progress progress,
            Snapshots snapshots,
            Writes writes,
            Worker worker,
            Jobs jobs,
            int electionTicks) {
        this.node = node;
        this.peers = peers;
        this.progress = progress;
        this.snapshots = snapshots;
        this.writes = writes;
        this.worker = worker;
        this.jobs = jobs;
        this.electionTicks = electionTicks;
        last = take(node.status(), 0, Optional.of("the member is starting"));
    }

    /** Any thread may call this. */
    Health health() {
        if (jobs.isStopping()) {
            return last.with(jobs.describeStop());
        }
        return openTicks.get() > electionTicks ? last.with("the loop's thread is blocked") : last;
    }

    void tick() {
        openTicks.decrementAndGet();
        Status status = node.status();
        long leader = node.leader();
        long index = Math.max(status.hardState().commit(), leader == 0 ? 0 : peers.links.applied(leader));
        if (leader != 0 && (dueIndex < 0 || ++ticks % electionTicks == 0)) {
            dueIndex = dueIndex < 0 ? index : nextDueIndex;
            nextDueIndex = index;
        }
        last = take(status, Math.max(0, index - progress.index), problem(leader));
    }

    private Health take(Status status, long lag, Optional<String> problem) {
        long commit = status.hardState().commit();
        Map<Long, Long> lags = new TreeMap<>();
        for (Status.Peer peer : status.peers()) {
            if (node.leader() == peers.self && peer.id() != peers.self) {
                lags.put(peer.id(), Math.max(0, commit - peers.links.reached(peer)));
            }
        }
        return new Health(
                node.leader(),
                node.term(),
                status.lastIndex(),
                commit,
                progress.index,
                snapshots.newestIndex(),
                lag,
                Collections.unmodifiableMap(lags),
                progress.members,
                problem);
    }

    private Optional<String> problem(long leader) {
        String problem;
        if (!peers.hasBegun()) {
            problem = peers.founding.describeWait();
        } else if (writes.ticksOfOpenWrite() > electionTicks) {
            problem = "waits for its disk";
        } else if (leader == 0 || isSilent(leader)) {
            problem = progress.members.voters().isEmpty() ? "waits until the group adds it" : "hears no leader";
        } else if (leader == peers.self && !hearsMajority()) {
            problem = "hears no majority";
        } else if (progress.isRestoring) {
            problem = "restores a snapshot";
        } else if (worker.ticksOfOpenJob() > 2L * electionTicks) {
            problem = "waits for its machine";
        } else if (progress.index < dueIndex) {
            problem = "has not caught up";
        } else {
            return Optional.empty();
        }
        return Optional.of("the member " + problem);
    }

    private boolean hearsMajority() {
        List<Long> voters = progress.members.voters();
        return 2 * voters.stream().filter(this::isSilent).count() < voters.size();
    }

    private boolean isSilent(long member) {
        return member != peers.self && peers.links.silentTicks(member) >= electionTicks;
    }
}
