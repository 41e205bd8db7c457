package dev.keelraft.loop.simulation;

import static dev.keelraft.loop.simulation.Operator.PATIENCE;
import static dev.keelraft.loop.simulation.World.MILLI;
import static dev.keelraft.loop.simulation.World.SECOND;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.loop.Outcome;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** One run: a group, and some slips and loads that its operator causes. After each of them, the group must serve. */
final class Incidents {
    enum Incident {
        CRASHES,
        COLD_BACKUP,
        OLDER_COPY,
        WIPED_DIRECTORY,
        LEFTOVER_DIRECTORY,
        CARELESS_CHANGE,
        RESCUE,
        IMPORT,
        LARGE_COMMANDS,
        BROKEN_TRANSFER,
        BROKEN_REPLACEMENT,
        MOVES,
        NEW_GROUP_FROM_BACKUP
    }

    private final World world;
    private final Operator operator;
    private final Map<Long, WalDisk> leftovers;

    Incidents(long seed) {
        world = new World(seed);
        List<Long> founders = LongStream.rangeClosed(1, world.oneOf(List.of(1, 1, 2, 3, 3, 5)))
                .boxed()
                .toList();
        Operator earlier = new Operator(new World(-seed), founders);
        earlier.growTo(3);
        earlier.startNew(earlier.addLearner());
        earlier.settle();
        earlier.endAll();
        leftovers = earlier.disks;
        operator = new Operator(world, founders);
    }

    /** Begins with the given incident. */
    void run(Incident first) {
        for (int i = 0; i < 3; i++) {
            Incident incident = i == 0 ? first : world.oneOf(List.of(Incident.values()));
            try {
                cause(incident);
                operator.settle();
            } catch (AssertionError | UncheckedIOException e) {
                throw new AssertionError(incident + ": " + e.getMessage(), e);
            }
        }
        checkDisks();
    }

    private void cause(Incident incident) {
        switch (incident) {
            case CRASHES -> crash();
            case COLD_BACKUP -> restoreAll();
            case OLDER_COPY -> restoreOne();
            case WIPED_DIRECTORY -> wipe();
            case LEFTOVER_DIRECTORY -> startLeftover();
            case CARELESS_CHANGE -> changeCarelessly();
            case RESCUE -> rescue();
            case IMPORT -> importCommands();
            case LARGE_COMMANDS -> writeLargeCommands();
            case BROKEN_TRANSFER -> breakTransfer();
            case BROKEN_REPLACEMENT -> breakReplacement();
            case MOVES -> move();
            case NEW_GROUP_FROM_BACKUP -> beginFromBackup();
        }
    }

    private void pause(int maxMillis) {
        world.pass(world.dice.nextInt(maxMillis) * MILLI + world.dice.nextInt(1000));
    }

    // True directories

    private void crash() {
        for (int i = 0; i < 8; i++) {
            operator.disks.keySet().stream()
                    .filter(_ -> world.dice.nextBoolean())
                    .toList()
                    .forEach(operator::end);
            pause(world.oneOf(List.of(5, 500, 5000)));
            operator.startStopped();
            pause(world.oneOf(List.of(5, 500, 3000)));
        }
    }

    private void restoreAll() {
        operator.endAll();
        Map<Long, WalDisk> backup = operator.copyDisks();
        int size = world.history.size();
        operator.startStopped();
        operator.growTo(world.dice.between(1, 4));
        operator.awaitService();
        pause(3000);
        operator.endAll();
        world.pass(SECOND); // No packet of the later time arrives afterwards.
        operator.disks.clear();
        operator.disks.putAll(backup);
        world.history.cutTo(size);
        operator.startStopped();
    }

    /** The founders crash while they meet. A later member of the old group may still run. */
    private void beginFromBackup() {
        operator.growTo(world.dice.between(1, 3));
        ByteArrayOutputStream backup = new ByteArrayOutputStream();
        long index = operator.insist("a backup is written", () -> {
                    backup.reset();
                    return world.history.backUp(world.oneOf(List.copyOf(world.running.values())), backup);
                })
                .index();
        pause(1000);
        boolean hadOthers = operator.members().voters().size() > 1;
        operator.endAll();
        world.pass(SECOND);
        Map.Entry<Long, WalDisk> last = operator.disks.lastEntry();
        operator.disks.clear();
        world.moved.clear();
        world.history.cutTo(world.history.sizeAt(index));
        world.backup = Optional.of(backup.toByteArray());
        operator.founders.forEach(operator::startNew);
        world.backup = Optional.empty();
        pause(world.oneOf(List.of(5, 500)));
        operator.end(world.oneOf(operator.founders));
        operator.startStopped();
        if (hadOthers && !operator.founders.contains(last.getKey())) {
            runBeside(last.getKey(), last.getValue());
        }
    }

