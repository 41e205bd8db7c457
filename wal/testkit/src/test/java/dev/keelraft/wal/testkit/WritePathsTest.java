package dev.keelraft.wal.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Readys;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.SpareStatus;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalSpaceExhausted;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** With the default options, the log writes in each way in which it writes on real file systems. */
class WritePathsTest {
    private interface Observation<T> {
        T of(Member member) throws IOException;
    }

    @Test
    void a_kill_loses_the_first_frame_only_on_ext4() throws IOException {
        Set<String> outcomes = onManyDisks(member -> {
            member.append();
            member.disk.kill();
            long term =
                    WalDisk.walOf(member.disk.open()).recovered().hardState().term();
            return member.fileSystem() + (term == 0 ? " loses" : " keeps");
        });
        assertThat(outcomes).containsExactlyInAnyOrder("ext4 loses", "xfs keeps", "btrfs keeps");
    }

    @Test
    void released_files_are_reused_on_ext4_and_xfs() throws IOException {
        Set<String> outcomes = onManyDisks(member -> {
            Set<Object> files = new HashSet<>();
            for (int i = 0; i < 4; i++) {
                Path segment = member.files("*.wal").get(0);
                files.add(
                        Files.readAttributes(segment, BasicFileAttributes.class).fileKey());
                member.fillSegment();
                member.wal.release(0);
                assertThat(member.files("*.wal")).doesNotContain(segment);
            }
            return member.fileSystem() + (files.size() < 4 ? " reuses" : " creates");
        });
        assertThat(outcomes)
                .contains("ext4 reuses", "xfs reuses", "btrfs creates")
                .doesNotContain("btrfs reuses");
    }

    @Test
    void a_full_disk_can_refuse_an_append_in_the_hole_of_a_segment() throws IOException {
        Set<Boolean> refusedEarly = onManyDisks(member -> {
            member.wal.append(
                    Readys.of(new HardState(1, 0, 0), Snapshot.NONE, List.of(Entry.normal(1, 1, new byte[7000]))));
            member.fillSegment();
            member.disk.fill(true);
            long before = member.wal.remainingBytes();
            long term = member.term;
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 1000; i++) {
                            member.append();
                        }
                    })
                    .isInstanceOf(WalSpaceExhausted.class);
            member.wal.sync();
            return 88 * (member.term - term) < before - 1000;
        });
        assertThat(refusedEarly).containsExactlyInAnyOrder(true, false);
    }

    @Test
    void the_preparer_runs_at_random_moments_or_not_at_all() throws IOException {
        Set<Integer> moments = onManyDisks(member -> {
            int operations = 0;
            while (operations < 100 && member.wal.spareStatus().state() != SpareStatus.State.READY) {
                member.createFile(operations++);
            }
            return operations;
        });
        assertThat(moments).contains(100).hasSizeGreaterThan(5);
    }

    @Test
    void the_jobs_of_a_killed_process_do_not_run() throws IOException {
        Set<Boolean> unchanged = onManyDisks(member -> {
            List<Path> before = member.files("*");
            member.disk.kill();
            for (int i = 0; i < 20; i++) {
                member.createFile(i);
            }
            return member.files("*").equals(before);
        });
        assertThat(unchanged).containsExactly(true);
    }

    @Test
    void the_preparer_of_the_host_is_not_replaced() {
        List<Runnable> jobs = new ArrayList<>();
        new WalDisk(1, new Dice(1), WalOptions.defaults().withPreparer(jobs::add)).open();
        assertThat(jobs).hasSize(1);
    }

    private static <T> Set<T> onManyDisks(Observation<T> observation) throws IOException {
        Set<T> outcomes = new HashSet<>();
        for (int seed = 1; seed <= 40; seed++) {
            outcomes.add(observation.of(new Member(seed)));
        }
        return outcomes;
    }

    private static final class Member {
        private final WalDisk disk;
        private final Wal wal;
        private long term;

        Member(long seed) {
            disk = new WalDisk(1, new Dice(seed), WalOptions.defaults());
            wal = WalDisk.walOf(disk.open());
        }

        void fillSegment() throws IOException {
            while (files("*.wal").size() == 1) {
                append();
            }
        }

        void append() {
            wal.append(Readys.of(new HardState(++term, 0, 0), Snapshot.NONE, List.of()));
        }

        void createFile(int number) throws IOException {
            Files.createFile(wal.snapshotDirectory().resolve(number + ".snap"));
        }

        String fileSystem() throws IOException {
            return Files.getFileStore(wal.snapshotDirectory()).type();
        }

        List<Path> files(String glob) throws IOException {
            List<Path> found = new ArrayList<>();
            try (DirectoryStream<Path> paths =
                    Files.newDirectoryStream(wal.snapshotDirectory().resolveSibling("wal"), glob)) {
                paths.forEach(found::add);
            }
            return found;
        }
    }
}
