package dev.keelraft.loop.simulation;

import static dev.keelraft.loop.simulation.World.MILLI;
import static dev.keelraft.loop.simulation.World.SECOND;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.loop.Outcome;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Does what the page says: begins a group, restarts its members, and adds and replaces them. Clients run meanwhile. */
final class Operator {
    /** A group with a live majority serves within this time, which covers an election and two slow restores. */
    static final long PATIENCE = 30 * SECOND;

    final List<Long> founders;

    /** The true directories of the members. */
    final NavigableMap<Long, WalDisk> disks = new TreeMap<>();

    boolean hasClients = true;
    long lastId;
    private final World world;

    Operator(World world, List<Long> founders) {
        this.world = world;
        this.founders = founders;
        lastId = founders.getLast();
        founders.forEach(this::startNew);
        runClients();
        awaitService();
    }

    private void runClients() {
        if (hasClients && !world.running.isEmpty()) {
            List<Server> all = List.copyOf(world.running.values());
            for (Server server : all) {
                var _ = world.history.write(server, 20);
            }
            Server any = world.oneOf(all);
            var _ = world.history.read(any);
            if (any.isTrue) {
                var _ = world.history.readLocally(any);
            }
            if (!any.leaderships.isEmpty()) {
                var _ = world.history.write(any, world.oneOf(any.leaderships));
            }
        }
        world.in(70 * MILLI, this::runClients);
    }

    WalDisk newDisk(long id) {
        return new WalDisk(
                id, new Dice(world.dice.nextLong()), WalOptions.defaults().onItsOwnThread());
    }

    Server startNew(long id) {
        disks.put(id, newDisk(id));
        return start(id);
    }

    Server start(long id) {
        try {
            return new Server(world, id, disks.get(id), founders, true);
        } catch (IOException e) {
            throw new UncheckedIOException("the true directory of member " + id + " is refused", e);
        }
    }

    void startStopped() {
        disks.keySet().stream()
                .filter(id -> !world.running.containsKey(id))
                .toList()
                .forEach(this::start);
    }

    void end(long id) {
        Server server = world.running.get(id);
        if (server != null) {
            server.end();
        }
    }

    void endAll() {
        List.copyOf(world.running.keySet()).forEach(this::end);
    }

    Map<Long, WalDisk> copyDisks() {
        Map<Long, WalDisk> copies = new TreeMap<>();
        disks.forEach((id, disk) -> copies.put(id, (WalDisk) disk.copy()));
        return copies;
    }

    Server leader() {
        Supplier<List<Server>> leaders = () -> world.running.values().stream()
                .filter(server -> server.isTrue && server.leads())
                .sorted(Comparator.comparingLong(
                        server -> server.status().hardState().term()))
                .toList();
        world.await("a member leads", PATIENCE, () -> !leaders.get().isEmpty());
        return leaders.get().getLast();
    }

    ConfState members() {
        return leader().status().confState();
    }

    /** Repeats a request until it is OK. */
    <T> Outcome<T> insist(String what, Supplier<CompletableFuture<Outcome<T>>> request) {
        List<CompletableFuture<Outcome<T>>> attempts = new ArrayList<>(List.of(request.get()));
        world.await(what, PATIENCE, () -> {
            Outcome<T> last = attempts.getLast().getNow(null);
            if (last != null && last.kind() != Kind.OK) {
                attempts.add(request.get());
            }
            return last != null && last.kind() == Kind.OK;
        });
        return attempts.getLast().join();
    }

    void awaitService() {
        insist("the group takes a write", () -> world.history.write(leader(), 20));
        insist("the group answers a read", () -> world.history.read(leader()));
    }

    /** Waits until all members run, and have caught up. Stops those that the group has removed. */
    void settle() {
        awaitService();
        world.await("the change has ended", PATIENCE, () -> !members().isJoint());
        ConfState members = members();
        for (long id : List.copyOf(disks.keySet())) {
            if (!members.voters().contains(id) && !members.learners().contains(id)) {
                end(id);
                disks.remove(id);
            }
        }
        startStopped();
        int count = world.history.size();
        world.await(
                "all members catch up",
                PATIENCE,
                () -> world.running.values().stream().allMatch(server -> server.count >= count));
        world.await(
                "all members are healthy",
                PATIENCE,
                () -> world.running.values().stream()
                        .allMatch(server -> server.loop.health().problem().isEmpty()));
        awaitService();
    }

    void change(Change... changes) {
        ConfChange plain = ConfChange.of(changes);
        byte[] address = world.addressOf(changes[0].nodeId()).getBytes(UTF_8);
        ConfChange change = new ConfChange(plain.form(), plain.id(), plain.transition(), plain.changes(), address);
        insist(List.of(changes) + " is done", () -> leader().loop.changeMembers(change));
    }

    /** Calls any member that takes the call. */
    CompletableFuture<Outcome<ConfState>> beginAddition(long id, long replaced) {
        Server asked = world.forwards ? world.oneOf(List.copyOf(world.running.values())) : leader();
        return asked.loop.addVoter(id, world.addressOf(id), replaced).whenComplete((outcome, _) -> {
            world.check(outcome.kind() != Kind.INVALID, "the addition of " + id + " is " + outcome);
            if (outcome.kind() == Kind.OK) {
                List<Long> voters = outcome.result().voters();
                world.check(voters.contains(id) && !voters.contains(replaced), "the addition ends with " + voters);
            }
        });
    }

    void addVoter(long id, long replaced) {
        insist(id + " replaces " + replaced, () -> beginAddition(id, replaced));
    }

    long addLearner() {
        change(new Change(ChangeType.ADD_LEARNER, ++lastId));
        return lastId;
    }

    void growTo(int voters) {
        while (members().voters().size() < voters) {
            if (members().learners().isEmpty() && world.dice.nextBoolean()) {
                addVoter(startNew(++lastId).id, 0);
            } else {
                long id = members().learners().isEmpty()
                        ? startNew(addLearner()).id
                        : members().learners().getFirst();
                change(new Change(ChangeType.ADD_VOTER, id));
            }
            settle();
        }
    }

    /** Follows the advice of a refused directory. */
    void replace(long lost) {
        disks.remove(lost);
        addVoter(startNew(++lastId).id, lost);
    }
}
