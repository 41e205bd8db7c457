package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Release;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real processes with a {@link RaftNode} on keel-sqlite go from the last release to this build, under load. Each answer
 * shows {@link Customers} whether a transfer was lost or doubled. The tool of each release works at the ports of the
 * other one; {@code HostChaosTest} checks that for the clients.
 */
@LongRun
class RollingUpgradeTest {
    private static final Release OLD = Release.LAST;
    private static final Release NEW = Release.THIS_BUILD;
    private static final int PODS = 3;

    private static final String NOTE = "INSERT INTO notes (text) SELECT 'note ' || ";

    private static final List<String> ONLY_UNDER_OLD_RULES =
            List.of(NOTE + "sqlite_version()", NOTE + "date(0, 'unixepoch', 'localtime')");
    private static final List<String> ONLY_UNDER_NEW_RULES = List.of(
            NOTE + "CURRENT_TIMESTAMP",
            NOTE + "'before a pragma'\nPRAGMA table_info(notes)",
            "CREATE TABLE IF NOT EXISTS tags (note REFERENCES notes DEFERRABLE INITIALLY DEFERRED)");

    /** The rules for SQL, before and after the gate. */
    private enum Rules {
        OLD,
        NEW
    }

    private interface Tool {
        Call run(Object... arguments);
    }

    private final Path directory;
    private final StatefulSet set;
    private final Tool oldTool;

    /** The releases whose later starts have {@code holdBackNewFormats}. */
    private Set<Release> holdingBack = Set.of();

    RollingUpgradeTest(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
        this.directory = directory;
        set = new StatefulSet(directory, SqlPod.class);
        set.template = (process, pod) ->
                process.command().add(1, "-D" + SqlPod.HOLDS_BACK + "=" + holdingBack.contains(set.release));
        oldTool = new ReleasedTool()::run;
    }

    @AfterEach
    void stop() {
        set.close();
    }

    @Test
    void nodes_are_upgraded_and_replaced_in_a_mixed_group_and_pass_the_gate_and_lose_nothing() throws IOException {
        holdingBack = Set.of(OLD);
        // A new cluster on keel-sqlite would pass the gate at once, despite holdBackNewFormats.
        startMissingPods(OLD, 0);
        set.killAll();
        startMissingPods(OLD, 1);
        try (Customers customers = new Customers(set, PODS)) {
            checkRules(Rules.OLD, customers);
            customers.pause();
            String inBackup = SqlClient.selectEverywhere(set, SqlClient.EVERYTHING);
            Path backup = directory.resolve("backup");
            oldTool.run("backup", backup, set.at()).succeeded();
            customers.continueWith(StatefulSet.CLUSTER);
            operate(Call::of, "of-old-members");
            Call.of("raise-version", "2", "--yes", set.at()).failed(1, set.address(0));
            customers.await(200);

            set.end(0, false);
            startMissingPods(NEW, 3);
            checkStore(0, customers);
            checkRules(Rules.OLD, customers);
            // An old leader admits a new process, and then that process admits an old one.
            checkStore(2, customers);
            replace(1, NEW, customers);
            replace(2, OLD, customers);
            removeAndRejoin(1, 2, customers);
            checkRules(Rules.OLD, customers);
            upgradeLastPodAndRollBack(customers);

            set.end(2, false);
            startMissingPods(NEW, 3);
            try (SqlClient client = new SqlClient(set, 2)) {
                client.awaitNewRules();
            }
            checkRules(Rules.NEW, customers);
            SqlClient.selectEverywhere(set, "SELECT rowid, name FROM sqlite_schema");

            operate(oldTool, "of-new-members");
            assertThat(Call.of("raise-version", "3", "--yes", "--json", set.at())
                            .succeeded()
                            .column("version"))
                    .containsOnly("3");
            assertThat(SqlClient.selectEverywhere(set, "SELECT step FROM migrations"))
                    .isEqualTo("begin end");
            for (int pod = 0; pod < PODS; pod++) {
                checkStore(pod, customers);
                OLD.assertLoadedIn(Files.readString(set.log(pod, OLD)));
                NEW.assertLoadedIn(Files.readString(set.log(pod, NEW)));
            }
            checkDigests();
            set.end(1, false);
            Call.of("remove", set.address(1), "--yes", set.at()).succeeded();
            set.awaitReady();
            customers.awaitSome();
            customers.pause();
            System.out.println("RollingUpgradeTest: " + customers.transfers() + " transfers, none lost or doubled");
            restore(backup, inBackup);
        }
    }

