package dev.keelraft.tool;

import static dev.keelraft.tool.Programs.runs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The runbooks, with the bank in real processes under load. The operator uses only the tool. */
@LongRun
class StatefulSetTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void a_service_is_scaled_repaired_upgraded_restored_and_rescued_and_loses_nothing() throws IOException {
        try (StatefulSet set = new StatefulSet(directory)) {
            set.scale(3);
            try (Customers customers = new Customers(set, StatefulSet.MOST)) {
                assertThat(set.awaitReady()).containsExactlyInAnyOrder("1", "2", "3");
                scaleUpAndDown(set);
                customers.awaitSome();
                loseVolume(set);
                customers.awaitSome();
                upgrade(set);
                customers.awaitSome();
                set.killAll();
                set.scale(3);
                customers.awaitSome();
                restore(set, customers);
                rescue(set, customers);
                customers.pause();
                System.out.println("StatefulSetTest: " + customers.transfers() + " transfers, none lost or doubled");
            }
        }
    }

    @Test
    void a_member_whose_disk_fills_stops_alone_and_loses_nothing() throws IOException {
        try (StatefulSet set = new StatefulSet(directory)) {
            Path disk = Files.createDirectory(set.volume(0));
            assumeTrue(
                    runs("mount", "-t", "tmpfs", "-o", "size=200m", "keel-full", disk.toString()),
                    "only root on Linux may mount a small disk");
            try {
                set.scale(3);
                fillAndFree(set, disk.resolve("filler"));
            } finally {
                assertThat(runs("umount", "--lazy", disk.toString())).isTrue();
            }
        }
    }

    private static void fillAndFree(StatefulSet set, Path filler) throws IOException {
        try (Customers customers = new Customers(set, 3)) {
            set.awaitReady();
            set.transferLeadership(0);
            assertThat(runs("dd", "if=/dev/zero", "of=" + filler, "bs=1M"))
                    .as("the disk takes any number of bytes")
                    .isFalse();
            Await.value(
                    "the end of the store",
                    Duration.ofMillis(200),
                    () -> Optional.of(Call.of("health", "--at", set.forOperators(0))
                                    .out())
                            .filter(health -> health.contains("SQLITE_FULL")));
            customers.awaitSome();
            Files.delete(filler);
            set.end(0, true);
            set.scale(3);
            set.awaitReady();
            set.transferLeadership(0);
            // The leader gives the answers, so they now come from the store that has failed.
            customers.awaitSome();
        }
    }

    private static void scaleUpAndDown(StatefulSet set) throws IOException {
        set.scale(5);
        List<String> before = set.awaitReady();
        scaleDown(set);
        set.scale(5);
        assertThat(set.awaitReady().subList(3, 5))
                .as("the ids of the pods with old volumes")
                .doesNotContainAnyElementsOf(before);
        scaleDown(set);
    }

    /* One pod is removed while it runs, and the other after its end. */
    private static void scaleDown(StatefulSet set) throws IOException {
        Call.typing("yes\n", "remove", set.address(4), set.at()).succeeded();
        set.scale(3);
        Call.of("remove", set.address(3), "--yes", set.at()).succeeded();
        set.awaitReady();
    }

    private static void loseVolume(StatefulSet set) throws IOException {
        List<String> before = set.awaitReady();
        set.transferLeadership(1);
        set.loseVolume(1);
        set.scale(3);
        assertThat(set.awaitReady()).contains(before.get(0), before.get(2)).doesNotContain(before.get(1));
    }

    private static void upgrade(StatefulSet set) throws IOException {
        set.image = 2;
        for (int pod = 2; pod >= 0; pod--) {
            Call.of("raise-version", "2", "--yes", set.at()).failed(1, set.address(pod));
            set.end(pod, false);
            set.scale(3);
            set.awaitReady();
        }
        assertThat(Call.of("members", "--json", set.at()).column("version")).containsOnly("1");
        assertThat(Call.of("raise-version", "2", "--yes", "--json", set.at())
                        .succeeded()
                        .column("version"))
                .containsOnly("2");
    }

    private void restore(StatefulSet set, Customers customers) throws IOException {
        Path backup = directory.resolve("bank.backup");
        set.awaitReady();
        Call.of("backup", backup, set.at()).succeeded();
        // A restore has nothing that is later than its backup.
        customers.pause();
        Call.of("backup", backup, set.at()).succeeded();
        String cluster = "";
        for (int pod = 0; pod < 3; pod++) {
            set.loseVolume(pod);
            cluster = Call.of(
                            "restore",
                            set.volume(pod),
                            "--backup",
                            backup,
                            "--members",
                            set.initialMembers(),
                            "--address",
                            set.address(pod),
                            "--json",
                            pod == 0 ? "--new-cluster" : "--cluster=" + cluster)
                    .succeeded()
                    .column("cluster")
                    .get(0);
        }
        set.scale(3);
        customers.continueWith(Long.parseLong(cluster));
        customers.awaitSome();
    }

    /* The leader has each transfer that was answered. */
    private static void rescue(StatefulSet set, Customers customers) throws IOException {
        List<String> before = set.awaitReady();
        set.transferLeadership(2);
        set.loseVolume(0);
        set.loseVolume(1);
        set.scale(0);
        assertThat(Call.of("inspect", set.volume(2), "--json").succeeded().column("members"))
                .containsExactly("1,2,3");
        Call.of("rescue", set.volume(2)).failed(4, "THIS MEMBER RESCUES IT");
        Call.typing("yes\n", "rescue", set.volume(2)).succeeded();
        set.scale(3);
        assertThat(set.awaitReady()).contains(before.get(2)).doesNotContain(before.get(0), before.get(1));
        customers.awaitSome();
    }
}
