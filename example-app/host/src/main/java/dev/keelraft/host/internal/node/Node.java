package dev.keelraft.host.internal.node;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.member.NodeMembers;
import dev.keelraft.host.internal.state.RestoredId;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides <b>whether a process bootstraps, restarts or joins</b>, and follows it until it is a voter. It asks the other
 * processes in rounds. Belongs to the thread of {@link Surroundings#later}, unless a method says otherwise.
 */
/*
 *   directory   what the others say                         the process
 *   a member    a leader confirms that it is no member      sets its data aside, and continues as an empty one
 *   a member    anything else, or nothing                   restarts
 *   empty       one of them knows the cluster               joins with a new id
 *   empty       ALL initial members are empty too           bootstraps, if it is one of them
 *
 * A majority of the initial members would not be enough: it can be a minority of a cluster that has grown. The whole
 * list is at least half as long as the list of voters: see NodeMembers. Empty processes also listen for a while before
 * they bootstrap, because the members of a running cluster keep calling their addresses: see Beacon.
 */
public final class Node {
    /** What a node needs of its process. */
    public interface Surroundings {
        /** Any thread: asks the process at an address. The future completes within seconds. */
        CompletableFuture<Standing> ask(String address, Query query);

        /** Any thread: runs a task on the thread of the node. */
        void later(long millis, Runnable task);

        /** Moves the data of a former member out of the way. */
        void setDataAside(Standing cluster) throws IOException;

        /** Opens the host, and starts the group. */
        Started open(WalIdentity identity, boolean bootstraps, Map<Long, String> members) throws IOException;
    }

    /** A member that runs. */
    public record Started(RaftGroup<?> group, Transport transport) {}

    /* Each call of RaftGroup.ended leaves a future with the group until that ends, so the rounds share one. */
    private record Running(
            WalIdentity identity,
            RaftGroup<?> group,
            CompletableFuture<Optional<Throwable>> ended,
            Admission admission) {}

    /** The replies of a round, and the reasons why others are missing, by address. */
    private record Round(Map<String, Standing> replies, Map<String, String> problems) {
        Optional<Standing> currentOf(long cluster) {
            return replies.values().stream()
                    .filter(reply -> reply.isCurrent() && reply.cluster() == cluster)
                    .findFirst();
        }
    }

    private static final Logger LOG = System.getLogger(Node.class.getName());

    /** Processes that join draw ids of nine digits, which no initial member has. */
    private static final long FIRST_DRAWN = 100_000_000;

    private static final long PAUSE_MILLIS = 250;

    /** So many pauses are twice as long as the longest pause between two calls of a transport. */
    private static final int LISTENING_ROUNDS = 8;

    private static final int MOST_CALLERS = 64;
    private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(1);

    private final Surroundings surroundings;
    private final long cluster;
    private final SortedMap<Long, String> initial;
    private final RandomGenerator random;
    private final long process;
    private final CompletableFuture<Boolean> started = new CompletableFuture<>();
    private final CompletableFuture<Throwable> failed = new CompletableFuture<>();

    /** The addresses to ask. */
    private final Set<String> known = new TreeSet<>();

    /** The addresses of the members that have sent a query before the host runs. They are asked too. */
    private final Set<String> callers = new ConcurrentSkipListSet<>();

    private String address;
    private volatile @Nullable WalIdentity stored;
    private volatile @Nullable Running running;

    /** Why this process must not bootstrap, whatever the initial members say. */
    private volatile String veto = "";

    private boolean wasMember;
    private int rounds;
    private String logged = "";

    /**
     * Asks nothing yet.
     *
     * @param cluster the id of a new cluster
     * @param stored the owner of the log in the directory
     */
    public Node(
            Surroundings surroundings,
            long cluster,
            String address,
            SortedMap<Long, String> initial,
            Optional<WalIdentity> stored,
            RandomGenerator random) {
        this.surroundings = surroundings;
        this.cluster = cluster;
        this.address = InitialMembers.normal(address);
        this.initial = initial;
        this.stored = stored.orElse(null);
        this.random = random;
        this.process = random.nextLong();
        known.addAll(initial.values());
        known.add(this.address);
    }

    /** Begins. Returns what completes when the group runs, or fails with the reason why it cannot. Any thread. */
    public CompletableFuture<Boolean> start() {
        surroundings.later(0, this::prepare);
        return started;
    }

    /** Completes if the process should end, so that its next start can decide again. Any thread. */
    public CompletableFuture<Throwable> failed() {
        return failed;
    }

    // Before the host runs

    private void prepare() {
        WalIdentity own = stored;
        ask(
                own == null
                        ? new Query(cluster, 0, address, false)
                        : new Query(own.clusterId(), own.memberId(), address, false),
                round -> {
                    try {
                        if (own == null ? beginEmpty(round) : restart(own, round)) {
                            started.complete(true);
                            awaitLeader();
                            follow();
                        } else {
                            surroundings.later(PAUSE_MILLIS, this::prepare);
                        }
                    } catch (IOException | RuntimeException | Error e) {
                        started.completeExceptionally(e);
                    }
                });
    }

    private boolean restart(WalIdentity own, Round round) throws IOException {
        Optional<Standing> current = round.currentOf(own.clusterId());
        if (current.isPresent() && current.get().member(own.memberId()).isEmpty()) {
            note(
                    "member " + own.memberId()
                            + " was removed from the cluster. This process moves its data to the folder former, and joins as a new member");
            surroundings.setDataAside(current.get());
            stored = null;
            veto = "the cluster " + own.clusterId() + " exists";
            return false;
        }
        List<Standing> foreign = initial.values().stream()
                .map(round.replies::get)
                .filter(reply -> reply != null && reply.exists() && reply.cluster() != own.clusterId())
                .toList();
        if (current.isEmpty() && 2 * foreign.size() > initial.size()) {
            throw new IOException("the directory belongs to cluster " + own.clusterId()
                    + ", and the initial members to cluster " + foreign.get(0).cluster()
                    + ". If they were restored, start this process with an empty directory");
        }
        // If the list has changed, its order no longer gives the ids.
        boolean isInitial = initial.containsKey(own.memberId())
                && (address.equals(initial.get(own.memberId())) || !initial.containsValue(address));
        Map<Long, String> members = new TreeMap<>(isInitial ? initial : addressesIn(round, own.clusterId()));
        members.putIfAbsent(own.memberId(), address);
        open(own, isInitial, members);
        return true;
    }

    private boolean beginEmpty(Round round) throws IOException {
        if (!isOwn(round.replies.get(address))) {
            return waits("its own address " + address + " does not reach this process: "
                    + round.problems.getOrDefault(address, "another process answers there"));
        }
        // The list may spell the address in another way.
        address = initial.values().stream()
                .filter(listed -> isOwn(round.replies.get(listed)))
                .findFirst()
                .orElse(address);
        List<Long> clusters = round.replies.values().stream()
                .filter(Standing::exists)
                .map(Standing::cluster)
                .distinct()
                .toList();
        if (clusters.isEmpty()) {
            return bootstrap(round);
        }
        if (clusters.size() > 1 || !mayBeOwn(clusters.get(0))) {
            veto = "it has met the clusters " + clusters;
            return waits("it is for cluster " + cluster + ", and the addresses lead to the clusters " + clusters);
        }
        long id = FIRST_DRAWN + Math.floorMod(random.nextLong(), 9 * FIRST_DRAWN);
        Map<Long, String> members = addressesIn(round, clusters.get(0));
        members.put(id, address);
        note("this process joins cluster " + clusters.get(0) + " as member " + id);
        open(new WalIdentity(clusters.get(0), id), false, members);
        return true;
    }

    private boolean bootstrap(Round round) throws IOException {
        if (!veto.isEmpty() || !initial.containsValue(address)) {
            return waits("no initial member knows the cluster, and "
                    + (veto.isEmpty() ? "this process is not one of them" : veto)
                    + ". If the initial members are gone, add the address of a running member to the list. "
                    + round.problems);
        }
        Set<Long> processes = new TreeSet<>();
        for (String other : initial.values()) {
            Standing reply = round.replies.get(other);
            if (reply == null) {
                return waits("a new cluster needs all initial members, and " + other + " does not answer: "
                        + round.problems.get(other));
            }
            if (reply.cluster() != cluster
                    || !reply.initialMembers().equals(initial.values().toString())
                    || !processes.add(reply.process())) {
                return waits(other + " is for cluster " + reply.cluster() + " with the initial members "
                        + reply.initialMembers() + ". All need the cluster " + cluster + ", the list "
                        + initial.values()
                        + ", and an address of their own");
            }
        }
        for (String caller : callers) {
            if (!round.replies.containsKey(caller)) {
                return waits("a member at " + caller + " has called, and has not said yet whether the cluster exists");
            }
        }
        if (rounds < LISTENING_ROUNDS) {
            return false;
        }
        long id = 1L + List.copyOf(initial.values()).indexOf(address);
        note("all initial members are empty: this process bootstraps cluster " + cluster + " as member " + id);
        open(new WalIdentity(cluster, id), true, initial);
        return true;
    }

    private boolean isOwn(@Nullable Standing reply) {
        return reply != null && reply.process() == process;
    }

    private boolean mayBeOwn(long id) {
        return id == cluster || RestoredId.hasForm(id);
    }

    private Map<Long, String> addressesIn(Round round, long ofCluster) {
        Map<Long, String> members = new TreeMap<>();
        round.replies.values().stream()
                .filter(reply -> reply.cluster() == ofCluster)
                .flatMap(reply -> reply.members().stream())
                .filter(member ->
                        !member.address().isEmpty() && !member.address().equals(address))
                .forEach(member -> members.put(member.id(), member.address()));
        return members;
    }

    private void open(WalIdentity identity, boolean bootstraps, Map<Long, String> members) throws IOException {
        NodeMembers list = new NodeMembers(members, initial.size());
        Started opened = surroundings.open(identity, bootstraps, list);
        CompletableFuture<Optional<Throwable>> ended = opened.group.ended();
        running = new Running(
                identity, opened.group, ended, new Admission(opened.group, opened.transport, list.mostVoters()));
        Query query = new Query(identity.clusterId(), identity.memberId(), address, false);
        new Beacon(surroundings, opened, ended, query, initial.values(), list.mostVoters()).call();
    }

    // While the host runs

    /* A leader sends only to members. A round takes seconds, and would miss a leader that soon removes this member. */
    private void awaitLeader() {
        Running own = requireNonNull(running);
        wasMember |= own.group.status().leader() != 0;
        if (!wasMember && !own.ended.isDone()) {
            surroundings.later(PAUSE_MILLIS, this::awaitLeader);
        }
    }

    /* A member that is removed later stays idle. If its process ended, a supervisor would bring it back at once. */
    private void follow() {
        Running own = requireNonNull(running);
        long id = own.identity.memberId();
        GroupStatus status = own.group.status();

        if (own.ended.isDone()) {
            own.ended
                    .join()
                    .filter(cause -> cause instanceof MemberRemovedException && !wasMember)
                    .ifPresent(failed::complete);
            return;
        }
        boolean isVoter = status.members().stream().anyMatch(member -> member.id() == id && member.isVoter());
        if (isVoter && wasMember) {
            return;
        }
        boolean wasMemberBefore = wasMember;
        // A former member must not ask under its old id, and its log may not be applied yet.
        boolean joins = id >= FIRST_DRAWN
                && (status.commitIndex() == 0 || (wasMember && status.appliedIndex() == status.commitIndex()));
        ask(new Query(own.identity.clusterId(), id, address, joins), round -> {
            round.replies.values().stream()
                    .map(Standing::refusal)
                    .filter(text -> !text.isEmpty())
                    .findFirst()
                    .ifPresent(this::waits);
            Optional<Standing> current = round.currentOf(own.identity.clusterId());
            wasMember |= current.flatMap(reply -> reply.member(id)).isPresent();
            if (current.isPresent() && !wasMember && !joins) {
                failed.complete(new MemberRemovedException(id, own.group.id()));
            } else if (!(wasMemberBefore
                    && current.isPresent()
                    && current.get().member(id).isEmpty())) {
                surroundings.later(PAUSE_MILLIS, this::follow);
            }
        });
    }

    /** Asks all known addresses. A process with an id needs only one reply that a leader has confirmed. */
    private void ask(Query query, Consumer<Round> done) {
        Round round = new Round(new TreeMap<>(), new TreeMap<>());
        known.addAll(callers);
        List<String> asked = List.copyOf(known);
        CompletableFuture<Round> complete = new CompletableFuture<>();
        for (String other : asked) {
            var unused = surroundings
                    .ask(other, query)
                    .whenComplete((reply, failure) -> surroundings.later(0, () -> {
                        if (complete.isDone()) {
                            return;
                        }
                        if (reply == null) {
                            round.problems.put(other, String.valueOf(failure.getMessage()));
                        } else {
                            round.replies.put(other, reply);
                        }
                        boolean isEnough = query.member() != 0
                                && !query.joins()
                                && round.currentOf(query.cluster()).isPresent();
                        if (isEnough || round.replies.size() + round.problems.size() == asked.size()) {
                            complete.complete(round);
                            rounds++;
                            known.addAll(addressesIn(round, query.cluster()).values());
                            done.accept(round);
                        }
                    }));
        }
    }

    private boolean waits(String reason) {
        note("this process waits: " + reason);
        return false;
    }

    private void note(String text) {
        if (!text.equals(logged)) {
            logged = text;
            LOG.log(Level.INFO, text);
        }
    }

    // For other processes

    /** Notes that a member has called before the host runs. Any thread. */
    public void calledBy(long ofCluster, long member) {
        if (member != 0 && mayBeOwn(ofCluster) && (ofCluster != cluster || !initial.containsKey(member))) {
            veto = "member " + member + " of cluster " + ofCluster + " has called, so the cluster exists";
        }
    }

    /** Replies to another process. Any thread. */
    public CompletableFuture<Standing> reply(Query query) {
        Running own = running;
        String list = initial.values().toString();
        if (own == null) {
            if (query.member() != 0 && mayBeOwn(query.cluster()) && callers.size() < MOST_CALLERS) {
                callers.add(query.address());
            }
            WalIdentity identity = stored;
            // A process with a log gives its answer when its host runs.
            return identity == null
                    ? CompletableFuture.completedFuture(
                            new Standing(process, cluster, list, false, false, 0, 0, List.of(), ""))
                    : CompletableFuture.failedFuture(new IOException("the process is starting"));
        }
        long ownCluster = own.identity.clusterId();
        long leader = own.group.status().leader();
        boolean isOfCluster = query.member() != 0 && query.cluster() == ownCluster;
        CompletableFuture<Boolean> confirmed = isOfCluster && leader != 0
                ? own.group.withTimeout(CONFIRMATION_TIMEOUT).read(any -> true).exceptionally(failure -> false)
                : CompletableFuture.completedFuture(false);
        CompletableFuture<String> refusal = isOfCluster && query.joins() && leader == own.identity.memberId()
                ? own.admission.admit(query.member(), query.address())
                : CompletableFuture.completedFuture("");
        return confirmed.thenCombine(refusal, (isCurrent, why) -> {
            GroupStatus status = own.group.status();
            boolean exists = status.term() > 0 || !initial.containsKey(own.identity.memberId());
            List<GroupMember> members = Stream.concat(status.members().stream(), own.group.replicas().stream())
                    .toList();
            return new Standing(
                    process, ownCluster, list, exists, isCurrent, status.term(), status.commitIndex(), members, why);
        });
    }
}
