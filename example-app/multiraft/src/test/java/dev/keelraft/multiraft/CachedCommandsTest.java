package dev.keelraft.multiraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.keelraft.multiraft.internal.runtime.ProcessRuntime;
import dev.keelraft.multiraft.internal.runtime.Settings;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each pause of the collector copies the commands on the heap. The engine puts the caller's array into the log's cache. */
class CachedCommandsTest {
    private static final int WRITES = 100;

    private final Queue<WeakReference<byte[]>> written = new ConcurrentLinkedQueue<>();
    private final Path directory;

    CachedCommandsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private byte[] newCommand(int bytes) {
        byte[] command = new byte[bytes];
        written.add(new WeakReference<>(command));
        return command;
    }

    private void awaitAtMost(int kept) {
        Await.that("the heap has few of them", () -> {
            System.gc();
            return written.stream().filter(command -> !command.refersTo(null)).count() <= kept;
        });
    }

    @LongRun
    @Test
    void the_heap_keeps_few_of_the_commands_that_all_members_have_applied() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 3, true)) {
            Settings settings = new Settings(1, directory.resolve("data"), cluster.founders);
            settings.preferredLeader = Optional.of((group, voters) -> 1);
            ProcessRuntime engine = new ProcessRuntime(settings, group -> cluster.new Counter(), Optional.empty());
            try {
                for (int id = 2; id <= 3; id++) {
                    cluster.start(id, cluster.builder(id).preferredLeader((group, voters) -> 1));
                }
                LocalCluster.insist(() -> cluster.process(2).createOn(0, List.of(1, 2, 3)));
                for (int i = 0; i < WRITES; i++) {
                    byte[] command = newCommand(32 << 10);
                    LocalCluster.insist(() -> engine.write(0, command));
                }

                awaitAtMost(WRITES / 6);
            } finally {
                engine.close();
            }
        }
    }

    @Test
    void a_database_gets_its_commands_from_the_cache_which_then_drops_them() throws IOException {
        Counters database = new Counters();
        Settings settings = new Settings(1, directory.resolve("data"), Map.of(1, Ports.reserveAddress()));
        ProcessRuntime engine =
                new ProcessRuntime(settings, group -> fail("a state on the heap"), Optional.of(database));
        try {
            LocalCluster.insist(() -> engine.request((gateway, reply) -> gateway.createOn(0, List.of(1L), reply)));
            assertThat(changeCommandsThatWait(engine, database)).endsWith(3);

            awaitAtMost(0);
        } finally {
            engine.close();
        }
    }

    /** Changes three commands while the log has them, and the database does not. Only those of the cache then add 1. */
    private byte[] changeCommandsThatWait(ProcessRuntime engine, Counters database) {
        LocalCluster.insist(() -> engine.forwardWrite(0, new byte[1]));
        CompletableFuture<Boolean> hasBegun = new CompletableFuture<>();
        CompletableFuture<Boolean> mayApply = new CompletableFuture<>();
        database.beforeCommand = command -> {
            hasBegun.complete(true);
            mayApply.join();
        };
        List<CompletableFuture<Outcome>> writes = new ArrayList<>(List.of(engine.write(0, new byte[1])));
        try {
            hasBegun.join();
            long committed = engine.status(0).join().orElseThrow().commitIndex();
            List<byte[]> commands =
                    Stream.generate(() -> newCommand(400 << 10)).limit(3).toList();
            commands.forEach(command -> writes.add(engine.write(0, command)));
            Await.that(
                    "the log has them",
                    () -> engine.status(0).join().orElseThrow().commitIndex() == committed + commands.size());
            commands.forEach(command -> command[0] = 1);
        } finally {
            mayApply.complete(true);
        }
        return LocalCluster.insist(() -> engine.read(0, new byte[0])).result();
    }
}
