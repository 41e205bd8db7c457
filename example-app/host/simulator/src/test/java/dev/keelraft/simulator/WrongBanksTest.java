package dev.keelraft.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.host.bank.HeapBank;
import dev.keelraft.host.bank.MvStoreBank;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The mistakes that users make in a state machine. The simulator must find each one, and name it. */
class WrongBanksTest {
    private static final int RUNS = 20;

    @TempDir
    Path pages;

    private SimulationFailure assertFinds(String mistake, GroupSimulation<?> simulation, String... texts) {
        long begin = System.nanoTime();
        SimulationFailure failure = assertThrows(
                SimulationFailure.class,
                () -> simulation
                        .commands(BankSimulationTest::command)
                        .pagesIn(pages)
                        .run(RUNS));
        System.out.println("FOUND " + mistake + ": seed " + failure.seed() + ", "
                + Math.max(0, failure.story().size() - 2) + " steps, "
                + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin) + " ms\n" + failure.getMessage());
        assertThat(failure).hasMessageContainingAll(texts).hasMessageContaining("-Dkeel.seed=" + failure.seed());
        return failure;
    }

    private static byte[] plus(byte[] answer, Object more) {
        return (new String(answer, StandardCharsets.UTF_8) + " " + more).getBytes(StandardCharsets.UTF_8);
    }

    /** Keeps the rows of the host in a file of their own. */
    private static final class RowsInAnotherFile extends MvStoreBank {
        private final MvStoreBank other;

        RowsInAnotherFile(Path directory) throws IOException {
            super(directory);
            other = new MvStoreBank(Files.createDirectories(directory.resolve("index")));
        }

        @Override
        public Map<Integer, byte[]> hostRows() {
            return other.hostRows();
        }

        @Override
        public void commit(Map<Integer, byte[]> changed) {
            other.commit(changed);
            super.commit(Map.of());
        }

        @Override
        public void sync() {
            other.sync();
            super.sync();
        }

        @Override
        public void close() {
            other.close();
            super.close();
        }
    }

    @Test
    void the_index_in_another_file_than_the_data() {
        assertFinds(
                "index in another file",
                GroupSimulation.onDisk(RowsInAnotherFile::new),
                "a commit is not atomic",
                "bank.mv");
    }

    private static final GroupSimulation<MvStoreBank> TWO_COMMITS =
            GroupSimulation.onDisk(directory -> new MvStoreBank(directory) {
                @Override
                public void commit(Map<Integer, byte[]> changed) {
                    super.commit(Map.of());
                    super.commit(changed);
                }
            });

    private static final GroupSimulation<MvStoreBank> CLOSE_COMMITS =
            GroupSimulation.onDisk(directory -> new MvStoreBank(directory) {
                @Override
                public void close() {
                    super.commit(Map.of());
                    super.close();
                }
            });

    @Test
    void the_index_in_a_later_commit_than_the_data() {
        assertFinds("index in a later commit", TWO_COMMITS, "a commit is not atomic", "before commit has looked");
    }

    @Test
    void a_commit_in_each_command() {
        GroupSimulation<MvStoreBank> simulation = GroupSimulation.onDisk(directory -> new MvStoreBank(directory) {
            @Override
            public byte[] apply(long index, byte[] command) {
                byte[] answer = super.apply(index, command);
                super.commit(Map.of());
                return answer;
            }
        });

        assertFinds("commit in each command", simulation, "apply commits");
    }

    @Test
    void a_close_that_commits() {
        assertFinds("close that commits", CLOSE_COMMITS, "close commits");
    }

    @Test
    @LongRun
    void the_faults_of_a_run_find_such_mistakes_too() {
        String rule = "does not belong to the host's rows";

        assertFinds("index in a later commit, by crashes", TWO_COMMITS.trustingFiles(), rule, "loses power");
        assertFinds(
                "close that commits, by crashes",
                CLOSE_COMMITS.trustingFiles(),
                rule,
                "fails at the end of its next command");
    }

    @Test
    void a_sync_that_does_nothing() throws IOException {
        assumeTrue(PageCache.canBeSeenIn(pages), "this system does not show which pages are on the disk");
        GroupSimulation<MvStoreBank> simulation = GroupSimulation.onDisk(directory -> new MvStoreBank(directory) {
            @Override
            public void sync() {}
        });

        assertFinds("sync that does nothing", simulation, "sync does not reach the disk");
    }

    @Test
    void a_store_that_ignores_its_directory(@TempDir Path elsewhere) {
        assertFinds(
                "another directory",
                GroupSimulation.onDisk(any -> new MvStoreBank(elsewhere)),
                "no files in its directory");
    }

    @Test
    void a_store_that_keeps_only_a_lock_in_its_directory(@TempDir Path elsewhere) {
        GroupSimulation<MvStoreBank> simulation = GroupSimulation.onDisk(directory -> {
            Files.write(directory.resolve("lock"), new byte[0]);
            return new MvStoreBank(Files.createTempDirectory(elsewhere, "bank"));
        });

        assertFinds("only a lock in the directory", simulation, "change no file in the directory");
    }

    @Test
    @LongRun
    void commits_that_stay_in_the_memory_of_the_process_through_a_sync() {
        GroupSimulation<MvStoreBank> simulation = GroupSimulation.onDisk(directory -> new MvStoreBank(directory) {
            private boolean isCommitted = true;

            @Override
            public byte[] apply(long index, byte[] command) {
                isCommitted = false;
                return super.apply(index, command);
            }

            @Override
            public void commit(Map<Integer, byte[]> changed) {
                isCommitted = true;
                hostRows().putAll(changed);
            }

            @Override
            public void close() {
                if (isCommitted) {
                    super.commit(Map.of());
                }
                super.close();
            }
        });

        assertFinds("commits in memory", simulation.trustingFiles(), "has lost commits that it had synced");
    }

    @Test
    void a_clock_in_apply() {
        GroupSimulation<HeapBank> simulation = GroupSimulation.of(() -> new HeapBank() {
            @Override
            public byte[] apply(long index, byte[] command) {
                rows.put("changed", Long.toString(System.currentTimeMillis()));
                return super.apply(index, command);
            }
        });

        assertFinds("clock", simulation, "state");
    }

    /* Objects without a hash code of their own have another order in each state machine. */
    @Test
    void hash_order_in_an_answer() {
        GroupSimulation<HeapBank> simulation = GroupSimulation.of(() -> new HeapBank() {
            private final Map<Object, String> tellers = new HashMap<>();

            @Override
            public byte[] apply(long index, byte[] command) {
                if (tellers.isEmpty()) {
                    List.of("Ada", "Bob", "Cy", "Di").forEach(name -> tellers.put(new Object(), name));
                }
                return plus(super.apply(index, command), tellers.values());
            }
        });

        assertFinds("hash order of objects", simulation, "answers differ");
    }

    /* Keys that share a bucket are in the order in which they came, and a snapshot has another one. */
    @Test
    @LongRun
    void hash_order_of_texts_in_an_answer() {
        GroupSimulation<HeapBank> simulation = GroupSimulation.of(() -> new HeapBank() {
            @Override
            public byte[] apply(long index, byte[] command) {
                return plus(
                        super.apply(index, command), List.copyOf(rows.keySet()).hashCode());
            }

            @Override
            public SnapshotWriter snapshot() {
                return writerOf(new TreeMap<>(rows));
            }
        });

        assertFinds("hash order of texts", simulation, "answers differ", "restored from a snapshot");
    }

    @Test
    @LongRun
    void a_snapshot_that_misses_a_field_and_the_page_and_the_seed_of_its_failure() throws IOException {
        GroupSimulation<HeapBank> simulation = GroupSimulation.of(() -> new HeapBank() {
            private long receipts;

            @Override
            public byte[] apply(long index, byte[] command) {
                return plus(super.apply(index, command), ++receipts);
            }
        });

        SimulationFailure failure =
                assertFinds("missing field", simulation, "answers differ", "restored from a snapshot");

        assertThat(failure.story()).hasSizeLessThan(20);
        assertThat(Files.readString(failure.page().orElseThrow()))
                .contains("\"kind\":\"VIOLATION\"", "\"kind\":\"MESSAGE\"", "\"role\":\"LEADER\"", "\"#1\"");
        assertThat(assertThrows(
                        SimulationFailure.class,
                        () -> simulation
                                .commands(BankSimulationTest::command)
                                .pagesIn(pages)
                                .runSeed(failure.seed())))
                .hasMessage(failure.getMessage());
    }

    @Test
    @LongRun
    void a_snapshot_that_shares_data_with_later_commands() {
        GroupSimulation<HeapBank> simulation = GroupSimulation.of(() -> new HeapBank() {
            @Override
            public SnapshotWriter snapshot() {
                return writerOf(rows);
            }
        });

        assertFinds("shared data", simulation, "a snapshot changes with later commands");
    }

    @Test
    void a_broken_invariant_gets_a_story_of_one_command() {
        SimulationFailure failure = assertFinds(
                "invariant",
                GroupSimulation.of(HeapBank::new).invariant("a3 is poor", bank -> bank.balance("a3") < 100),
                "the invariant \"a3 is poor\" is broken");

        assertThat(failure.story()).hasSize(3).anyMatch(line -> line.contains("open a3 100"));
    }

    @Test
    void a_migration_that_a_snapshot_forgets() {
        class Fees extends HeapBank implements VersionedStateMachine {
            private int fee;

            @Override
            public byte[] apply(long index, byte[] command) {
                return plus(super.apply(index, command), fee);
            }

            @Override
            public int highestVersion() {
                return 2;
            }

            @Override
            public void useVersion(int version) {}

            @Override
            public void migrateTo(int version) {
                fee = 1;
            }
        }

        assertFinds("migration", GroupSimulation.of(Fees::new), "answers differ");
    }

    @Test
    void a_wrong_use_of_the_simulator_is_named() {
        HeapBank only = new HeapBank();

        assertThatThrownBy(() -> GroupSimulation.of(HeapBank::new).run(1)).hasMessageContaining("has no commands");
        assertThatThrownBy(() -> GroupSimulation.of(HeapBank::new).run(0)).hasMessageContaining("at least 1");
        assertFinds("one object", GroupSimulation.of(() -> only), "the same state machine is made twice");
        assertFinds(
                "store on the heap", GroupSimulation.of(() -> new MvStoreBank(pages)), "use GroupSimulation.onDisk");
    }
}
