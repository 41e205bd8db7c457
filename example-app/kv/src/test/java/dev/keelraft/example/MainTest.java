package dev.keelraft.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help;

class MainTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... arguments) {
        return Main.commandLine()
                .setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF))
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
    }

    @Test
    void the_version_is_that_of_the_build() {
        assertThat(run("--version")).isZero();
        assertThat(out.toString()).matches("keel-kv \\d+\\.\\d+\\.\\d+\\S*\\R");
    }

    @Test
    void without_a_command_the_usage_is_printed() {
        assertThat(run()).isZero();
        assertThat(out.toString()).contains("Usage: keel-kv");
    }

    @Test
    void an_argument_that_does_not_exist_is_named() {
        assertThat(run("--no-such-thing")).isEqualTo(2);
        assertThat(err.toString()).contains("--no-such-thing").contains("keel-kv --help");
    }

    @Test
    void the_commands_for_logs_have_the_ids_and_the_errors_of_this_program(@TempDir Path data) {
        assertThat(run("wal", "verify", data.toString())).isEqualTo(4);
        assertThat(err.toString()).startsWith("keel-kv wal verify: there is no log in");

        WalOptions options = WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES);
        Wal.create(data, new WalIdentity(-1, 7), options).close();
        assertThat(run("wal", "inspect", data.toString())).isZero();
        assertThat(out.toString()).contains("member 7 of cluster 18446744073709551615");
        assertThat(run("wal", "repair", "--accept-loss", data.toString())).isEqualTo(2);
        assertThat(err.toString()).contains("error: --cut-at and --accept-loss", "Try 'keel-kv wal repair");
    }

    @Test
    void a_wrong_flag_of_a_server_is_explained_and_nothing_starts() {
        assertThat(run("server", "--election-timeout", "100")).isEqualTo(2);
        assertThat(err.toString()).contains("500 or more").contains("keel-kv server --help");
    }

    @Test
    void of_a_repeated_flag_of_a_server_the_last_one_counts() {
        assertThat(run("server", "--election-timeout", "100", "--election-timeout", "99999"))
                .isEqualTo(2);
        assertThat(err.toString()).contains("99999").doesNotContain("only once", "picocli");
    }
}
