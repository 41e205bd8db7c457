package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.LocalRead;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadsTest {
    private static RaftNode<Scripted> start(Path directory, String address, String... schema) throws IOException {
        return RaftNode.builder(1, directory, address, List.of(address))
                .options(HostOptions.builder()
                        .raiseVersionOnRequest(true)
                        .requestTimeout(Duration.ofMinutes(2))
                        .build())
                .startOnDisk(store -> new Scripted(store, schema));
    }

    @Test
    void a_slow_read_keeps_its_commit_and_version_and_holds_up_nothing(@TempDir Path directory) throws IOException {
        String address = Ports.reserveAddress();
        try (RaftNode<Scripted> old = start(directory, address, "CREATE TABLE t (a)")) {
            old.group().propose("INSERT INTO t VALUES (1)".getBytes(UTF_8)).join();
        }
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        try (RaftNode<Scripted> node = start(directory, address, "CREATE TABLE t (a)", "ALTER TABLE t RENAME TO u")) {
            RaftGroup<Scripted> group = node.group();
            CompletableFuture<LocalRead<String>> slow = group.readLocal(0, state -> {
                begun.complete(true);
                mayEnd.join();
                return state.version() + " " + state.select("SELECT a FROM t");
            });
            begun.join();
            group.propose("INSERT INTO t VALUES (2)".getBytes(UTF_8)).join();
            group.raiseVersion(2).join();
            LocalRead<String> later = group.readLocal(
                            0, state -> state.version() + " " + state.select("SELECT a FROM u"))
                    .join();
            mayEnd.complete(true);
            assertThat(later.value()).isEqualTo("2 [1, 2]");
            assertThat(slow.join().value()).isEqualTo("1 [1]");
            assertThat(slow.join().index()).isLessThan(later.index());
        }
    }
}
