package dev.keelraft.example.shards;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ShardsCommandTest {
    /** No machine has this address, so no port opens. */
    private static final String NODES = "--nodes=1=192.0.2.1:7001:8001";

    private final StringWriter errors = new StringWriter();

    @Test
    void an_address_beyond_the_loopback_needs_the_flag_that_the_refusal_names(@TempDir Path directory) {
        String data = "--data-dir=" + directory.resolve("node");

        assertThat(run("server", "--id=1", data, NODES)).isEqualTo(2);
        assertThat(errors.toString()).contains("pass --plaintext").doesNotContain("cannot listen");
        assertThat(directory).isEmptyDirectory();

        assertThat(run("server", "--id=1", data, NODES, "--plaintext")).isOne();
        assertThat(errors.toString()).contains("cannot listen at 192.0.2.1:7001");
    }

    private int run(String... arguments) {
        return new CommandLine(new ShardsCommand())
                .setErr(new PrintWriter(errors, true))
                .execute(arguments);
    }
}
