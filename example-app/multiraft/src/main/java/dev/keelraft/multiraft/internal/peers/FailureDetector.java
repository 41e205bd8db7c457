package dev.keelraft.multiraft.internal.peers;

import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Members;
import dev.keelraft.multiraft.internal.wire.Report;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides for all groups together which stores run. A process runs while it acknowledges packets: one that cannot hear
 * this process is of no use to it. The methods take the id of a member, of a store, or of a process, as they say.
 */
public final class FailureDetector {
    /** After so many election timeouts, the reports of all peers show a failure, and a restart is unlikely to end it. */
    private static final int LONG_TIMEOUTS = 3;

    public interface Listener {
        /** {@code hasEnded} is true if its nodes are certainly gone, and false after a mere silence. */
        void failed(int process, boolean hasEnded);

        /** {@code hasRestarted} is true if its nodes know no leader. */
        void returned(int process, boolean hasRestarted);

        /** A peer takes other stores for running than before. */
        void viewChanged();
    }

    private static final class Peer {
        final int process;
        long store;
        long boot;
        Report report = Report.NONE;
        long reportTick;
        long laggedTick = Long.MIN_VALUE;
        long receivedTick;
        long answeredTick;
        long upSinceTick;
        long silences;
        boolean isDown;
        boolean hasEnded;

        /** True from the announcement of its stop until it reports and answers again. */
        boolean isStopping;

        Peer(int process, long now) {
            this.process = process;
            answeredTick = now;
            upSinceTick = now;
        }
    }

    private final long store;
    private final Clock clock;
    private final Listener listener;
    private final @Nullable Peer[] byProcess = new Peer[Ids.MAX_PROCESSES];
    private final List<Peer> peers = new ArrayList<>();

    public FailureDetector(long store, Clock clock, Listener listener) {
        this.store = store;
        this.clock = clock;
        this.listener = listener;
    }

    public void tick() {
        for (int i = 0; i < peers.size(); i++) {
            if (clock.now() - peers.get(i).answeredTick >= clock.timeout && !peers.get(i).isDown) {
                setDown(peers.get(i));
                listener.failed(peers.get(i).process, false);
            }
        }
    }

    private static void setDown(Peer peer) {
        peer.silences += peer.isDown || peer.isStopping || peer.store == 0 ? 0 : 1;
        peer.isDown = true;
    }

    /** Returns how often a running process has fallen silent or has ended, without having announced its stop. */
    public long silencesOf(long process) {
        return peerOf(process).silences;
    }

    /** Notes the sender of a packet. Returns false if another start of that process, or another store, has its place. */
    public boolean accepts(long from, long boot) {
        Peer peer = peerOf(from);
        if (peer.store != 0 && (from != peer.store || boot != peer.boot)) {
            boolean isLater = from == peer.store && boot > peer.boot;
            if (!isLater && clock.now() - peer.receivedTick < clock.timeout) {
                return false;
            }
            ended(peer.process); // A restart can be shorter than any timeout.
        }
        peer.store = from;
        peer.boot = boot;
        peer.receivedTick = clock.now();
        return true;
    }

    /** Returns after how many ticks each running peer has answered. They accept a later store only a timeout after the last one. */
    public long contactTicks() {
        return (store == Ids.process(store) ? 1L : 2L) * clock.timeout;
    }

    /** Notes that the nodes of a process are gone. That says more than a whole timeout of silence. */
    public void ended(long process) {
        Peer peer = peerOf(process);
        peer.receivedTick = clock.now() - clock.timeout;
        peer.report = Report.NONE;
        if (!peer.hasEnded) {
            setDown(peer);
            peer.hasEnded = true;
            listener.failed(peer.process, true);
        }
    }

    public void reported(long process, Report report) {
        Peer peer = peerOf(process);
        boolean isNews = !report.running().equals(peer.report.running());
        peer.report = report;
        peer.reportTick = clock.now();
        peer.isStopping = report.stance() == Report.Stance.STOPPING || (peer.isStopping && peer.isDown);
        if (report.lagging().contains(peer.store)) {
            peer.laggedTick = clock.now();
        }
        if (isNews) {
            report.running().forEach(this::know); // A network without addresses names no process.
            listener.viewChanged();
        }
    }

    public void answered(long process) {
        Peer peer = peerOf(process);
        peer.answeredTick = clock.now();
        if (peer.isDown) {
            boolean hasRestarted = peer.hasEnded;
            peer.isDown = false;
            peer.hasEnded = false;
            peer.upSinceTick = clock.now();
            listener.returned(peer.process, hasRestarted);
        }
    }

    /** Returns whether the store of a member does not run. A process that was never heard has one timeout to answer. */
    public boolean isDown(long member) {
        if (member == 0 || Ids.process(member) == Ids.process(store)) {
            return member != 0 && Ids.store(member) != store;
        }
        Peer peer = peerOf(member);
        return peer.isDown || (peer.store != 0 && peer.store != Ids.store(member));
    }

    /** Returns whether a majority of the voters runs, in both halves of a joint configuration. */
    public boolean hasQuorum(Members members) {
        return hasMajority(members.state().voters())
                && hasMajority(members.state().votersOutgoing());
    }

