package dev.keelraft.loop.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Follows {@code example-app/loop/docs/database.md} with real processes. */
@LongRun
class PairsProcessTest extends Processes {
    private int writes;

    @Test
    void the_pairs_survive_kills_and_a_deleted_database_and_their_backup_begins_a_new_group() throws IOException {
        choosePorts(3);
        for (int id = 1; id <= 3; id++) {
            start(id);
        }
        for (int id = 1; id <= 3; id++) {
            write(id);
            kill(id);
            if (id == 2) {
                for (String suffix : List.of("", "-wal", "-shm")) {
                    Files.delete(directory.resolve("m2/pairs.db" + suffix));
                }
            }
            start(id);
            assertThat(await(id, "a")).isEqualTo(writes + " a=b");
        }
        assertThat(directory.resolve("1.log")).content().doesNotContain("fills its database again");

        Path backup = Path.of(ask(3, "POST", "").strip());
        flagsOfFirstStart.add("--from-backup=" + backup);
        kill();
        ports.clear();
        choosePorts(2);
        directory = Files.createDirectory(directory.resolve("next"));
        assertThat(start(1, Dying.class).onExit().join().exitValue()).isEqualTo(Dying.STATUS);
        assertThat(start(1).onExit().join().exitValue()).isEqualTo(2);
        assertThat(directory.resolve("1.log")).content().contains("give --from-backup again");
        flagsOfRestart.add("--from-backup=" + backup);
        start(1);
        start(2);
        assertThat(await(2, "a")).isEqualTo(writes + " a=b");
        write(1);
        flagsOfRestart.clear();
        kill(1);
        start(1);
        assertThat(await(1, "a")).isEqualTo(writes + " a=b");
    }

    /** Dies when its log exists, and before its loop has started. */
    static final class Dying {
        static final int STATUS = 9;

        public static void main(String[] flags) {
            Member.runDatabase(
                    _ -> {
                        Runtime.getRuntime().halt(STATUS);
                        throw new AssertionError();
                    },
                    flags,
                    (member, _) -> member.backUp());
        }
    }

    private Process start(int id) throws IOException {
        return start(id, PairsServer.class, "--enable-native-access=ALL-UNNAMED");
    }

    /** A write without an answer may have been applied. */
    private void write(int id) {
        int before = writes;
        writes = Integer.parseInt(Await.value(
                "a write", PAUSE, () -> Optional.of(ask(id, "PUT", "a=b")).filter(body -> !body.isEmpty())));
        assertThat(writes).isGreaterThan(before);
    }
}
