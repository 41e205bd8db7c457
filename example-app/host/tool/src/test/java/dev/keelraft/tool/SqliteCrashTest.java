package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Faults hit real nodes on keel-sqlite at chosen moments, while {@link Customers} check each answer. The seed
 * chooses the leader and the victim.
 */
@LongRun
@EnabledIfSystemProperty(named = "keel.rare", matches = "true")
class SqliteCrashTest {
    private static final int PODS = 3;
    private static final String SQLITE = "dev.keelraft.sqlite.";
    private static final String STATEMENT = SQLITE + "Migration#execute";
    private static final String READ = "java.io.RandomAccessFile#seek";
    private static final String WRITE = "java.io.RandomAccessFile#write";

    enum Fault {
        FULL_DISK,
        /** Of all members at once, so that no member can repair another. */
        POWER_LOSS,
        KILL
    }

    private final Path directory;
    private final StatefulSet set;
    private final List<LoopDisk> disks = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom(Runs.firstSeed());
    private final StringJoiner migrations = new StringJoiner(" ");
    private int version = 2;
    private int largeWrites;

    SqliteCrashTest(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
        this.directory = directory;
        set = new StatefulSet(directory, SqlPod.class);
    }

    @AfterEach
    void stop() {
        set.close();
        disks.forEach(LoopDisk::close);
    }

    @ParameterizedTest
    @EnumSource(Fault.class)
    void nothing_acknowledged_is_lost_each_migration_runs_once_and_no_member_differs(Fault fault) throws IOException {
        for (int pod = 0; pod < PODS && fault != Fault.KILL; pod++) {
            disks.add(new LoopDisk(set.volume(pod)));
        }
        start();
        try (Customers customers = new Customers(set, PODS)) {
            Story story = new Story(fault, customers);
            story.afterSyncs();
            set.image = version + 2;
            story.inCommand();
            story.inMigrations();
            story.inSnapshots();
            System.out.println(
                    "SqliteCrashTest: " + fault + ", " + customers.transfers() + " transfers, none lost or doubled");
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("-Dkeel.seed=" + Runs.firstSeed() + ", logs in " + directory + ": " + e, e);
        }
    }

    private void start() throws IOException {
        set.image = version;
        allowBreakpoints(false);
        set.scale(PODS);
        set.awaitReady();
        try (SqlClient client = new SqlClient(set, 0)) {
            client.awaitNewRules();
        }
        Call.untilSuccess(() -> Call.of("raise-version", version, "--yes", set.at()));
    }

    private void allowBreakpoints(boolean waitsAtStart) {
        set.template =
                (process, pod) -> process.command().add(1, Breakpoint.jvmOption(set.debuggerPort(pod), waitsAtStart));
    }

    private final class Story {
        private final Fault fault;
        private final Customers customers;

        Story(Fault fault, Customers customers) {
            this.fault = fault;
            this.customers = customers;
        }

        /* After a sync of the store, the host drops the entries before it from its log. */
        void afterSyncs() throws IOException {
            customers.await(200);
            if (fault != Fault.FULL_DISK) {
                recover(strike(stopAny(SQLITE + "StoreFile#sync"), ""));
            }
        }

        /* SQLite has one code for a full disk and for the end of an AUTOINCREMENT, which is a refusal. */
        void inCommand() throws IOException {
            String begin = SqlPod.class.getName() + "#applySql";
            Map<Integer, Breakpoint> breakpoints =
                    fault == Fault.FULL_DISK ? stopAny(begin) : stopAny(begin, SQLITE + "CommandSession#finished");
            try (SqlClient client = new SqlClient(set, 0, 1, 2)) {
                CompletableFuture<String> answer =
                        client.execute(SqlPod.LARGE_WRITE + "INSERT INTO notes (text) VALUES ('a note') RETURNING id");
                largeWrites++;
                int victim = strike(breakpoints, "cannot execute a command in .*SQLITE_FULL");
                awaitServiceOfOthers();
                restart(victim);
                assertThat(answer.join()).isEqualTo("1");
                check();
            }
        }

        void inMigrations() throws IOException {
            // Each pod needs the new image, and a power loss has restarted them all.
            if (fault != Fault.POWER_LOSS) {
                set.killAll();
                set.scale(PODS);
                set.awaitReady();
            }
            if (fault == Fault.FULL_DISK) {
                inMigration("cannot migrate in .*SQLITE_FULL", STATEMENT, STATEMENT);
                inMigration("cannot (migrate|commit) in .*SQLITE_FULL", STATEMENT, SQLITE + "StoreFile#commit");
            } else {
                inMigration("", STATEMENT, STATEMENT, STATEMENT);
                inMigration("", STATEMENT, SQLITE + "Hooks#committed");
            }
        }

