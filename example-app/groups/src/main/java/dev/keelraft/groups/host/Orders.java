package dev.keelraft.groups.host;

import dev.keelraft.groups.host.Report.Order;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Moves all members of a process. The order travels in the pings, and each process moves the groups that it leads. It
 * is only in memory: it survives while one process does, and the operator can repeat it.
 */
final class Orders {
    /** A process begins no move while it feeds so many learners. */
    static final int MAX_MOVES = 200;

    private static final long STALLED_TIMEOUTS = 30;

    private record Request(Order order, long endTick, Consumer<Outcome> reply) {}

    private final long store;
    private final Clock clock;
    private final FailureDetector detector;
    private final Mover mover;
    private final Map<Long, Order> byProcess = new TreeMap<>();
    private final List<Request> requests = new ArrayList<>();

    Orders(long store, Clock clock, FailureDetector detector, Mover mover) {
        this.store = store;
        this.clock = clock;
        this.detector = detector;
        this.mover = mover;
    }

    List<Order> all() {
        return List.copyOf(byProcess.values());
    }

    /** Moves the members of a process to another one, or to any if that is 0. Replaces an earlier order for the process. */
    void add(long from, long to, Collection<Group> groups, Consumer<Outcome> reply) {
        Optional<String> problem = problemOf(new Order(0, from, to, false, 0), groups);
        if (problem.isPresent()) {
            reply.accept(Outcome.refused(problem.get()));
            return;
        }
        Order order = byProcess.get(from);
        // A repetition gets a new version too: a peer may have ended the order before a disk was lost.
        if (order == null
                || order.isDone()
                || order.to() != to
                || requests.stream().noneMatch(open -> open.order().from() == from)) {
            // The low bits keep apart the orders that two processes take at once.
            long version = ((order == null ? 0 : order.version()) | (Ids.MAX_PROCESSES - 1)) + 1 + Ids.process(store);
            order = new Order(version, from, to, false, Report.UNKNOWN);
            byProcess.put(from, order);
        }
        requests.add(new Request(order, clock.now + (long) Mover.WAIT_TIMEOUTS * clock.timeout, reply));
    }

    private Optional<String> problemOf(Order order, Collection<Group> groups) {
        if (detector.running().isEmpty()) {
            return Optional.of("this process reaches no other one");
        } else if (order.to() != 0 && order.to() != order.from() && !detector.answers(order.to())) {
            return Optional.of("process " + order.to() + " does not answer");
        }
        List<Long> running = running();
        return groups.stream()
                .filter(group -> group.members.voterAt(order.from()) != 0
                        && !group.members.state().isJoint()
                        && targetOf(group, order, running) == 0)
                .findFirst()
                .map(group -> "no running process can take group " + group.id + ": add one first");
    }

    private List<Long> running() {
        return Stream.concat(Stream.of(store), detector.running().stream()).toList();
    }

    /** Takes newer orders. Each process decides for itself when an order is done, because a peer may not reach all others. */
    void learn(List<Order> orders) {
        for (Order heard : orders) {
            Order known = byProcess.get(heard.from());
            boolean wasOnlyTold = known != null && known.isDone() && known.left() == Report.UNKNOWN;
            if (known == null
                    || heard.version() > known.version()
                    || (heard.version() == known.version() && wasOnlyTold)) {
                byProcess.put(
                        heard.from(),
                        new Order(heard.version(), heard.from(), heard.to(), heard.isDone(), Report.UNKNOWN));
            }
        }
    }

    /**
     * Continues the orders. {@code silent} are the other processes that do not answer. Returns true after progress, and
     * from time to time while there is none.
     */
    boolean tick(Collection<Group> groups, List<Integer> silent) {
        List<Order> before = all();
        byProcess.replaceAll((from, order) -> order.isDone() ? order : advance(order, groups));
        requests.removeIf(request -> {
            Optional<Outcome> outcome = outcomeOf(request, groups, silent);
            outcome.ifPresent(request.reply());
            return outcome.isPresent();
        });
        return all().stream()
                .anyMatch(order -> !order.isDone()
                        && (!before.contains(order) || clock.isEvery(STALLED_TIMEOUTS * clock.timeout)));
    }

    private Optional<Outcome> outcomeOf(Request request, Collection<Group> groups, List<Integer> silent) {
        Order order = Objects.requireNonNull(byProcess.get(request.order().from()));
        if (order.to() != request.order().to()) {
            return Optional.of(Outcome.of(Outcome.Kind.UNKNOWN, "another request has replaced this one"));
        } else if (order.isDone()) {
            List<Integer> others = silent.stream()
                    .filter(process -> process != order.from() && !isEmptied(process))
                    .toList();
            String unasked = "moved, except in groups that only the silent processes " + others + " know";
            return Optional.of(others.isEmpty() ? Mover.MOVED : Outcome.of(Outcome.Kind.OK, unasked));
        } else if (clock.now >= request.endTick()) {
            String example = groups.stream()
                    .filter(group -> mover.hasWork(group.members, order.from(), order.to()))
                    .findFirst()
                    .map(group -> ", such as " + group.id)
                    .orElse("");
            return Optional.of(Mover.stillMoving(
                    "at least " + countsOf(order).reduce(0L, Math::max) + " groups are left" + example));
        }
        return Optional.empty();
    }

    private Order advance(Order order, Collection<Group> groups) {
        List<Long> running = running();
        long free = MAX_MOVES - mover.movingCount();
        long left = 0;
        for (Group group : groups) {
            // A leader that is not settled may have proposed a learner.
            if (mover.hasWork(group.members, order.from(), order.to()) || (group.leads() && !group.leadsSettled())) {
                left++;
                boolean mayBegin = group.leadsSettled() && (free > 0 || group.members.learner() != 0);
                long target = mayBegin ? targetOf(group, order, running) : 0;
                if (target != 0) {
                    mover.begin(group, order.from(), target);
                    free -= group.leadsSettled() ? 0 : 1;
                }
            }
        }
        Order counted = new Order(order.version(), order.from(), order.to(), false, left);
        return new Order(
                order.version(), order.from(), order.to(), countsOf(counted).allMatch(count -> count == 0), left);
    }

    /** Returns the process of the order if it lacks the group, and otherwise one of those that do, or 0. */
    private long targetOf(Group group, Order order, List<Long> running) {
        if (order.to() != 0 && (order.to() == order.from() || group.members.voterAt(order.to()) == 0)) {
            return order.to();
        }
        long learner = Ids.store(group.members.learner());
        return running.stream()
                .filter(each -> group.members.voterAt(Ids.process(each)) == 0 && !isEmptied(Ids.process(each)))
                .max(Comparator.<Long, Boolean>comparing(each -> each == learner)
                        .thenComparing(each -> Ids.mix(group.id + each)))
                .map(Ids::process)
                .orElse(0);
    }

    /** Such a process is about to be retired, so it is no target, until an order moves its members to itself. */
    private boolean isEmptied(long process) {
        Order order = byProcess.get(process);
        return order != null && order.to() != process;
    }

    /** Returns how many groups are left, here and on each running peer. */
    private Stream<Long> countsOf(Order own) {
        Stream<Long> others = detector.running().stream()
                .map(peer -> detector.reportOf(peer).orders().stream()
                        .filter(order -> order.from() == own.from() && order.version() == own.version())
                        .findAny()
                        .map(Order::left)
                        .orElse(Report.UNKNOWN));
        return Stream.concat(Stream.of(own.left()), others);
    }
}
