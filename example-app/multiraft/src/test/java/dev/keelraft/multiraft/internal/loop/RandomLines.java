package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.RandomMoves.GROUPS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;

import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.testkit.Dice;
import java.util.List;

/** The thin and full lines of {@link RandomMoves}. */
final class RandomLines {
    private static final int MAX_ROUND_TRIP = 150;
    private static final int SECONDS = 8;

    private final VirtualCluster cluster;
    private final Truth truth;
    private final Dice dice;

    RandomLines(VirtualCluster cluster, Truth truth) {
        this.cluster = cluster;
        this.truth = truth;
        dice = cluster.dice;
    }

    /** Gives each uplink a rate, and all lines a round trip. Returns a note for the history. */
    static String shape(VirtualCluster cluster, int megabits) {
        int roundTrip = cluster.dice.nextInt(MAX_ROUND_TRIP);
        cluster.lines.shape(megabits, roundTrip);
        cluster.lines.shareUplinks();
        return "the uplinks have " + megabits + " Mbit/s, and the round trip is " + roundTrip + " ms";
    }

    /** Offers one group more than an uplink carries, and another group small writes. No other fault may be left. */
    void overload() {
        for (Member process : cluster.members) {
            process.databaseJitterMillis = 0;
            process.database.ifPresent(database -> database.beforeBatch = () -> {});
        }
        cluster.readsAtOnce = true;
        int megabits = dice.between(10, 20);
        truth.note(shape(cluster, megabits));
        cluster.pass(3 * TIMEOUT); // The library needs so long to notice a longer route, which LinesTest checks.
        cluster.lines.lostPerThousand = dice.nextBoolean() ? 0 : 10;
        long failovers = cluster.failovers();
        int group = dice.nextInt(GROUPS);
        int bytes = 1 << dice.between(12, 17);
        List<Member> guests =
                cluster.running().filter(process -> !process.groups.has(group)).toList();
        int kind = dice.nextInt(guests.isEmpty() ? 2 : 4);
        int copies = kind < 2 ? truth.members(group).voters().size() - 1 : 1;
        Member client =
                kind == 0 && copies > 0 ? cluster.leaderOf(group) : guests.isEmpty() ? cluster.any() : guests.get(0);
        double capacity = 125_000.0 * megabits / bytes / Math.max(1, copies);
        byte[] request = kind < 2 ? Tally.sized(bytes, 1) : Tally.sized(0, bytes);
        truth.note("process " + client.id + " overloads group " + group + " with kind " + kind + " and " + bytes
                + " bytes");

        VirtualLoad bulk = new VirtualLoad(cluster, capacity * dice.between(15, 20) / 10, (i, reply) -> {
            if (kind == 2) {
                client.gateway().forwardRead(group, request, reply);
            } else {
                client.gateway().forwardWrite(group, request, reply);
            }
        });
        VirtualLoad small = new VirtualLoad(
                cluster,
                25,
                (i, reply) -> cluster.any().gateway().forwardWrite((group + 1) % GROUPS, Tally.sized(0, 1), reply));
        cluster.pass(3 * TIMEOUT); // So long the library can take its own queue for that of other traffic.
        List.of(bulk, small).forEach(VirtualLoad::reset);
        cluster.pass(SECONDS * TIMEOUT);
        double usefulShare = bulk.count(OK) / capacity / SECONDS;
        List.of(bulk, small).forEach(VirtualLoad::stop);

        truth.check(
                cluster.until(5 * TIMEOUT, () -> bulk.open() + small.open() == 0),
                "a request on a full line gets no answer");
        truth.check(cluster.failovers() <= failovers, "a full line causes an election");
        truth.check(
                usefulShare >= 0.75 && bulk.percent(UNKNOWN) < 1, "a full line carries " + usefulShare + ": " + bulk);
        int roundTrips = cluster.lines.lostPerThousand == 0 ? 2 : 3; // A lost packet holds back those after it.
        truth.check(
                small.percent(OK) >= 99 && small.millis(OK, 90) < roundTrips * MAX_ROUND_TRIP + 300,
                "small writes wait for a full line: " + small);
        cluster.lines.shape(0, 0);
        cluster.lines.lostPerThousand = 0;
        cluster.pass(3 * TIMEOUT);
    }
}
