package dev.keelraft.host.internal.node;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.internal.disk.DataDirectory;
import dev.keelraft.host.internal.disk.FormerData;
import dev.keelraft.host.internal.disk.IdentityFile;
import dev.keelraft.host.internal.member.NodeMembers;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Starts a process: asks the other processes in rounds, until {@link Restart} or {@link EmptyStart} has a plan, and
 * opens the host. Belongs to the thread of {@link Surroundings#later}, unless a method says otherwise.
 */
public final class Node {
    /** The only group of a node. */
    public static final long GROUP = 1;

    static final long PAUSE_MILLIS = 250;

    /** What a node needs of its process. */
    public interface Surroundings {
        /** Any thread: asks the process at an address. The future completes within seconds. */
        CompletableFuture<Standing> ask(String address, Query query);

        /** Any thread: runs a task on the thread of the node. */
        void later(long millis, Runnable task);

        /** Opens or creates the log for some work, before the host opens. Fails if another process uses the log. */
        <T> T withLog(WalIdentity owner, LogWork<T> work) throws IOException;

        /** See {@link FormerData#setAside}. */
        void setDataAside() throws IOException;

        /** See {@link DataDirectory#isJoining}. */
        boolean isJoining();

        void setJoining(boolean isJoining) throws IOException;

        /** Opens the host, and starts the group. */
        Started open(WalIdentity owner, boolean bootstraps, Map<Long, String> members) throws IOException;
    }

    /** Work on a log that no host uses. */
    public interface LogWork<T> {
        T run(Wal wal) throws IOException;
    }

    /** A member that runs. */
    public record Started(RaftHost host, RaftGroup<?> group) {}

    /**
     * How a member starts.
     *
     * @param identity what a new directory gets before the host opens
     * @param isConfirmed whether the member is known not to be removed at this start
     */
    record Plan(
            WalIdentity owner,
            ClusterIdentity identity,
            boolean bootstraps,
            Map<Long, String> members,
            boolean isConfirmed) {}

    private final Surroundings surroundings;
    private final CommandLine line;
    private final long process;
    private final Notes notes = new Notes();
    private final EmptyStart emptyStart;
    private final CompletableFuture<Boolean> started = new CompletableFuture<>();
    private final CompletableFuture<Throwable> failed = new CompletableFuture<>();

    /** The addresses to ask. */
    private final Set<String> known = new TreeSet<>();

    /** Null if the directory is empty. */
    private volatile @Nullable Restart restart;

    private volatile @Nullable RunningMember running;

    /**
     * Asks nothing yet.
     *
     * @param stored the owner of the log in the directory
     * @param identity that of the directory
     */
    public Node(
            Surroundings surroundings,
            CommandLine line,
            Optional<WalIdentity> stored,
            ClusterIdentity identity,
            RandomGenerator random) {
        this.surroundings = surroundings;
        this.line = line;
        this.process = random.nextLong();
        this.emptyStart = new EmptyStart(surroundings, line, random, notes);
        this.restart = stored.map(own -> new Restart(surroundings, line, own, identity, notes))
                .orElse(null);
        known.addAll(line.initial().values());
        if (!InitialMembers.isWildcard(line.address())) {
            known.add(line.address());
        }
    }

    /** Begins. Returns what completes when the group runs, or fails with the reason why it cannot. Any thread. */
    public CompletableFuture<Boolean> start() {
        surroundings.later(0, this::ask);
        return started;
    }

    /** Completes if the process should end, so that its next start can decide again. Any thread. */
    public CompletableFuture<Throwable> failed() {
        return failed;
    }

    private void ask() {
        Restart stored = restart;
        Query query = stored == null
                ? new Query(line.cluster(), 0, line.address(), false, sender(ClusterIdentity.NONE))
                : new Query(
                        stored.own.clusterId(), stored.own.memberId(), line.address(), false, sender(stored.identity));
        Round.ask(surroundings, known, query, this::isAtStoredAddress, round -> {
            try {
                String address = line.addressIn(round);
                Optional<Plan> plan = stored == null ? beginEmpty(round, address) : restart(stored, round, address);
                if (plan.isPresent()) {
                    open(plan.get(), address);
                } else {
                    surroundings.later(PAUSE_MILLIS, this::ask);
                }
            } catch (IOException | RuntimeException | Error e) {
                started.completeExceptionally(e);
            }
        });
    }

    private Sender sender(ClusterIdentity identity) {
        return new Sender(line.cluster(), 0, Greeting.of(identity, process));
    }

    private boolean isAtStoredAddress(Round round) {
        return round.confirmed()
                .filter(member -> member.address().equals(line.address()))
                .isPresent();
    }

    private Optional<Plan> beginEmpty(Round round, String address) {
        emptyStart.ageCalls();
        if (round.isOwnAddress(address)) {
            return emptyStart.decide(round, address);
        }
        notes.waits(
                address.isEmpty()
                        ? line.explainWildcard(round)
                        : "its own address " + address + " does not reach this process: "
                                + round.problems().getOrDefault(address, "another process answers there"));
        return Optional.empty();
    }

    private Optional<Plan> restart(Restart stored, Round round, String address) throws IOException {
        // The original of a copy, or the member that can prove a removal, may not be in the list.
        if ((!isAtStoredAddress(round)
                        && known.addAll(round.addressesIn(round.current()).values()))
                || stored.mayBeCopy(round)) {
            return Optional.empty();
        }
        if (stored.isOut(round)) {
            notes.log(
                    Level.INFO,
                    "member " + stored.own.memberId()
                            + " is not in the cluster. This process moves its data to a folder former, and joins as a new member");
            surroundings.setDataAside();
            restart = null;
            return Optional.empty();
        }
        return Optional.of(stored.planFor(round, address));
    }

    private void open(Plan plan, String address) throws IOException {
        if (!plan.identity.isNone()) {
            surroundings.withLog(plan.owner, wal -> {
                IdentityFile.write(wal, plan.identity, Set.of());
                return true;
            });
        }
        Map<Long, String> members = new TreeMap<>(plan.members);
        if (!address.isEmpty()) {
            members.put(plan.owner.memberId(), address);
        }
        RunningMember member = new RunningMember(
                surroundings.open(plan.owner, plan.bootstraps, new NodeMembers(members, line.maxVoters())),
                line,
                address);
        running = member;
        started.complete(true);
        new Beacon(surroundings, line, member).call();
        new Joining(surroundings, line, member, known, plan.isConfirmed, failed).follow();
    }

    /** Notes that the transport of a member has called before the host runs. Any thread. */
    public void calledBy(long cluster, long member) {
        if (cluster == line.cluster() && member != 0 && !line.initial().containsKey(member)) {
            surroundings.later(0, () -> emptyStart.calledBy("member " + member));
        }
    }

    /** Replies to another process. Any thread. */
    public CompletableFuture<Standing> reply(Query query) {
        RunningMember member = running;
        if (member != null) {
            return member.reply(query);
        }
        // A process with a log gives its answer when its host runs.
        if (restart != null && query.sender().greeting().process() != process) {
            return CompletableFuture.failedFuture(new IOException("the process is starting"));
        }
        if (query.member() != 0
                && (query.cluster() == line.cluster() || query.sender().startedFor() == line.cluster())) {
            surroundings.later(0, () -> emptyStart.calledBy(query.address()));
        }
        return CompletableFuture.completedFuture(new Standing(
                process,
                line.cluster(),
                line.list(),
                false,
                false,
                0,
                0,
                List.of(),
                "",
                sender(ClusterIdentity.NONE),
                false));
    }
}