        private void inMigration(String complaint, String... calls) throws IOException {
            Map<Integer, Breakpoint> breakpoints = stopAny(calls);
            Object[] command = {"raise-version", ++version, "--yes", set.at()};
            CompletableFuture<Void> rise = CompletableFuture.runAsync(
                    () -> Call.untilSuccess(() -> Call.of(command)), task -> new Thread(task).start());
            migrations.add(version + " begin " + version + " end");
            largeWrites++;
            int victim = strike(breakpoints, complaint);
            awaitServiceOfOthers();
            restart(victim);
            rise.join();
            check();
        }

        void inSnapshots() throws IOException {
            int receiver = random.nextInt(PODS);
            set.loseVolume(receiver);
            Map<Integer, Breakpoint> senders = new TreeMap<>();
            set.running().forEach(pod -> senders.putAll(stopAt(pod, SQLITE + "Pages#write", READ, READ)));
            if (fault == Fault.FULL_DISK) {
                // Otherwise a command can meet the full disk first, and stop the group before the snapshot fails.
                customers.pause();
            }
            set.scale(PODS);
            int victim = strike(senders, "no snapshot could be written");
            if (fault == Fault.FULL_DISK) {
                customers.continueWith(StatefulSet.CLUSTER);
            }
            recover(victim);

            inReceiver(SQLITE + "Pages#read", WRITE, WRITE);
            if (fault != Fault.FULL_DISK) {
                inReceiver(SQLITE + "Pages#check", SQLITE + "Hooks#committed");
            }
        }

        private void inReceiver(String... calls) throws IOException {
            int receiver = random.nextInt(PODS);
            set.loseVolume(receiver);
            allowBreakpoints(true);
            set.scale(PODS);
            allowBreakpoints(false);
            strike(stopAt(receiver, calls), "snapshot cannot be read");
            awaitServiceOfOthers();
            recover(receiver);
        }

        /* In half of the cases, the victim leads. */
        private Map<Integer, Breakpoint> stopAny(String... calls) {
            int victim = random.nextInt(PODS);
            set.transferLeadership((victim + random.nextInt(2)) % PODS);
            return stopAt(victim, calls);
        }

        private Map<Integer, Breakpoint> stopAt(int pod, String... calls) {
            System.out.println(fault + " for pod " + pod + " at " + List.of(calls));
            return Map.of(pod, new Breakpoint(set.debuggerPort(pod), List.of(calls)));
        }

        /**
         * Applies the fault to the first pod that reaches its breakpoint, and returns that pod.
         *
         * @param complaint a pattern of what the pod must log if its disk is full
         */
        private int strike(Map<Integer, Breakpoint> breakpoints, String complaint) throws IOException {
            int victim = Await.value(
                    "a breakpoint",
                    () -> breakpoints.entrySet().stream()
                            .filter(pod -> pod.getValue().isReached())
                            .map(Map.Entry::getKey)
                            .findFirst());
            int logged = set.output(victim).length();
            switch (fault) {
                case KILL -> set.end(victim, true);
                case FULL_DISK -> disks.get(victim).fill();
                case POWER_LOSS -> {
                    set.killAll();
                    for (LoopDisk disk : disks) {
                        disk.losePower();
                    }
                }
            }
            breakpoints.values().forEach(Breakpoint::close);
            if (fault == Fault.FULL_DISK) {
                Pattern pattern = Pattern.compile(complaint);
                Await.value(
                        complaint,
                        Duration.ofMillis(200),
                        () -> Optional.of(set.output(victim))
                                .filter(output -> pattern.matcher(output).find(logged)));
            }
            return victim;
        }

        private void awaitServiceOfOthers() {
            if (fault != Fault.POWER_LOSS) {
                customers.awaitSome();
            }
        }

        private void recover(int victim) throws IOException {
            restart(victim);
            check();
        }

        private void restart(int victim) throws IOException {
            if (fault == Fault.FULL_DISK) {
                set.end(victim, false);
                disks.get(victim).free();
            }
            set.scale(PODS);
            set.awaitReady();
        }

        private void check() {
            customers.awaitSome();
            customers.pause();
            SqlClient.selectEverywhere(set, SqlClient.EVERYTHING);
            assertThat(SqlClient.selectEverywhere(set, """
                            SELECT -balance FROM accounts WHERE name = 'cash'
                            SELECT ifnull(max(seq), 0) / 7 FROM sqlite_sequence WHERE name = 'blobs'
                            SELECT version, step FROM migrations"""))
                    .as("the transfers, the large writes, and the migrations")
                    .isEqualTo((customers.transfers() + " " + largeWrites + " " + migrations).strip());
            customers.continueWith(StatefulSet.CLUSTER);
        }
    }
}
