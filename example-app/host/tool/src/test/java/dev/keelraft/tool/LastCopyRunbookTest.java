package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalReport;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the runbook "Damaged last copy", with processes on keel-sqlite. As root, it gives the files to another user. */
@LongRun
class LastCopyRunbookTest {
    private static final int NOTES = 300;

    @Test
    void the_last_copy_is_cut_and_rescued_and_keeps_its_rows_owners_and_modes(@TempDir Path directory)
            throws IOException {
        Needs.posixFiles();
        try (StatefulSet set = new StatefulSet(directory, SqlPod.class)) {
            set.scale(3);
            set.awaitReady();
            addNotes(set, NOTES);
            set.killAll();
            set.loseVolume(1);
            set.loseVolume(2);
            Path data = set.volume(0);
            damage(data);
            giveAway(data);
            Set<String> access = accessIn(data);

            Call verified = Call.of("wal", "verify", data);
            assertThat(verified.exitCode()).isEqualTo(2);
            assertThat(verified.out()).containsPattern("after a cut group \\d+ keeps its data up to entry");
            assertThat(Call.of("wal", "verify", "--json", data).out()).contains("\"cut_losses\":[\"group ");
            String position = verified.out().replaceAll("(?s).*--cut-at (\\d+).*", "$1");
            Call cut = Call.of("wal", "repair", data, "--cut-at", position, "--accept-loss")
                    .succeeded();
            assertThat(cut.out()).contains("keeps its data up to entry");
            assertThat(Call.of("wal", "verify", data).exitCode()).isEqualTo(3);
            Call rescued = Call.of("rescue", data, "--yes").succeeded();
            Call.of("wal", "verify", data).succeeded();
            assertThat(accessIn(data)).isEqualTo(access);

            for (int size = 1; size <= 3; size++) {
                set.scale(size);
                set.awaitReady();
            }
            addNotes(set, 1);
            assertThat(SqlClient.selectEverywhere(set, "SELECT count(*) FROM notes"))
                    .isEqualTo("" + (NOTES + 1));
            System.out.println(verified.out() + cut.out() + rescued.err() + rescued.out());
        }
    }

    private static void addNotes(StatefulSet set, int count) {
        try (SqlClient client = new SqlClient(set, 0)) {
            for (int i = 0; i < count; i++) {
                client.execute("INSERT INTO notes (text) VALUES ('note')").join();
            }
            // The store commits before a query.
            client.select("SELECT 1").join();
        }
    }

    private static void damage(Path data) throws IOException {
        WalReport.SegmentFile segment = WalInspection.of(data).read().segments().get(0);
        try (RandomAccessFile file = new RandomAccessFile(
                data.resolve("raft/wal").resolve(segment.name()).toFile(), "rw")) {
            file.seek(segment.endPosition() / 2);
            file.writeBytes("damage");
        }
    }

    private static void giveAway(Path data) throws IOException {
        for (Path path : pathsIn(data)) {
            String mode = Files.isDirectory(path) ? "rwxr-x---" : path.endsWith("MARK") ? "rw-rw----" : "rw-r-----";
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
            if (System.getProperty("user.name").equals("root")) {
                Files.setAttribute(path, "unix:uid", 4242);
                Files.setAttribute(path, "unix:gid", 4343);
            }
        }
    }

    private static Set<String> accessIn(Path data) throws IOException {
        Set<String> access = new TreeSet<>();
        for (Path path : pathsIn(data)) {
            access.add(new TreeMap<>(Files.readAttributes(path, "unix:uid,gid,mode")).toString());
        }
        return access;
    }

    private static List<Path> pathsIn(Path data) throws IOException {
        try (Stream<Path> paths = Files.walk(data)) {
            return paths.toList();
        }
    }
}