    /* The mixed group has the newest format that the last release reads. */
    @Test
    void nodes_of_the_last_release_and_of_this_build_have_the_same_rules_snapshots_and_digests() throws IOException {
        startMissingPods(OLD, 3);
        try (Customers customers = new Customers(set, PODS)) {
            try (SqlClient client = new SqlClient(set, 0)) {
                client.awaitNewRules();
            }
            checkRules(Rules.NEW, customers);
            customers.await(200);
            customers.pause();
            String inBackup = SqlClient.selectEverywhere(set, SqlClient.EVERYTHING);
            Path backup = directory.resolve("backup");
            oldTool.run("backup", backup, set.at()).succeeded();
            customers.continueWith(StatefulSet.CLUSTER);
            operate(Call::of, "of-old-members");

            // An old leader admits a new process, and then that process admits an old one.
            replace(1, NEW, customers);
            replace(2, OLD, customers);
            removeAndRejoin(1, 2, customers);
            set.end(0, true);
            startMissingPods(NEW, 3);
            operate(oldTool, "of-new-members");
            Call.untilSuccess(() -> Call.of("raise-version", "3", "--yes", set.at()));
            checkRules(Rules.NEW, customers);

            // After this rollback and upgrade, only equal digests of both versions can outvote pod 1.
            set.end(0, true);
            startMissingPods(OLD, 3);
            set.end(2, false);
            startMissingPods(NEW, 3);
            checkStore(0, customers);
            checkRules(Rules.NEW, customers);
            NEW.assertLoadedIn(Files.readString(set.log(0, NEW)));
            OLD.assertLoadedIn(Files.readString(set.log(2, OLD)));
            checkDigests();
            customers.pause();
            long cluster = restore(backup, inBackup);

            try (SqlClient client = new SqlClient(cluster, List.of(set.forClients(0)))) {
                client.execute(NOTE + "CURRENT_TIMESTAMP").join();
                inBackup = client.select(SqlClient.EVERYTHING).join();
            }
            Call.of("backup", backup, "--at", set.forOperators(0)).succeeded();
            restore(backup, inBackup);
        }
    }

    /* A new cluster that holds new formats back has format 5. */
    @Test
    void the_rules_of_format_7_begin_under_load_when_the_last_node_is_upgraded() throws IOException {
        String withMode = NOTE + "mode(1)";
        holdingBack = Set.of(OLD);
        startMissingPods(OLD, 3);
        try (Customers customers = new Customers(set, PODS);
                SqlClient client = new SqlClient(set, 0, 1, 2)) {
            client.awaitNewRules();
            customers.pause();
            String inBackup = SqlClient.selectEverywhere(set, SqlClient.EVERYTHING);
            Path backup = directory.resolve("backup");
            oldTool.run("backup", backup, set.at()).succeeded();
            customers.continueWith(StatefulSet.CLUSTER);
            for (int pod = 0; pod < PODS; pod++) {
                assertThat(risesToFormat7()).isZero();
                assertThat(client.execute(withMode).join()).doesNotStartWith("error");
                SqlClient.selectEverywhere(set, "SELECT * FROM notes");
                set.end(pod, false);
                startMissingPods(NEW, 3);
                checkStore(pod, customers);
            }
            Await.that("format 7", StatefulSet.POLL_PAUSE, () -> risesToFormat7() > 0);
            Await.value(
                    "the rules of format 7",
                    Duration.ofMillis(200),
                    () -> Optional.of(client.execute("SELECT padl(1, 0 + 1)").join())
                            .filter("1"::equals));
            assertThat(client.execute(withMode).join()).isEmpty();
            customers.awaitSome();
            checkRules(Rules.NEW, customers);

            // The backup has format 5. The restored group has no member that holds back, so it begins the new one.
            customers.pause();
            long before = risesToFormat7();
            restore(backup, inBackup);
            Await.that("format 7 in the restored group", StatefulSet.POLL_PAUSE, () -> risesToFormat7() > before);
        }
    }

    /** Returns how often a leader of this build has begun format 7, or has skipped it. */
    private long risesToFormat7() {
        return IntStream.range(0, PODS)
                .mapToObj(set::output)
                .flatMap(String::lines)
                .filter(line -> line.matches(".*all members read format [78].*"))
                .count();
    }

    /** Lets one pod remove another one, whose next start with this build joins under a new id. */
    private void removeAndRejoin(int pod, int leader, Customers customers) throws IOException {
        String id = set.awaitReady().get(pod);
        set.transferLeadership(leader);
        Call.of("remove", set.address(pod), "--yes", "--at", set.forOperators(leader))
                .succeeded();
        set.end(pod, false);
        startMissingPods(NEW, 3);
        assertThat(set.awaitReady()).doesNotContain(id);
        customers.awaitSome();
    }