    /** Members crash while one is replaced, and the operator repeats the call. */
    private void breakReplacement() {
        operator.growTo(world.dice.between(1, 3));
        long replaced = world.oneOf(operator.members().voters());
        long id = operator.startNew(++operator.lastId).id;
        for (int i = 0; i < 3; i++) {
            var _ = operator.beginAddition(id, replaced);
            pause(world.oneOf(List.of(5, 150, 500)));
            operator.end(world.oneOf(List.copyOf(operator.disks.keySet())));
            operator.startStopped();
        }
        operator.addVoter(id, replaced);
    }

    /** The founders' addresses in each builder stay the first ones. */
    private void move() {
        for (long id : List.copyOf(operator.disks.keySet())) {
            operator.end(id);
            world.moved.put(id, "moved-" + world.dice.nextInt(1000));
            operator.startStopped();
            operator.settle();
            world.pass(SECOND);
        }
        crash();
    }

    // Wrong directories

    /** The copy may be from the time with one voter. It may meet only a member that lacks the last writes. */
    private void restoreOne() {
        long id = world.oneOf(operator.members().voters());
        operator.end(id);
        WalDisk backup = (WalDisk) operator.disks.get(id).copy();
        operator.startStopped();
        operator.settle();
        operator.growTo(3);
        world.pass(3 * SECOND);
        List<Long> others = new ArrayList<>(operator.members().voters());
        others.remove(id);
        if (others.size() == 2 && world.dice.nextBoolean()) {
            operator.end(others.getFirst());
            operator.awaitService();
            operator.endAll();
            operator.start(others.getFirst());
        }
        expectRefusal(id, backup, "older copy");
        operator.startStopped();
        operator.replace(id);
    }

    private void wipe() {
        operator.growTo(3);
        List<Long> voters = operator.members().voters();
        long id = world.dice.nextBoolean() ? voters.getFirst() : world.oneOf(voters);
        expectRefusal(id, operator.newDisk(id), "another directory");
        operator.replace(id);
    }

