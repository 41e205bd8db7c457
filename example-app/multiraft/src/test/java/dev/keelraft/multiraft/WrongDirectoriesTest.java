package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.insist;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restored, missing and leftover directories, with real files and threads. Each test follows the way out that its refusal names. */
@Isolated
class WrongDirectoriesTest {
    private final Path directory;

    WrongDirectoriesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private Path pathOf(int id) {
        return directory.resolve("process " + id);
    }

    private Path unmount(int id) throws IOException {
        return Files.move(
                pathOf(id), Files.createTempDirectory(directory, "away").resolve("data"));
    }

    /** Leaves process 2 stopped, with a directory that lacks the second write. */
    private void restoreBackupOfProcess2(LocalCluster cluster) throws IOException {
        cluster.increment(4);
        cluster.process(2).close();
        Path backup = copyOf(2);
        byte[] before = Files.readAllBytes(backup.resolve("MARKS"));
        cluster.start(2);
        cluster.acquaint();
        cluster.increment(4);
        Await.that("its start has a mark", () -> hasChanged(pathOf(2).resolve("MARKS"), before));
        cluster.increment(4);
        cluster.process(2).close();
        unmount(2);
        Files.move(backup, pathOf(2));
    }

    private Path copyOf(int id) throws IOException {
        Path backup = directory.resolve("backup " + id);
        try (Stream<Path> files = Files.walk(pathOf(id))) {
            for (Path file : files.toList()) {
                Files.copy(file, backup.resolve(pathOf(id).relativize(file)));
            }
        }
        return backup;
    }

    private static boolean hasChanged(Path file, byte[] before) {
        return file.toFile().length() > before.length;
    }