    /* Each version recovers what the other leaves in a crash. */
    private void upgradeLastPodAndRollBack(Customers customers) throws IOException {
        set.end(2, true);
        holdingBack = Set.of(OLD, NEW);
        startMissingPods(NEW, 3);
        holdingBack = Set.of(OLD);
        // This leader would begin the new format before the rise, if no member held it back.
        checkStore(0, customers);
        Call.untilSuccess(() -> Call.of("raise-version", "2", "--yes", set.at()));
        checkRules(Rules.OLD, customers);
        set.end(2, true);
        startMissingPods(OLD, 2);
        checkStore(2, customers);
        checkRules(Rules.OLD, customers);
    }

    /** Gives each pod the commands whose results depend on the rules, and then compares the stores. */
    private void checkRules(Rules rules, Customers customers) {
        for (int pod = 0; pod < PODS; pod++) {
            try (SqlClient client = new SqlClient(set, pod)) {
                for (String sql : rules == Rules.OLD ? ONLY_UNDER_OLD_RULES : ONLY_UNDER_NEW_RULES) {
                    assertThat(client.execute(sql).join()).as(sql).doesNotStartWith("error");
                }
                for (String sql : rules == Rules.OLD ? ONLY_UNDER_NEW_RULES : ONLY_UNDER_OLD_RULES) {
                    assertThat(client.execute(sql).join()).as(sql).startsWith("error");
                }
                // Now only the counter of the AUTOINCREMENT knows the next id.
                assertThat(client.execute("DELETE FROM notes WHERE id = (SELECT max(id) FROM notes)")
                                .join())
                        .isEmpty();
            }
        }
        customers.pause();
        SqlClient.selectEverywhere(set, SqlClient.EVERYTHING);
        customers.continueWith(StatefulSet.CLUSTER);
    }

    /*
     * Equal digests leave no trace, but a member is outvoted only by equal ones. Pod 0 has its first volume, and the old
     * release has filled that of pod 2 from a snapshot.
     */
    private void checkDigests() {
        SqlClient.selectEverywhere(set, "SELECT * FROM notes");
        try (SqlClient client = new SqlClient(set, 0)) {
            client.execute(NOTE + "('" + SqlPod.OWN_ADDRESS + "' = '" + set.address(1) + "')")
                    .join();
        }
        Await.value(
                "a majority against pod 1",
                Duration.ofMillis(200),
                () -> Optional.of(set.output(1))
                        .filter(output -> output.contains("differs from that of the majority")));
    }

    private long restore(Path backup, String content) throws IOException {
        set.killAll();
        set.loseVolume(0);
        long cluster = Long.parseLong(Call.of(
                        "restore",
                        set.volume(0),
                        "--backup=" + backup,
                        "--members=" + set.address(0),
                        "--address=" + set.address(0),
                        "--new-cluster",
                        "--json")
                .succeeded()
                .column("cluster")
                .get(0));
        set.scale(1);
        try (SqlClient client = new SqlClient(cluster, List.of(set.forClients(0)))) {
            assertThat(client.select(SqlClient.EVERYTHING).join()).isEqualTo(content);
            client.awaitNewRules();
        }
        return cluster;
    }

    /** Starts pods with so many versions of the schema, and returns the ids of all members when they are ready. */
    private List<String> startMissingPods(Release release, int versions) throws IOException {
        set.release = release;
        set.image = versions;
        set.scale(PODS);
        return set.awaitReady();
    }

    private void examine(Tool tool) {
        List<String> ids = set.awaitReady();
        for (String command : List.of("status", "health")) {
            assertThat(tool.run(command, "--json", "--at", set.forOperators(1)).column("member"))
                    .as(command)
                    .containsExactly(ids.get(1));
        }
        assertThat(tool.run("members", "--json", set.at()).column("id")).containsExactlyInAnyOrderElementsOf(ids);
    }

    /** Examines the group, makes pod 0 the leader, and takes a backup that this build must restore. */
    private void operate(Tool tool, String name) {
        examine(tool);
        Call.untilSuccess(() -> tool.run("transfer", set.address(0), set.at()));
        Path backup = directory.resolve("backup-" + name);
        tool.run("backup", backup, set.at()).succeeded();
        Call.of(
                        "restore",
                        directory.resolve("restore-" + name),
                        "--backup=" + backup,
                        "--members=" + set.initialMembers(),
                        "--address=" + set.address(0),
                        "--new-cluster")
                .succeeded();
    }

    private void replace(int pod, Release release, Customers customers) throws IOException {
        List<String> others = new ArrayList<>(set.awaitReady());
        String lost = others.remove(pod);
        set.loseVolume(pod);
        assertThat(startMissingPods(release, holdingBack.contains(release) ? 1 : 3))
                .containsAll(others)
                .doesNotContain(lost);
        checkStore(pod, customers);
        assertThat(set.log(pod, release)).content().contains("snapshot of the leader installed");
    }

    /** Makes a pod the leader, so that the balances in the answers come from its store. */
    private void checkStore(int pod, Customers customers) {
        set.transferLeadership(pod);
        customers.awaitSome();
    }
}
