package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerAnswer;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Page;
import dev.keelraft.example.shards.wire.Parcel;
import dev.keelraft.example.shards.wire.Split;
import dev.keelraft.example.shards.wire.StoreAnswer;
import dev.keelraft.example.shards.wire.StoreAnswer.Outcome;
import dev.keelraft.example.shards.wire.StoreCommand;
import dev.keelraft.example.shards.wire.Write;
import dev.keelraft.host.StateMachine;
import dev.keelraft.testkit.Linearizability;
import dev.keelraft.testkit.Operation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The groups of a sharded store and its clients in virtual time, on a network that delays, and for some time also loses and repeats
 * requests. A group is one state machine here, because the simulations of the kernel and the host show that its members agree. The seed
 * decides on everything.
 */
final class SimulatedGroups {
    private static final long LIMIT_MILLIS = 60_000;
    private static final long ANSWER_MILLIS = 60;
    private static final int PAGE_BYTES = 8;

    private record Event(long time, long number, Runnable action) {}

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::time).thenComparingLong(Event::number));
    private final long seed;
    private final Random random;
    private final long faultyMillis;
    private final Member<Controller> controller = new Member<>(Controller::new);
    private final Map<Long, Member<ShardStore>> stores = new TreeMap<>();
    private final List<Operation> history = new ArrayList<>();

    /** How many digits each value has. */
    private int digits = 1;

    private boolean restartsAtEachStep;
    private final Map<String, Integer> faults = new TreeMap<>();
    private long now;
    private long numbers;
    private long moments;
    private long values;
    private int clients;
    private int moves;
    private int splits;

    /**
     * Begins without groups.
     *
     * @param faultyMillis how long the network loses and repeats requests
     */
    SimulatedGroups(long seed, long faultyMillis) {
        this.seed = seed;
        this.faultyMillis = faultyMillis;
        random = new Random(seed);
        lookAtConfiguration();
    }

    /** A group. */
    final class Member<M extends StateMachine> {
        private final Supplier<M> machines;
        private M machine;
        private final List<byte[]> log = new ArrayList<>();
        private long downUntil;

        Member(Supplier<M> machines) {
            this.machines = machines;
            machine = machines.get();
        }

        M machine() {
            return machine;
        }

        byte[] apply(byte[] command) {
            log.add(command);
            byte[] answer = machine.apply(log.size(), command);
            if (restartsAtEachStep) {
                restart();
            }
            return answer;
        }

        /** Returns all commands that were applied. */
        List<byte[]> log() {
            return List.copyOf(log);
        }

        byte[] snapshot() {
            try {
                ByteArrayOutputStream out = new ByteArrayOutputStream();
                machine.snapshot().writeTo(out);
                return out.toByteArray();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Continues with a state that was read from a snapshot. */
        void restart() {
            count("restarts");
            try {
                byte[] snapshot = snapshot();
                machine = machines.get();
                machine.restore(new ByteArrayInputStream(snapshot));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void stop() {
            downUntil = Long.MAX_VALUE;
        }

        void stopFor(long millis) {
            count("outages");
            downUntil = now + millis;
        }

        void start() {
            restart();
            downUntil = 0;
        }

        boolean isRunning() {
            return now >= downUntil;
        }

        /** Asks the group something. The request may get lost or come twice, and so may the answer. */
        <T> CompletableFuture<T> ask(Function<Member<M>, T> question) {
            CompletableFuture<T> answer = new CompletableFuture<>();
            for (int copy = 0; copy < (isFaulty() && random.nextInt(10) == 0 ? 2 : 1); copy++) {
                if (copy > 0) {
                    count("repeated requests");
                }
                if (!isLost()) {
                    after(random.nextInt(20), () -> {
                        if (isRunning()) {
                            T value = question.apply(this);
                            if (!isLost()) {
                                after(random.nextInt(20), () -> answer.complete(value));
                            }
                        }
                    });
                }
            }
            after(ANSWER_MILLIS, () -> answer.completeExceptionally(new IllegalStateException("no answer")));
            return answer;
        }
    }

    // ---------------------------------------------------------------- time

    boolean isFaulty() {
        return now < faultyMillis;
    }

    private boolean isLost() {
        boolean isLost = isFaulty() && random.nextInt(12) == 0;
        if (isLost) {
            count("lost messages");
        }
        return isLost;
    }

    private void count(String fault) {
        faults.merge(fault, 1, Integer::sum);
    }

    /** Returns how many faults of each class have happened. */
    Map<String, Integer> faults() {
        return faults;
    }

    void after(long millis, Runnable action) {
        events.add(new Event(now + millis, ++numbers, action));
    }

    /** Lets time pass until something is true. Returns whether it is, before the time is over. */
    boolean runUntil(BooleanSupplier condition) {
        while (now < LIMIT_MILLIS && !condition.getAsBoolean()) {
            Event event = events.remove();
            now = event.time;
            event.action.run();
        }
        return condition.getAsBoolean();
    }

    void runFor(long millis) {
        long end = now + millis;
        runUntil(() -> now >= end);
    }

    // ---------------------------------------------------------------- the groups

    /** Lets the values have a length. */
    void digits(int count) {
        digits = count;
    }

    /** Lets each group write a snapshot after each command, and continue from it. */
    void restartAtEachStep() {
        restartsAtEachStep = true;
    }

    Member<Controller> controller() {
        return controller;
    }

    Configuration newest() {
        return controller.machine.newest();
    }

    /** Returns the groups that nodes run, by their ids. */
    Map<Long, Member<ShardStore>> stores() {
        return stores;
    }

    /** Returns the group that has joined with a name, when nodes run it. */
    Member<ShardStore> store(long name) {
        long id = newest().getGroupsList().stream()
                .filter(group -> group.getJoined() && group.getName() == name)
                .findFirst()
                .orElseThrow()
                .getId();
        runUntil(() -> stores.containsKey(id));
        return Objects.requireNonNull(stores.get(id));
    }

    /** Changes the configuration at once. */
    ControllerAnswer change(ControllerCommand.Builder command) {
        try {
            return ControllerAnswer.parseFrom(controller.apply(command.build().toByteArray()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ControllerAnswer join(long... names) {
        ControllerCommand.Builder command = ControllerCommand.newBuilder();
        for (long name : names) {
            command.addJoin(Group.newBuilder().setName(name).addNodes(1));
        }
        return change(command);
    }

    ControllerAnswer split(long name, long newName) {
        return change(ControllerCommand.newBuilder()
                .setSplit(Split.newBuilder().setGroup(name).setBegins(newName)));
    }

    ControllerAnswer leave(long name) {
        return change(ControllerCommand.newBuilder().addLeave(name));
    }

    /** Does what the nodes do: they start new groups, and delete those that have ended, one node after the other. */
    private void lookAtConfiguration() {
        var _ = controller.ask(target -> target.machine.newest()).thenAccept(newest -> {
            for (Group group : newest.getGroupsList()) {
                if (!stores.containsKey(group.getId()) && group.getSplitFrom() == 0) {
                    start(group);
                }
            }
            for (long id : stores.keySet()) {
                if (Shards.hasEnded(newest, id)) {
                    after(random.nextInt(300), () -> stores.remove(id));
                }
            }
        });
        after(10 + random.nextInt(100), this::lookAtConfiguration);
    }

    private Member<ShardStore> start(Group group) {
        Member<ShardStore> store = new Member<>(() -> new ShardStore(group));
        stores.put(group.getId(), store);
        // A former leader may also think that it leads.
        lead(group.getId());
        lead(group.getId());
        return store;
    }

    private void lead(long id) {
        Member<ShardStore> store = stores.get(id);
        if (store == null) {
            return;
        }
        if (store.isRunning()) {
            for (Mover.Step step : Mover.steps(store.machine)) {
                var _ = step.take(new Others()).thenAccept(command -> command.ifPresent(next -> propose(store, next)));
            }
        }
        after(10 + random.nextInt(60), () -> lead(id));
    }

    private void propose(Member<ShardStore> store, StoreCommand command) {
        moves += command.hasArrive() && command.getArrive().getLast() ? 1 : 0;
        Configuration next = command.getConfigure();
        Optional<Group> begins = Shards.splitOff(next, store.machine.group());
        var _ = begins.isPresent()
                ? store.ask(target -> split(target, begins.get(), next))
                : store.ask(target -> target.apply(command.toByteArray()));
    }

    /** Does what the host does when an entry splits a group. */
    private boolean split(Member<ShardStore> target, Group begins, Configuration next) {
        Optional<ShardStore> part = target.machine.split(next.toByteArray());
        part.ifPresent(machine -> {
            splits++;
            Member<ShardStore> store = start(begins);
            store.machine = machine;
            store.restart();
        });
        return part.isPresent();
    }

    /** Asks a group; there is no answer from one that no node runs. */
    private <T> CompletableFuture<T> ask(long id, Function<Member<ShardStore>, T> question) {
        Member<ShardStore> store = stores.get(id);
        return store == null
                ? CompletableFuture.failedFuture(new IllegalStateException("no node runs group " + id))
                : store.ask(question);
    }

    private final class Others implements Mover.Others {
        @Override
        public CompletableFuture<Optional<Configuration>> configuration(long number) {
            return controller.ask(target -> target.machine.at(number));
        }

        @Override
        public CompletableFuture<Optional<Page>> page(Parcel parcel, ByteString after) {
            return ask(parcel.getGroup(), target -> target.machine.page(parcel, after, PAGE_BYTES));
        }

        @Override
        public CompletableFuture<?> delete(Parcel parcel) {
            byte[] command = StoreCommand.newBuilder().setDelete(parcel).build().toByteArray();
            return ask(parcel.getGroup(), target -> target.apply(command));
        }

        @Override
        public CompletableFuture<?> end(long group) {
            byte[] command =
                    ControllerCommand.newBuilder().setEnd(group).build().toByteArray();
            return controller.ask(target -> target.apply(command));
        }
    }

    // ---------------------------------------------------------------- what must be true

    /** Returns whether all groups have adopted the newest configuration, with all that comes of it. */
    boolean isSettled() {
        List<Long> listed =
                newest().getGroupsList().stream().map(Group::getId).sorted().toList();
        return newest().getGroupsList().stream().allMatch(Group::getJoined)
                && listed.equals(List.copyOf(stores.keySet()))
                && stores.values().stream().map(Member::machine).allMatch(this::isSettled);
    }

    private boolean isSettled(ShardStore store) {
        return store.configuration() == newest().getNumber()
                && store.arriving().isEmpty()
                && store.undeleted().isEmpty();
    }

    /** Returns what is wrong at the end of a run. */
    List<String> violations() {
        List<String> violations = new ArrayList<>();
        Linearizability.violation(history).ifPresent(found -> violations.add("not linearizable: " + found));
        if (!isSettled()) {
            violations.add("the run does not end: groups " + stores.keySet() + " in " + newest());
            return violations;
        }
        Set<Integer> served = new HashSet<>();
        for (Member<ShardStore> store : stores.values()) {
            if (store.machine.givenAway() > 0) {
                violations.add("a shard that was given away is still there");
            }
            for (int shard : store.machine.served().keySet()) {
                if (!served.add(shard)) {
                    violations.add("two groups serve shard " + shard);
                }
            }
        }
        if (served.size() != Shards.COUNT) {
            violations.add("only these shards are served: " + served);
        }
        return violations;
    }

    int operations() {
        return history.size();
    }

    /** Returns how many groups were split. */
    int splits() {
        return splits;
    }

    /** Returns how many shards have moved. */
    int moves() {
        return moves;
    }

    @Override
    public String toString() {
        return "seed " + seed + ", " + now + " ms";
    }

    // ---------------------------------------------------------------- the clients

    /** A client, which does one thing at a time. */
    final class Client {
        private final int id = ++clients;
        private Configuration known = Shards.none();
        private long number;

        /** Reads a key, as often as it takes. */
        CompletableFuture<Long> get(int key) {
            return ask(key, 0);
        }

        /** Writes a new value, as often as it takes. The future completes with the value before. */
        CompletableFuture<Long> put(int key) {
            number++;
            return ask(key, ++values);
        }

        private CompletableFuture<Long> ask(int key, long value) {
            CompletableFuture<Long> answer = new CompletableFuture<>();
            attempt(key, value, ++moments, answer);
            return answer;
        }

        private void attempt(int key, long value, long invoked, CompletableFuture<Long> done) {
            ByteString name = nameOf(key);
            Write write = Write.newBuilder()
                    .setClient(id)
                    .setNumber(number)
                    .setKey(name)
                    .setValue(ByteString.copyFromUtf8(("%0" + digits + "d").formatted(value)))
                    .build();
            long owner = known.getShards(Shards.of(name)).getOwner();
            var _ = SimulatedGroups.this
                    .ask(owner, target -> value == 0 ? target.machine.get(name) : written(target, write))
                    .whenComplete((answer, failure) -> {
                        if (failure != null || answer.getOutcome() == Outcome.NOT_HERE) {
                            refresh(() -> attempt(key, value, invoked, done));
                        } else {
                            String found = answer.getValue().toStringUtf8();
                            long result = found.isEmpty() ? 0 : Long.parseLong(found);
                            history.add(new Operation(id, key, value != 0, value, result, invoked, ++moments));
                            done.complete(result);
                        }
                    });
        }

        private StoreAnswer written(Member<ShardStore> target, Write write) {
            try {
                return StoreAnswer.parseFrom(target.apply(
                        StoreCommand.newBuilder().setWrite(write).build().toByteArray()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void refresh(Runnable next) {
            var _ = controller.ask(target -> target.machine.newest()).whenComplete((newest, failure) -> {
                known = failure == null ? newest : known;
                after(random.nextInt(20), next);
            });
        }
    }

    private static ByteString nameOf(int key) {
        return ByteString.copyFromUtf8("key" + key);
    }

    /** Returns the shard of a client's key. */
    static int shardOf(int key) {
        return Shards.of(nameOf(key));
    }
}