    private boolean hasMajority(List<Long> voters) {
        int down = 0;
        for (int i = 0; i < voters.size(); i++) {
            down += isDown(voters.get(i)) ? 1 : 0;
        }
        return down == 0 || 2 * down < voters.size();
    }

    /** Returns whether a member is down only for this process: it could lead, because a majority still reaches it. */
    public boolean isCutOff(long member, Members members) {
        return isDown(member)
                && !peerOf(member).hasEnded
                && isReached(member, members.state().voters())
                && isReached(member, members.state().votersOutgoing());
    }

    private boolean isReached(long member, List<Long> voters) {
        return voters.isEmpty()
                || 2
                                * voters.stream()
                                        .filter(voter -> voter == member || reaches(voter, member))
                                        .count()
                        > voters.size();
    }

    /** Returns whether another voter reaches a majority, so that a transfer to it can succeed. */
    public boolean wouldHaveQuorum(long other, Members members) {
        List<Long> voters = members.state().voters();
        return 2
                        * voters.stream()
                                .filter(voter -> voter == other || reaches(other, voter))
                                .count()
                > voters.size();
    }

    /** Returns how many processes the process of another member reaches. */
    public int reachOf(long other) {
        return reportOf(other).running().size();
    }

    /** Returns whether another member runs, and takes a member for running. */
    public boolean reaches(long other, long member) {
        return !isDown(other) && reportOf(other).running().contains(Ids.store(member));
    }

    public boolean isLongDown(long process) {
        return !answers(process) && clock.now() - peerOf(process).answeredTick >= (long) LONG_TIMEOUTS * clock.timeout;
    }

    /** Returns whether the process of a member runs with another directory, as this process or one of its peers sees. */
    public boolean isReplaced(long member) {
        if (answers(member)) {
            return storeOf(Ids.process(member)) != Ids.store(member);
        }
        return peers.stream()
                .flatMap(peer -> reportOf(peer.process).running().stream())
                .anyMatch(other -> Ids.process(other) == Ids.process(member) && other != Ids.store(member));
    }

    /** Returns when the process of a member has last reported that one of its states lags. */
    public long laggedTick(long member) {
        return peerOf(member).laggedTick;
    }

    /** Returns for how long no packet of a process has arrived. */
    public long quietTicks(long process) {
        return clock.now() - peerOf(process).receivedTick;
    }

    /** Returns for how long a process has acknowledged no packet. */
    public long unansweredTicks(long process) {
        return clock.now() - peerOf(process).answeredTick;
    }

    /** Returns whether nothing listens at the address of a process. */
    public boolean hasEnded(long process) {
        return peerOf(process).hasEnded;
    }

    /** Returns whether a process has announced its stop, and has not returned since. */
    public boolean hasAnnouncedStop(long process) {
        return peerOf(process).isStopping;
    }

    public long reportTick(long member) {
        return peerOf(member).reportTick;
    }

    /** Returns the store that a process had last, or 0. */
    public long storeOf(long process) {
        return process == Ids.process(store) ? store : peerOf(process).store;
    }

    /** Returns the last report of a member's process, or none while that process is down. */
    public Report reportOf(long member) {
        Peer peer = byProcess[Ids.process(member)];
        return peer == null || peer.isDown ? Report.NONE : peer.report;
    }

    /** Returns whether a process is this one, or runs in whichever store and has reported. */
    public boolean answers(long process) {
        return Ids.process(process) == Ids.process(store) || !reportOf(process).isNone();
    }

    /** Returns for how long no majority of the voters has sent a packet, up to one timeout. */
    public int silentTicks(Members members) {
        return (int) Math.min(
                clock.timeout,
                Math.max(
                        silentTicks(members.state().voters()),
                        silentTicks(members.state().votersOutgoing())));
    }

    private long silentTicks(List<Long> voters) {
        return voters.stream()
                .mapToLong(voter -> Ids.store(voter) == store ? 0 : clock.now() - peerOf(voter).receivedTick)
                .sorted()
                .skip(voters.size() / 2)
                .findFirst()
                .orElse(0);
    }

    /** Returns for how long the store of another member has been running. */
    public long upTicks(long member) {
        return isDown(member) ? 0 : clock.now() - peerOf(member).upSinceTick;
    }

    /** Returns the other stores that run, and have reported. */
    public List<Long> running() {
        return peers.stream()
                .filter(peer -> !peer.isDown && !peer.report.isNone())
                .map(peer -> peer.store)
                .toList();
    }

    /** Notes that a process exists. */
    public void know(long process) {
        peerOf(process);
    }

    /** Returns the other processes: those that a group names, those that a packet shows, and these. */
    public Stream<Integer> processes(List<Long> known) {
        known.forEach(this::know);
        return peers.stream().map(peer -> peer.process);
    }

    private Peer peerOf(long id) {
        Peer peer = byProcess[Ids.process(id)];
        if (peer == null) {
            peer = new Peer(Ids.process(id), clock.now());
            if (peer.process != Ids.process(store)) {
                byProcess[peer.process] = peer;
                peers.add(peer);
            }
        }
        return peer;
    }
}
