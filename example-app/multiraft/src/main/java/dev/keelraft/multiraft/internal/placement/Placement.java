package dev.keelraft.multiraft.internal.placement;

import dev.keelraft.multiraft.internal.disk.OrderFile;
import dev.keelraft.multiraft.internal.disk.PeerFile;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Goal;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.wire.Order;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Report;
import dev.keelraft.multiraft.internal.wire.Response;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Checks the requests that move members, and connects the parts that serve them. */
public final class Placement {
    private final Clock clock;
    private final Roster roster;
    private final PeerFile heard;
    private final Stamps stamps;
    private final Orders orders = new Orders();
    private final Planner planner;
    private final Mover mover;
    private final MoveRequests requests;
    private final Census census;

    /** What the parts need of the other parts of the host. */
    public interface Neighbours extends Release.Surveyor {
        /** Returns whether a repair of its process must replace a member that still runs. */
        boolean isDamaged(Group group);

        /** Transfers a leadership to one of some voters, or returns false. */
        boolean handOver(Group leader, LongPredicate isSuitable);

        /** Makes a leader send a heartbeat. */
        void alert(Group leader);
    }

    /** Creates the parts. {@code peers} returns the processes whose addresses are known. */
    public Placement(
            long store,
            Clock clock,
            FailureDetector detector,
            Neighbours host,
            Supplier<List<Long>> peers,
            PeerFile heard,
            OrderFile file) {
        this.clock = clock;
        this.heard = heard;
        int self = Ids.process(store);
        roster = new Roster(store, clock, detector, orders, peers, heard);
        planner = new Planner(detector, orders);
        stamps = new Stamps(clock, self);
        file.read().forEach(this::learn);
        mover = new Mover(clock, detector, planner, host::handOver);
        requests = new MoveRequests(clock, detector, orders, planner, mover);
        census = new Census(self, clock, detector, roster, host, file, orders, planner, host::isDamaged, leader -> {
            mover.remind(leader);
            if (leader.others.hasUnheard()) {
                host.alert(leader);
            }
        });
    }

    public Roster roster() {
        return roster;
    }

    public Orders orders() {
        return orders;
    }

    /** Returns whether all these processes are known. Otherwise refuses the request. */
    public boolean knows(List<Long> processes, Consumer<Response> reply) {
        Optional<Response> refusal = roster.refusalOfUnknown(processes);
        refusal.ifPresent(reply);
        return refusal.isEmpty();
    }

    /** Stamps a request now. The result begins it. */
    public BiConsumer<Group, Consumer<Response>> voters(List<Long> processes) {
        MoveRequests.Wish wish =
                requests.voters(processes.stream().map(Ids::process).sorted().toList(), stamps.next());
        return (group, reply) -> requests.add(group, wish, reply);
    }

    /** Gives a group the goal of one voter on each of these processes, if its leader can do that now. */
    public void keepOn(Group leader, List<Integer> processes) {
        MoveRequests.Wish wish = requests.voters(processes, stamps.next());
        Goal before = planner.update(leader, leader.members().goal());
        Goal goal = planner.update(leader, wish.change(leader, before));
        boolean hasDeletedLearner = leader.members().state().learners().stream().anyMatch(leader.others::isDeleted);
        if (!goal.equals(leader.members().goal())
                && !hasDeletedLearner
                && wish.problem(leader, before).isEmpty()) {
            mover.write(leader, goal);
        }
    }

    /** Begins an order. It ranks by its arrival, so one that has waited undoes none that was answered meanwhile. */
    public void order(
            Order.Kind kind, int from, int to, long arrivalMicros, Collection<Group> groups, Consumer<Response> reply) {
        census.add(new Order(stamps.nextAt(arrivalMicros), kind, from, to, Order.Stage.OPEN), groups, reply);
    }

    /** Looks at a member that was elected, or whose members have changed. */
    public void check(Group group) {
        group.members().goal().seats().forEach(seat -> stamps.see(seat.stamp()));
        if (group.leads()) {
            mover.check(group);
        }
    }

    public void learn(Packet ping) {
        Report report = ping.report();
        roster.learn(ping);
        stamps.see(report.stamp());
        report.counts().forEach(count -> learn(count.order()));
    }

    private void learn(Order order) {
        stamps.see(order.stamp());
        orders.learn(order);
    }

    /** Continues in each turn. */
    public void flush() {
        roster.flush();
        census.flush(false);
    }

    public void tick() {
        requests.tick();
        mover.tick();
        heard.flush();
        census.flush(clock.isEvery(clock.timeout));
    }

    /** Counts for the next ping. Returns whether an operator may wait for a member of this process. */
    public boolean count(Collection<Group> groups) {
        return !orders.all().isEmpty() && census.tick(groups);
    }

    /** Returns the running stores that have stored this retirement of a process, or a later one. */
    public Set<Long> storesThatRetire(int process, long stamp) {
        return census.storesThatRetire(process, stamp);
    }

    public long stamp() {
        return stamps.now();
    }

    public List<Report.Count> counts() {
        return census.counts();
    }
}