    /** The member must stop with the cause, and must not start again, even if no other member can tell it then. */
    private void expectRefusal(long id, WalDisk disk, String cause) {
        operator.end(id);
        operator.disks.remove(id);
        pause(world.oneOf(List.of(5, 3000)));
        try {
            Server wrong = new Server(world, id, disk, operator.founders, false);
            world.await(wrong + " stops", 10 * SECOND, () -> wrong.failure.isPresent());
            world.check(wrong.failure.toString().contains(cause), wrong + " stops with " + wrong.failure);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        try {
            world.check(false, new Server(world, id, disk, operator.founders, false) + " starts again");
        } catch (IOException refused) {
            world.check(String.valueOf(refused.getMessage()).contains(cause), "the start fails with " + refused);
        }
    }

    /** It takes the place of a member, or is added with a new id. */
    private void startLeftover() {
        operator.growTo(3);
        boolean isAdded = leftovers.containsKey(operator.lastId + 1) && world.dice.nextBoolean();
        long id = isAdded ? operator.addLearner() : world.oneOf(List.copyOf(leftovers.keySet()));
        operator.end(id);
        runBeside(id, (WalDisk) leftovers.get(id).copy());
        if (isAdded) {
            operator.startNew(id);
        }
    }

    private void runBeside(long id, WalDisk ofOtherGroup) {
        try {
            Server leftover = new Server(world, id, ofOtherGroup, operator.founders, false);
            world.pass(4 * SECOND);
            operator.awaitService();
            long leader = leftover.status().softState().lead();
            world.check(leader == 0, leftover + " follows the new group");
            leftover.end();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The lost members return afterwards. */
    private void rescue() {
        operator.growTo(3);
        operator.hasClients = false;
        world.pass(SECOND);
        operator.settle();
        world.pass(SECOND);
        ConfState members = operator.members();
        long chosen = world.oneOf(members.voters());
        List<Long> lost = operator.disks.keySet().stream()
                .filter(id -> id != chosen && (members.voters().contains(id) || world.dice.nextBoolean()))
                .toList();
        operator.endAll();
        try (Wal wal = WalDisk.walOf(operator.disks.get(chosen).open())) {
            Applied applied = Applied.of(wal.recovered().snapshot());
            wal.forceConfiguration(RawNode.forceConfiguration(chosen, wal.storage(), applied, lost));
        }
        Map<Long, WalDisk> all = Map.copyOf(operator.disks);
        operator.disks.keySet().removeAll(lost);
        operator.hasClients = true;
        operator.startStopped();
        operator.settle();
        long term = operator.leader().status().hardState().term();
        lost.forEach(id -> expectRefusal(id, all.get(id), "a rescue has removed"));
        world.check(operator.leader().status().hardState().term() == term, "a lost member has deposed the leader");
    }

    // Slips and loads

    /** One voter is dead, and a learner has never started. The operator changes any member. */
    private void changeCarelessly() {
        operator.growTo(world.dice.between(3, 4));
        long absent = operator.addLearner();
        List<Long> voters = operator.members().voters();
        operator.end(world.oneOf(voters));
        pause(world.oneOf(List.of(5, 500, 5000)));
        for (int i = 0; i < 3; i++) {
            long id = world.oneOf(voters);
            Change removal = new Change(ChangeType.REMOVE, id);
            Change addition = new Change(ChangeType.ADD_LEARNER, id);
            List<Change> changes = world.oneOf(List.of(
                    List.of(removal),
                    List.of(removal, new Change(ChangeType.REMOVE, world.oneOf(voters))),
                    List.of(addition),
                    List.of(removal, addition),
                    List.of(removal, new Change(ChangeType.ADD_VOTER, absent))));
            boolean wasVoter = operator.members().voters().contains(id);
            var outcome = operator.leader().loop.changeMembers(ConfChange.of(changes.toArray(Change[]::new)));
            world.await(changes + " ends", PATIENCE, outcome::isDone);
            operator.awaitService();
            world.await(
                    "the change has ended", PATIENCE, () -> !operator.members().isJoint());
            boolean demotes =
                    changes.equals(List.of(addition)) && outcome.join().kind() == Kind.OK;
            world.check(!demotes || !wasVoter, "an addition has demoted member " + id);
        }
        operator.startNew(absent);
    }

    private void importCommands() {
        Server leader = operator.leader();
        long term = leader.status().hardState().term();
        leader.mostCallsWithoutCapture = 0;
        List<CompletableFuture<Outcome<byte[]>>> outcomes = new ArrayList<>();
        for (int left = world.dice.between(2000, 4000); left > 0; left--) {
            outcomes.add(world.history.write(leader, 20));
            outcomes.add(world.history.read(leader));
        }
        world.await("the import ends", 2 * PATIENCE, () -> outcomes.stream().allMatch(CompletableFuture::isDone));
        world.check(leader.status().hardState().term() == term, "the import has deposed the leader");
        world.check(outcomes.stream().allMatch(each -> each.join().kind() == Kind.OK), "a request of the import fails");
        // A fast machine applies many commands while a capture is written, and so does one with batches.
        world.check(
                world.callMicros < MILLI
                        || world.machines != World.MachineKind.ON_LOOP
                        || leader.mostCallsWithoutCapture < 4 * Server.ENTRIES_PER_SNAPSHOT,
                "the leader applies " + leader.mostCallsWithoutCapture + " commands without a capture");
    }

    private void writeLargeCommands() {
        for (int i = 0; i < 3; i++) {
            int bytes = world.maxPacketBytes + world.dice.between(-300, Math.min(20 * world.maxPacketBytes, 1 << 18));
            operator.insist("a large command ends", () -> world.history.write(operator.leader(), bytes));
            operator.end(world.dice.chance(200) ? world.oneOf(operator.members().voters()) : 0);
            operator.startStopped();
        }
    }

    /** The transfer needs more time than the link ever gives it. */
    private void breakTransfer() {
        world.paddingBytes = 400 << 10;
        int size = world.history.size();
        world.await("there is a large snapshot", 3 * PATIENCE, () -> {
            var _ = world.history.write(operator.leader(), 20);
            return world.history.size() > size + 2 * Server.ENTRIES_PER_SNAPSHOT
                    && world.running.values().stream()
                            .allMatch(server -> server.wal.storage().firstIndex() > 1);
        });
        world.paddingBytes = 0;
        world.releases = false;
        operator.hasClients = false;
        long id = operator.addLearner();
        world.slowMember = id;
        world.isCut = (from, to) -> (from == id || to == id) && world.now() % (7 * SECOND) > 3 * SECOND;
        Server joiner = operator.startNew(id);
        world.await("the snapshot arrives", 10 * PATIENCE, () -> joiner.count >= size);
        world.check(joiner.restores == 1, "the new member has restored " + joiner.restores + " snapshots");
        world.isCut = (_, _) -> false;
        world.slowMember = 0;
        world.releases = true;
        operator.hasClients = true;
    }

    private void checkDisks() {
        operator.hasClients = false;
        world.pass(70 * SECOND); // A file of a broken transfer stays for a minute.
        for (Server server : world.running.values()) {
            long entries =
                    server.wal.storage().lastIndex() - server.wal.storage().firstIndex();
            world.check(entries < Server.ENTRIES_PER_SNAPSHOT, server + " keeps " + entries + " entries");
            try (Stream<Path> files = Files.list(server.wal.snapshotDirectory())) {
                world.check(files.count() <= 2, server + " keeps more than two snapshot files");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        world.pass(MILLI);
    }
}
