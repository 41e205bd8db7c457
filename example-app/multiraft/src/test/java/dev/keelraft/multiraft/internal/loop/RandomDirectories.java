package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.internal.loop.RandomMoves.GROUPS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.FOUNDERS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;

import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Volume;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.testkit.Dice;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * The wrong directories of {@link RandomMoves}: older copies, founders without their disks, and processes of another cluster.
 * Clients continue meanwhile. {@link VirtualCluster} fails if any other directory is accused.
 */
final class RandomDirectories {
    private final VirtualCluster cluster;
    private final Truth truth;
    private final RandomFaults faults;
    private final RandomClients clients;
    private final Dice dice;

    RandomDirectories(VirtualCluster cluster, Truth truth, RandomFaults faults, RandomClients clients) {
        this.cluster = cluster;
        this.truth = truth;
        this.faults = faults;
        this.clients = clients;
        dice = cluster.dice;
    }

    void draw() {
        faults.end();
        load(3 * TIMEOUT);
        if (cluster.members.stream().allMatch(process -> process.host != null)) {
            boolean hasOneFounder = cluster.founderIds.size() == 1;
            switch (dice.nextInt(hasOneFounder ? 2 : 4)) {
                case 0 -> {
                    if (hasOneFounder) {
                        unmountOnlyFounder();
                    } else {
                        unmountFounders();
                    }
                }
                case 2 -> startStranger();
                default -> restoreCopy();
            }
        }
    }

    private void load(int millis) {
        for (int passed = 0; passed < millis; passed += TICK, cluster.pass(TICK)) {
            clients.load();
        }
    }

    /** Some processes miss all that follows the copy, and return with it. They would give it a majority. */
    private void restoreCopy() {
        int id = (int) cluster.any().id;
        for (int count = dice.nextInt(3); count > 0; count--) {
            Member ignorant = cluster.any();
            if (ignorant.id != id && faults.mayStop(ignorant)) {
                truth.note("process " + ignorant.id + " is killed");
                faults.stop(ignorant.id);
            }
        }
        truth.note("the directory of process " + id + " is copied");
        Member copied = cluster.member(id);
        Volume copy = cluster.volumeOf(id).copy();
        long promises = copied.log.promises();
        Member original = faults.restart(copied);
        load(TIMEOUT);
        boolean hasChanged = original.log.promises() > (original.equals(copied) ? promises + GROUPS : 0);
        load(3 * TIMEOUT);
        boolean isKnown = cluster.running()
                .anyMatch(other -> other.id != id
                        && !original.host.parts.placement.orders().retires((int) other.id)
                        && cluster.arrivals.talk(original, other, 2 * TIMEOUT));
        if (!hasChanged
                || faults.isDamaged(copied)
                || faults.isDamaged(original)
                || Excuse.UNKNOWN_COPY.applies(!isKnown)) {
            faults.end();
            return;
        }
        faults.restart(cluster.any());
        Volume newest = cluster.volumeOf(id);
        cluster.losePower(id);
        faults.end();
        cluster.jitterMillis = dice.nextInt(150);
        cluster.repeatsPackets = dice.nextBoolean();
        truth.note("process " + id + " starts on the copy");
        checkRefused(id, copy);
        truth.note("process " + id + " starts on its newest directory");
        cluster.start(id, newest);
        faults.end();
    }

    private void checkRefused(int id, Volume copy) {
        Member restored = cluster.start(id, copy);
        restored.isCopy = true;
        restored.loses = packet -> {
            truth.check(packet.from() != restored.store || packet.isBare(), "an older copy takes part");
            return false;
        };
        load(TIMEOUT);
        truth.check(!restored.runs() && restored.leads() == 0, "an older copy runs, or has led");
    }

    /** The third founder is silent if only two lack their disks. */
    private void unmountFounders() {
        List<Member> founders =
                FOUNDERS.stream().map(id -> cluster.member(id.intValue())).toList();
        Map<Long, Long> tokens = founders.get(0).founders.tokens();
        if (founders.stream().anyMatch(founder -> !founder.runs() || faults.isDamaged(founder))
                || cluster.running().count() <= FOUNDERS.size()) {
            return;
        }
        Map<Integer, Volume> volumes = new TreeMap<>();
        int silent = dice.nextBoolean() ? 0 : dice.between(1, FOUNDERS.size());
        truth.note("the founders lose their power, and all but " + silent + " start without their disks");
        for (int id = 1; id <= FOUNDERS.size(); id++) {
            volumes.put(id, cluster.volumeOf(id));
            cluster.losePower(id);
        }
        volumes.keySet().stream().filter(id -> id != silent).forEach(id -> {
            cluster.wipe(id);
            cluster.member(id).loses = packet -> packet.to() != id; // No member may move to a disk that will vanish.
        });
        load(3 * TIMEOUT);
        for (int id : volumes.keySet()) {
            Member empty = cluster.member(id);
            truth.check(
                    !empty.runs()
                            || (empty.store != id && empty.founders.tokens().equals(tokens)),
                    "process " + id + " has founded a second cluster");
            cluster.losePower(id);
        }
        volumes.forEach(cluster::start);
    }

    /** It hears its cluster for a moment, and then nothing for a while. */
    private void unmountOnlyFounder() {
        Member founder = cluster.member(1);
        if (!faults.mayStop(founder)) {
            return;
        }
        truth.note("the only founder starts without its disk");
        Volume volume = cluster.volumeOf(1);
        cluster.losePower(1);
        cluster.knowsAllAddresses = false;
        cluster.wipe(1);
        Member empty = cluster.member(1);
        long cutTime = cluster.now + dice.between(6 * TICK, 15 * TICK);
        empty.loses =
                packet -> packet.to() != 1 || cluster.now > cutTime; // No member may move to a disk that will vanish.
        cluster.pass(6 * TIMEOUT);
        truth.check(empty.store != 1 && !empty.groups.has(Ids.CATALOG), "a second cluster or catalog has begun");
        cluster.losePower(1);
        cluster.knowsAllAddresses = true;
        cluster.start(1, volume);
    }

    /** Its cluster has used and removed the same ids, and has retired a process. */
    private void startStranger() {
        Operator earlier = Operator.of(RandomMoves.PROCESSES);
        int id = dice.between(1, RandomMoves.PROCESSES);
        LongStream.range(0, GROUPS).forEach(group -> earlier.createOn(id, group, 1, 2, 3));
        LongStream.range(0, GROUPS / 2).forEach(group -> earlier.removeEverywhere(id, group));
        earlier.empty(id, 1 + id % RandomMoves.PROCESSES);
        earlier.cluster().kill(id);

        if (faults.mayStop(cluster.member(id))
                && dice.nextInt(4) > 0) { // While it runs, nobody believes another store.
            truth.note("process " + id + " is killed");
            faults.stop(id);
        }
        truth.note("process " + id + " of an earlier cluster starts");
        Member stranger = cluster.startStranger(id, earlier.cluster().volumeOf(id));
        load(TIMEOUT);
        if (id > FOUNDERS.size() && cluster.member(1).runs()) {
            faults.lose(cluster.any());
        }
        load(3 * TIMEOUT);
        truth.check(stranger.detector.running().isEmpty(), "a process of another cluster has met one");
        truth.check(
                cluster.running().noneMatch(each -> each.founders.tokens().equals(stranger.founders.tokens())),
                "a process has joined another cluster");
        cluster.stopStrangers();
        faults.end();
    }
}
