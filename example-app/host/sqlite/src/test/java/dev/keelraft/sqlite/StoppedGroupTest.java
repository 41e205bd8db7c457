package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.Restore;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoppedGroupTest {
    private static final int BURST = 500;

    private static final class Numbers extends Scripted {
        Numbers(Path directory) throws IOException {
            super(directory, "CREATE TABLE numbers (number INTEGER)");
        }

        @Override
        protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
            byte[] result = super.apply(db, index, command);
            if (new String(command, UTF_8).endsWith("(" + BURST + ")")) {
                throw new AssertionError("a defect");
            }
            return result;
        }
    }

    /** Proposes many commands at once. Returns how many are acknowledged. */
    private static long insertUpTo(int last, RaftGroup<Numbers> group) {
        return IntStream.rangeClosed(1, last)
                .mapToObj(number -> group.propose(("INSERT INTO numbers VALUES (" + number + ")").getBytes(UTF_8)))
                .toList()
                .stream()
                .filter(answer ->
                        answer.handle((result, failure) -> failure == null).join())
                .count();
    }

    @Test
    @LongRun
    void the_backup_has_the_acknowledged_rows_and_not_the_row_of_the_failed_command(@TempDir Path directory)
            throws IOException {
        String address = Ports.reserveAddress();
        Path file = directory.resolve("backup");
        long acknowledged = 0;
        try (RaftNode<Numbers> node = RaftNode.builder(1, directory.resolve("old"), address, List.of(address))
                .startOnDisk(Numbers::new)) {
            // The first bursts make the group use batches.
            for (int last = BURST - 3; last <= BURST; last++) {
                acknowledged += insertUpTo(last, node.group().withTimeout(Await.PATIENCE));
            }
            assertThat(node.group().ended().join()).isPresent();
            node.group().withTimeout(Await.PATIENCE).backup(file).join();
        }
        Restore restore = Restore.of(List.of(file), Map.of(1L, address));
        restore.into(directory.resolve("new"), restore.newCluster(), 1);

        try (RaftNode<Numbers> node = RaftNode.builder(1, directory.resolve("new"), address, List.of(address))
                .startOnDisk(Numbers::new)) {
            assertThat(node.group()
                            .withTimeout(Await.PATIENCE)
                            .read(state -> state.select("SELECT count(*) FROM numbers"))
                            .join())
                    .containsExactly(Long.toString(acknowledged));
        }
    }
}
