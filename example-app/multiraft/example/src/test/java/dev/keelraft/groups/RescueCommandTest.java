package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the command on the directories of servers. */
class RescueCommandTest {
    private final Path directory;
    private final LocalServers servers;

    RescueCommandTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        servers = new LocalServers(directory, 3);
    }

    @AfterEach
    void stop() {
        servers.close();
    }

    @Test
    @LongRun
    void only_a_confirmed_rescue_of_stopped_processes_changes_a_byte() throws IOException {
        servers.start(1, 2, 3);
        Client client = new Client(servers.clientAddresses, 2);
        client.create(0, 2);
        client.write(IntStream.of(0, 1), "");
        client.check(1);
        assertThatThrownBy(() -> rescue(1, "--lost=2,3", "--force")).hasMessageContaining("stop it first");
        servers.server(1).close();
        servers.server(2).close();
        Map<Path, Integer> before = hashes(servers.data(1));
        assertThatThrownBy(() -> rescue(1, "--lost=2,3", "--force"))
                .hasMessageContaining("3 is named as lost, but it runs");
        servers.server(3).close();

        assertThatThrownBy(() -> rescue(1, "--lost=2", "--surveys=" + directory))
                .hasMessageContaining("[3] may have better logs");
        assertThat(rescue(3, "--lost=2", "--surveys=" + directory)).contains("0 to force here", "2 with a majority");
        assertThat(rescue(1, "--lost", "2, 3"))
                .contains("group 1: to force; writes after index", "Nothing was changed");
        assertThat(hashes(servers.data(1))).isEqualTo(before);

        assertThat(rescue(1, "--force", "--lost", "2,3")).contains("2 forced here");
        assertThat(rescue(1, "--force", "--lost", "2,3")).contains("0 forced here");
        servers.start(1);
        client.write(IntStream.of(0, 1), "");
        assertThat(client.check(1)).isEqualTo(4);

        RescueCommand.deleteAll(servers.data(2));
        servers.start(2);
        client.changeVoters("1,2");
        assertThat(client.check(2)).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--lost --force | Expected parameter for option '--lost'",
                "--lost 2 --lost 3 | should be specified only once",
                "--lost 2,x | invalid process 'x'",
                "--lost 2,3 --force=false | should be specified without 'false'",
                "--lost 2 --surveys nowhere | invalid --surveys 'nowhere': create that folder first",
                "--lost 2,3 --force | there is no log"
            })
    void a_wrong_command_gets_its_cause_and_creates_nothing(String flags, String cause) {
        assertThatThrownBy(() -> rescue(1, flags.split(" ", -1))).hasMessageContaining(cause);
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void the_short_flag_shows_the_help() {
        assertThat(rescue(List.of("-h"))).contains("--surveys");
    }

    private String rescue(int id, String... flags) {
        return rescue(
                Stream.concat(servers.flags(id).stream(), Stream.of(flags)).toList());
    }

    /** Returns the output of the command, or throws with its errors. */
    static String rescue(List<String> flags) {
        StringWriter out = new StringWriter();
        PrintWriter printer = new PrintWriter(out, true);
        int exitCode = Main.commandLineOf(new RescueCommand())
                .setOut(printer)
                .setErr(printer)
                .execute(flags.toArray(String[]::new));
        if (exitCode != 0) {
            throw new IllegalStateException(out.toString());
        }
        return out.toString();
    }

    static Map<Path, Integer> hashes(Path directory) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return hashes;
    }
}
