package dev.keelraft.groups;

import static dev.keelraft.map.Refusal.require;

import dev.keelraft.RaftConfig;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.wal.Wal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Runs all groups of one process on one thread, the <i>loop</i>. It has no thread, clock or socket of its own. A
 * <i>turn</i> takes the inputs that wait, handles the Readys of their groups, and ends with one write and one packet for
 * each peer.
 */
final class Host {
    static final int MAX_REQUESTS = 10_000;

    /**
     * The limits that a simulation makes small.
     *
     * @param catchUpBytes the payload that may be in flight to a peer that has returned
     * @param keptSegments a group with entries in older segments takes a snapshot
     * @param entriesPerSnapshot a group also takes one after so many entries
     */
    record Limits(long catchUpBytes, int keptSegments, int entriesPerSnapshot) {
        static final Limits DEFAULT = new Limits(4 << 20, 8, 100_000);
    }

    final long id;
    final List<Long> members;
    final List<Long> peers;
    final RaftConfig timeouts;
    final Limits limits;
    final Wal wal;
    final Environment environment;

    final Groups groups;
    final LogWriter log;
    final Outbox outbox;
    final SnapshotFiles files;
    final FailureDetector detector;
    final Quiescence quiescence;
    private final Compactor compactor;
    private final LeaderBalancer balancer;
    private final Map<Long, CatchUpBudget> budgets = new TreeMap<>();

    private Set<Group> touched = new LinkedHashSet<>();
    private boolean isTurnPlanned;
    private long ticks;
    private int openRequests;
    private long elections;
    private long unknownItems;

    /** Restarts the groups of a log. Call this and all other methods on the loop. */
    Host(List<Long> members, Limits limits, Wal wal, Environment environment) {
        timeouts = environment.config(0);
        require(
                timeouts.asyncStorageWrites() && wal.isOnItsOwnThread(),
                "the host needs asyncStorageWrites and onItsOwnThread");
        require(!timeouts.leaseReads() && !timeouts.forwardProposals(), "turn leaseReads and forwardProposals off");
        id = timeouts.id();
        this.members = members;
        peers = members.stream().filter(member -> member != timeouts.id()).toList();
        this.limits = limits;
        this.wal = wal;
        this.environment = environment;
        groups = new Groups(this);
        log = new LogWriter(this);
        outbox = new Outbox(this);
        files = new SnapshotFiles(this);
        detector = new FailureDetector(this);
        quiescence = new Quiescence(this);
        compactor = new Compactor(this);
        balancer = new LeaderBalancer(this);
        peers.forEach(peer -> budgets.put(peer, new CatchUpBudget(this, peer)));
        groups.restart();
    }

    // Inputs

    void tick() {
        ticks++;
        log.tick();
        detector.tick();
        quiescence.tick();
        budgets.values().forEach(CatchUpBudget::tick);
        compactor.tick();
        balancer.tick();
        planTurn();
    }

    /** Handles a packet from one of the peers. */
    void receive(Packet packet) {
        if (!log.isStuck() && detector.heard(packet)) {
            for (Packet.Item item : packet.items()) {
                groups.find(item.group())
                        .ifPresentOrElse(group -> receive(group, packet.from(), item), () -> unknownItems++);
            }
        }
    }

    private void receive(Group group, long from, Packet.Item item) {
        if (item instanceof Packet.Raft raft) {
            step(group, raft.message(), raft.state());
        } else if (item instanceof Packet.Rest rest) {
            quiescence.receive(group, from, rest);
        } else {
            quiescence.wakeWithLeader(group);
        }
    }

    private void step(Group group, Message message, byte[] state) {
        if (message.type() == MessageType.APPEND && log.isBusy()) {
            return; // The leader sends it again. The groups that this process leads need the rest of the queue.
        }
        if (message.from() == group.leader) {
            quiescence.wake(group);
        } else if (!message.type().isResponse()) {
            quiescence.wakeWithLeader(group);
        }
        if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            files.receive(group, message, state);
            planTurn();
        } else {
            group.call(node -> node.step(message));
        }
    }

    void write(long group, byte[] command, Consumer<Outcome> reply) {
        request(group, reply, (requests, counted) -> requests.write(command, counted));
    }

    void read(long group, byte[] question, Consumer<Outcome> reply) {
        request(group, reply, (requests, counted) -> requests.read(question, counted));
    }

    void create(long group, Consumer<Outcome> reply) {
        admit(reply, counted -> groups.create(group, counted));
    }

    void remove(long group, Consumer<Outcome> reply) {
        admit(reply, counted -> groups.remove(group, counted));
    }

    private void request(long groupId, Consumer<Outcome> reply, BiConsumer<Requests, Consumer<Outcome>> request) {
        Group group = groups.find(groupId).orElse(null);
        if (group == null) {
            reply.accept(groups.missing(groupId));
            return;
        }
        admit(
                reply,
                counted -> group.call(node -> {
                    quiescence.wakeWithLeader(group);
                    if (detector.isDown(group.leader)) {
                        node.campaign(); // A client waits, so skip the random part of the timeout.
                    }
                    request.accept(group.requests, counted);
                }));
    }

    private void admit(Consumer<Outcome> reply, Consumer<Consumer<Outcome>> request) {
        if (log.isStuck()) {
            String problem = log.isFull() ? "full" : "too slow";
            reply.accept(Outcome.refused("the disk is " + problem + ": ask another member"));
        } else if (openRequests >= MAX_REQUESTS) {
            reply.accept(Outcome.refused("overloaded: " + MAX_REQUESTS + " requests are waiting"));
        } else {
            openRequests++;
            request.accept(outcome -> {
                openRequests--;
                reply.accept(outcome);
            });
            planTurn();
        }
    }

    String status() {
        return "groups=" + groups.all().size() + " leads="
                + groups.all().stream().filter(Group::leads).count() + " awake=" + quiescence.awakeCount()
                + " elections=" + elections + " " + balancer.status() + " unknownItems=" + unknownItems;
    }

    // Events of the parts

    long now() {
        return ticks;
    }

    void started(Group group) {
        quiescence.add(group);
        budgets.values().forEach(budget -> budget.add(group));
    }

    void peerFailed(long peer) {
        quiescence.peerFailed(peer);
        Objects.requireNonNull(budgets.get(peer)).peerFailed();
    }

    void peerReturned(long peer) {
        quiescence.peerReturned();
        Objects.requireNonNull(budgets.get(peer)).peerReturned();
    }

    void elected(Group group) {
        elections++;
        balancer.elected(group);
    }

    /** Continues on the loop. Any thread may call this. */
    void post(Runnable job) {
        environment.onLoop(() -> {
            job.run();
            planTurn();
        });
    }

    // The turn

    void touch(Group group) {
        touched.add(group);
        planTurn();
    }

    private void planTurn() {
        if (!isTurnPlanned) {
            isTurnPlanned = true;
            environment.onLoop(this::turn); // after the inputs that already wait
        }
    }

    private void turn() {
        isTurnPlanned = false;
        Set<Group> batch = touched;
        touched = new LinkedHashSet<>();
        for (Group group : batch) {
            if (!group.isRemoved) {
                quiescence.beforeReadys(group);
                group.handleReadys();
                quiescence.afterReadys(group);
                compactor.check(group);
                budgets.values().forEach(budget -> budget.check(group));
            }
        }
        budgets.values().forEach(CatchUpBudget::share);
        outbox.flush();
        log.flush();
        files.flush();
    }
}
