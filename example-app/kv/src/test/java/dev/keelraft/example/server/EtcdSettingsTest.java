package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class EtcdSettingsTest {
    @TempDir
    private Path directory = Path.of("");

    private final ServerCommand command = new ServerCommand();
    private final CommandLine line = new CommandLine(command);

    @Test
    void each_flag_of_etcd_is_known() throws IOException {
        try (InputStream in = Objects.requireNonNull(EtcdSettingsTest.class.getResourceAsStream("etcd-flags.txt"))) {
            List<String> names = new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .skip(1)
                    .toList();

            assertThat(names).hasSizeGreaterThan(130);
            assertThat(names)
                    .filteredOn(name -> line.getCommandSpec().findOption("--" + name) == null)
                    .isEmpty();
        }
    }

    @Test
    void a_setting_without_a_meaning_gets_one_line() {
        line.parseArgs(
                "--snapshot-count",
                "10000",
                "--enable-pprof",
                "--name",
                "m1",
                "--wal-dir=",
                "--force-new-cluster=false");

        assertThat(command.options().name()).isEqualTo("m1");
        assertThat(EtcdSettings.check(line.getCommandSpec()))
                .extracting(text -> text.substring(0, text.indexOf(':')))
                .containsExactly(
                        "--snapshot-count has no effect",
                        "--enable-pprof has no effect",
                        "--force-new-cluster has no effect");
    }

    @ParameterizedTest
    @CsvSource({
        "peer-auto-tls,true",
        "host-whitelist,a",
        "force-new-cluster,true",
        "max-txn-ops,500",
        "auth-token,jwt",
        "discovery-srv,a"
    })
    @LongRun
    void a_setting_that_is_not_offered_stops_the_start_in_each_form(String name, String value) throws IOException {
        String refusal = "--" + name + " (" + EtcdVariables.nameOf(name) + ") is not offered";
        Path file = Files.writeString(directory.resolve("etcd.yml"), name + ": " + value);

        line.parseArgs();
        assertThatThrownBy(() -> command.optionsOf(file)).hasMessageContaining(refusal);
        line.parseArgs("--" + name + "=" + value);
        assertThatThrownBy(command::options).hasMessageContaining(refusal);
        line.setDefaultValueProvider(new EtcdVariables(Map.of(EtcdVariables.nameOf(name), value)))
                .parseArgs();
        assertThatThrownBy(command::options).hasMessageContaining(refusal);
    }
}
