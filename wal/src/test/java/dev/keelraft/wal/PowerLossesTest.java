package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.Example;

/**
 * Tests a large number of power losses: each member has one loss after the other, at random moments of all operations
 * of a log, and with random effects. After each loss the log must open with all acknowledged data, in a state that it
 * once had. The system property {@code keel.wal.losses} sets the number of losses; {@code -Pcrashes} sets it to a
 * million. The test counts which operations were hit and how, and fails if one was never hit.
 */
@LongRun
class PowerLossesTest {
    private static final int LOSSES = Integer.getInteger("keel.wal.losses", 8_000);
    private static final int LIVES = 12;
    private static final int MOST_OPERATIONS = 50;
    private static final List<Damage> DAMAGES = List.of(Damage.values());
    private static final String TOTAL = "total";

    /** The number of losses for each operation of the log, and for each kind of damage to unsynced sectors. */
    private final Map<String, Map<String, Integer>> losses = new TreeMap<>();

    private final Map<String, Integer> hosts = new TreeMap<>();
    private int count;
    private int deaths;
    private long dropped;
    private long acknowledged;

    @Example
    @Sampled
    void power_losses_in_great_number_lose_nothing_and_raise_no_alarm() {
        long first = Runs.firstSeed();
        long end = first;
        while (count < LOSSES) {
            new Seeds(end++, 1).forEach(seed -> manyLives(seed - 1));
        }
        System.out.println("PowerLossesTest: " + count + " power losses and " + deaths + " deaths of the process in "
                + (end - first) + " members, seeds " + first + " to " + (end - 1) + ", " + acknowledged
                + " acknowledged batches kept, 0 lost, 0 false alarms, " + dropped + " torn ends; " + hosts);
        losses.forEach((phase, by) -> System.out.println("  " + phase + " " + by));
        if (Runs.hasFixedSeeds()) {
            assertEverythingWasHit();
        }
    }

    @Example
    void a_close_syncs_the_zeros_of_an_open_that_has_written_no_frame() {
        manyLives(582);
    }

    private void assertEverythingWasHit() {
        List<String> phases = List.of(
                "append",
                "close",
                "create",
                "cut",
                "install",
                "open",
                "release",
                "snapshot",
                "spare",
                "sync",
                "between");
        assertThat(losses.keySet()).containsExactlyInAnyOrderElementsOf(phases);
        losses.forEach((phase, by) -> assertThat(by).as(phase).hasSize(DAMAGES.size() + 1));
        assertThat(hosts).hasSize(7);
        assertThat(dropped).isPositive();
    }

    private void manyLives(long seed) {
        Random random = new Random(seed);
        Driver host = host(seed, random);
        createThroughLosses(host, random);
        for (int life = 0; life < LIVES; life++) {
            boolean between = random.nextInt(8) == 0;
            host.files().powerOffAt(0, random);
            if (between) {
                for (int i = random.nextInt(20); i > 0; i--) {
                    Workload.step(host, random);
                }
                afterwards(host, random, "between");
            } else {
                powerOffWithin(host, MOST_OPERATIONS, random);
                untilItFails(host, random);
            }
            openThroughLosses(host, random);
        }
        acknowledged += host.acknowledgedBatches();
    }

    /*
     * Creates a host with one group or several, with or without spares, and with or without a separate thread for the
     * log.
     */
    private Driver host(long seed, Random random) {
        boolean spares = seed % 2 == 1;
        boolean ownThread = seed / 2 % 2 == 1;
        int groups = 1 + Math.floorMod(seed / 4, 3);
        hosts.merge(spares ? "with spares" : "without spares", 1, Integer::sum);
        hosts.merge(ownThread ? "own thread" : "one thread", 1, Integer::sum);
        hosts.merge(groups + " groups", 1, Integer::sum);
        WalOptions options = Driver.smallOptions(seed);
        Driver host = new Driver(new MemoryFiles(), ownThread ? options.onItsOwnThread() : options, spares)
                .withGroups(groups);
        if (seed % 5 < 2) {
            host.asWithLargeSegments();
        }
        host.files().runJobsAtAnyMoment(random);
        return host;
    }

    /*
     * Creates the log despite power losses. Until the first open has returned, the log has promised nothing, not even
     * that it exists, so the host creates it again.
     */
    private void createThroughLosses(Driver host, Random random) {
        while (true) {
            if (random.nextInt(3) == 0) {
                powerOffWithin(host, 30, random);
            }
            try {
                if (host.files().exists(Driver.RAFT)) {
                    host.open();
                } else {
                    host.create();
                }
                return;
            } catch (WalFailed expected) {
                assertThat(host.files().isOff()).as("%s", expected).isTrue();
                afterwards(host, random, host.files().exists(Driver.RAFT) ? "open" : "create");
            }
        }
    }

    private void untilItFails(Driver host, Random random) {
        try {
            // The log ignores a failure of a spare file, so a step may lose the power and still succeed.
            while (!host.files().isOff()) {
                Workload.step(host, random);
            }
        } catch (WalFailed expected) {
            assertThat(host.files().isOff()).as("%s", expected).isTrue();
        }
        afterwards(host, random, phase(host.doing(), host.files().failed()));
    }

    private void openThroughLosses(Driver host, Random random) {
        while (true) {
            if (random.nextInt(3) == 0) {
                powerOffWithin(host, 30, random);
            }
            try {
                host.open();
                dropped += host.wal().recovered().droppedBytes() > 0 ? 1 : 0;
                return;
            } catch (WalFailed expected) {
                assertThat(host.files().isOff()).as("%s", expected).isTrue();
                afterwards(host, random, "open");
            }
        }
    }

    private static void powerOffWithin(Driver host, int operations, Random random) {
        host.files().powerOffAt(host.files().operations() + 1 + random.nextInt(operations), random);
    }

    /* Crashes the machine, or in one of six cases only the process. */
    private void afterwards(Driver host, Random random, String phase) {
        host.files().powerOffAt(0, random);
        if (random.nextInt(6) == 0) {
            host.files().kill();
            deaths++;
            return;
        }
        Damage damage = DAMAGES.get(random.nextInt(DAMAGES.size()));
        host.files().crash(random, damage);
        count++;
        Map<String, Integer> by = losses.computeIfAbsent(phase, p -> new TreeMap<>());
        by.merge(damage.toString(), 1, Integer::sum);
        by.merge(TOTAL, 1, Integer::sum);
    }

    /*
     * Returns the name of the phase. An operation on a file that does not belong to the log yet, or a force within an
     * append, is part of beginning a new segment.
     */
    private static String phase(String doing, String operation) {
        if (operation.contains(" spare-") && !operation.startsWith("rename")) {
            return "spare";
        }
        boolean cut = operation.startsWith("force 0")
                || operation.startsWith("force MARK")
                || operation.startsWith("rename")
                || operation.equals("sync wal")
                || operation.contains(" next.tmp");
        return cut && (doing.equals("append") || doing.equals("install")) ? "cut" : doing;
    }
}