    @LongRun
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_restored_directory_closes_and_an_empty_one_takes_its_place(boolean usesTcp) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 3, usesTcp)) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id);
            }
            cluster.create(4);
            restoreBackupOfProcess2(cluster);

            MultiRaft restored = cluster.start(2);
            Await.that("it closes", () -> restored.closed().isDone());

            assertThatThrownBy(() -> restored.closed().join())
                    .hasMessageContaining("is an older copy")
                    .hasMessageContaining("on an empty one and call repair");
            assertThatIOException().isThrownBy(() -> cluster.start(2)).withMessageContaining("is an older copy");

            unmount(2);
            cluster.start(2);
            insist(() -> cluster.process(1).repair(2));
            assertThat(cluster.read(2, 4)).isGreaterThanOrEqualTo(2);
        }
    }

    @LongRun
    @Test
    void a_rescue_lets_no_older_copies_outvote_a_true_directory(@TempDir Path surveys) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 3, false)) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id);
            }
            cluster.create(4);
            cluster.increment(4);
            cluster.read(2, 4);
            cluster.stopAll();
            List<Path> backups = List.of(copyOf(2), copyOf(3));
            for (int id = 1; id <= 3; id++) {
                cluster.start(id);
            }
            cluster.acquaint();
            // The last write makes process 1 store that those before it are committed.
            for (int write = 0; write < 3; write++) {
                cluster.increment(4);
                cluster.read(1, 4);
            }
            long count = cluster.read(1, 4);
            cluster.stopAll();
            for (int id = 2; id <= 3; id++) {
                unmount(id);
                Files.move(backups.get(id - 2), pathOf(id));
                MultiRaft.Builder copy = cluster.builder(id);
                assertThatIllegalArgumentException().isThrownBy(() -> copy.planRescue(List.of(), surveys));
            }

            assertThat(cluster.builder(1).planRescue(List.of(), surveys))
                    .anyMatch(line -> line.startsWith("group 4: to force"));
            for (int id = 3; id >= 1; id--) {
                cluster.builder(id).rescue(List.of(), surveys);
            }
            assertThat(cluster.builder(1).rescue(List.of(), surveys))
                    .anyMatch(line -> line.contains("has had this rescue"));
            for (int id = 3; id >= 1; id--) {
                cluster.start(id);
            }

            Await.that(
                    "the voters return",
                    () -> List.of(1, 2, 3).equals(cluster.status(2).voters().get(4L)));
            assertThat(cluster.read(2, 4)).isEqualTo(count);
        }
    }

    @LongRun
    @Test
    void a_rescue_accepts_a_restored_directory_and_its_plan_says_so(@TempDir Path surveys) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 2, false)) {
            cluster.start(1);
            cluster.start(2);
            insist(() -> cluster.process(1).createOn(4, List.of(2)));
            restoreBackupOfProcess2(cluster);
            MultiRaft restored = cluster.start(2);
            Await.that("it closes", () -> restored.closed().isDone());
            cluster.stopAll();

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> cluster.builder(1).planRescue(List.of(), surveys));
            assertThat(cluster.builder(2).planRescue(List.of(), surveys))
                    .anyMatch(line -> line.startsWith("This directory is an older copy"));
            assertThatIOException().isThrownBy(() -> cluster.start(2));
            cluster.builder(2).rescue(List.of(), surveys);
            cluster.builder(1).rescue(List.of(), surveys);
            cluster.start(1);
            cluster.start(2);

            cluster.acquaint();
            assertThat(cluster.read(2, 4)).isPositive();
        }
    }

    @Test
    void a_rescue_on_your_own_network_asks_for_the_survey_of_an_added_process(@TempDir Path surveys)
            throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            cluster.start(1);
            cluster.start(6);
            cluster.acquaint();
            Await.that(
                    "it has stored its peer",
                    () -> pathOf(1).resolve("PEERS").toFile().length() > 0);
            cluster.stopAll();

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> cluster.builder(1).planRescue(List.of(), surveys))
                    .withMessageStartingWith("the processes [6] may have better logs");
        }
    }

    @LongRun
    @Test
    void a_leftover_process_changes_no_address_and_joins_with_an_empty_directory() throws IOException {
        try (LogLines lines = new LogLines();
                LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            MultiRaft.Builder leftover = cluster.builder(3);
            cluster.start(1);
            cluster.start(2);
            cluster.start(3, leftover);
            cluster.acquaint();
            cluster.stopAll();
            unmount(1);
            unmount(2);
            cluster.start(1);
            cluster.start(2);
            cluster.acquaint();
            String addresses = Files.readString(pathOf(1).resolve("ADDRESSES"));

            cluster.start(3, leftover);
            Await.that(
                    "both say why",
                    () -> lines.with("directories are of two clusters").stream()
                            .map(line -> line.substring(0, "process 1".length()))
                            .toList()
                            .containsAll(List.of("process 1", "process 3")));
            assertThat(pathOf(1).resolve("ADDRESSES")).hasContent(addresses);
            assertThat(cluster.status(1).stores()).containsOnlyKeys(1, 2);

            cluster.process(3).close();
            unmount(3);
            cluster.start(3, leftover);
            cluster.acquaint();
        }
    }

    @LongRun
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_only_founder_without_its_disk_joins_the_process_that_runs(boolean usesTcp) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, usesTcp)) {
            cluster.start(1);
            cluster.start(2);
            insist(() -> cluster.process(1).createOn(4, List.of(2)));
            long count = cluster.increment(4);
            cluster.process(1).close();
            unmount(1);

            MultiRaft wiped = cluster.start(1, cluster.builder(1).electionTimeout(Duration.ofSeconds(3)));

            assertThat(cluster.status(1).stores().get(1)).isGreaterThan(999);
            assertThat(insist(() -> wiped.forwardRead(4, new byte[0])).result()).endsWith((byte) count);
        }
    }

    @LongRun
    @Test
    void a_second_process_with_an_id_closes_and_its_directory_still_starts_later() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            cluster.start(1);
            cluster.start(2);
            cluster.acquaint();
            MultiRaft.Builder second = MultiRaft.builder(2, directory.resolve("second"), cluster.founders)
                    .address(Ports.reserveAddress());

            try (MultiRaft duplicate = second.open(group -> cluster.new Counter())) {
                Await.that("it closes", () -> duplicate.closed().isDone());
                assertThat(duplicate.problem()).get().asString().contains("process 2 runs at");
            }

            assertThat(cluster.process(2).closed()).isNotDone();
            cluster.process(2).close();
            cluster.start(2, second);
            cluster.acquaint();
        }
    }

    @LongRun
    @Test
    void a_founder_with_a_new_disk_and_address_joins_any_process_that_it_meets() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 2, true)) {
            String third = Ports.reserveAddress();
            cluster.start(1);
            cluster.start(2);
            cluster.start(3, cluster.builder(3).address(third));
            cluster.acquaint();
            cluster.process(1).close();
            cluster.process(2).close();
            unmount(2);

            MultiRaft wiped = cluster.start(2, cluster.builder(2).address(Ports.reserveAddress()));
            wiped.meet(3, third);

            Await.that("it has joined", () -> cluster.status(2).stores().containsKey(3));
        }
    }

    @Test
    void a_start_that_waits_names_the_founders_that_it_lacks() throws IOException {
        try (LogLines lines = new LogLines();
                LocalCluster cluster = new LocalCluster(directory, 4, false)) {
            MultiRaft raft = cluster.start(1);
            cluster.start(3);

            Await.that(
                    "the line",
                    () -> !lines.with("process 1: this directory is empty, and waits for the founders [2, 4]")
                            .isEmpty());
            assertThat(cluster.status(1).problem()).get().asString().contains("the founders [2, 4]");
            assertThat(raft.createOn(4, List.of(1)).join().toString()).contains("the founders [2, 4]");

            cluster.start(2);
            cluster.start(4);
            cluster.create(4);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_process_with_a_wrong_address_says_so_itself(boolean wasRight) throws IOException {
        try (LogLines lines = new LogLines();
                LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            cluster.start(1);
            String wrong = Ports.reserveAddress();
            String bound = Ports.reserveAddress();
            if (wasRight) {
                cluster.start(2, cluster.builder(2).address(bound));
                cluster.acquaint();
                cluster.process(2).close();
            }

            cluster.start(2, cluster.builder(2).address(wrong).listen(bound));
            Await.that(
                    "the line",
                    () -> !lines.with("process 2: process 1 hears this process").isEmpty());
            assertThat(lines.with("hears this process").get(0)).contains("at its address " + wrong);

            cluster.process(2).close();
            cluster.start(2, cluster.builder(2).address(bound));
            cluster.acquaint();
        }
    }
}
