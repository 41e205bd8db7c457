package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code wal} as a part of keel-tool. {@link WalToolTest} has the cases of each command. */
class LogCommandsTest {
    @ParameterizedTest
    @ValueSource(strings = {"inspect", "dump", "verify", "repair", "upgrade"})
    void a_command_for_logs_has_the_exit_codes_of_logs(String command, @TempDir Path directory) {
        assertThat(Call.of("wal", command, "--help").succeeded().out())
                .contains("a newer version wrote the log")
                .doesNotContain("no member answers");
        Call.of("wal", command).failed(2, "See keel-tool wal " + command + " --help");
        Call.of("wal", command, directory).failed(4, "keel-tool wal " + command + ": there is no log in");

        Wal.create(
                        directory,
                        new WalIdentity(1, 1),
                        WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES))
                .close();
        Call.of("wal", command, directory).succeeded();
    }

    @ParameterizedTest
    @ValueSource(strings = {"inspect", "verify"})
    void damage_decides_the_exit_code_even_if_the_output_fails(String command, @TempDir Path parent)
            throws IOException {
        Path directory = parent.resolve("my data");
        Wal.create(
                        directory,
                        new WalIdentity(1, 1),
                        WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES))
                .close();
        Files.delete(directory.resolve("raft/MARK"));
        PrintWriter closed = new PrintWriter(Writer.nullWriter());
        closed.close();
        assertThat(KeelTool.run(
                        new BufferedReader(Reader.nullReader()), closed, closed, "wal", command, directory.toString()))
                .isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {".", "raft", "raft/.", "raft/wal/.."})
    void each_spelling_of_a_directory_shows_the_cluster_as_the_other_commands_do(String path, @TempDir Path directory) {
        Wal.create(
                        directory,
                        new WalIdentity(-5, 1),
                        WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES))
                .close();
        Path spelled = directory.resolve(path);
        assertThat(Call.of("wal", "inspect", spelled).succeeded().out()).contains("of cluster -5");
        assertThat(Call.of("wal", "verify", spelled, "--json", "--cluster=-5", "--member=1")
                        .succeeded()
                        .out())
                .contains("\"cluster\":\"-5\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"inspect", "dump"})
    void the_mark_of_a_joiner_is_not_shown_as_a_vote(String command, @TempDir Path directory) {
        try (Wal wal = Wal.create(
                directory,
                new WalIdentity(1, 1),
                WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES))) {
            RawNode node = RawNode.join(RaftConfig.builder(1, new Random(1)).build(), wal.storage());
            node.step(new Message(MessageType.APPEND, 2, 1, 3, new Body.Append(9, 3, 9, List.of())));
            wal.append(node.ready());
        }
        assertThat(Call.of("wal", command, directory).succeeded().out()).contains("unknown (joined at index 9)");
        assertThat(Call.of("wal", command, directory, "--json").succeeded().out())
                .contains("\"vote\":\"0\",\"catch_up_index\":9");
    }
}
