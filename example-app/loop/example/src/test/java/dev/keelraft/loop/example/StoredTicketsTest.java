package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Outcome;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tickets.Tickets;

/** Opens directories of the loop that the tutorial of 0.12.0 copies. {@code .ci/compat/README.md} describes them. */
class StoredTicketsTest {
    private final Queue<Runnable> jobs = new ArrayDeque<>();
    private final List<AsyncLoop> loops = new ArrayList<>();

    @TempDir
    private Path directory;

    @Test
    void each_member_has_all_tickets_and_continues() throws IOException {
        Archives.unpack("0.12.0", directory);
        for (int id = 1; id <= 3; id++) {
            start(id);
        }
        for (AsyncLoop member : List.copyOf(loops)) {
            for (int number = 1; number <= 51; number++) {
                byte[] name = ("n" + number).getBytes(UTF_8);
                assertThat(await(any -> member.read(name, ReadPolicy.LINEARIZABLE)))
                        .isEqualTo(number == 7 ? "0" : "" + number);
            }
        }
        assertThat(await(member -> member.propose("take ann".getBytes(UTF_8)))).isEqualTo("52");
        loops.forEach(AsyncLoop::stop);
        runJobs();
    }

    private void start(int id) throws IOException {
        Flags flags = Flags.parse(
                "--id=" + id, "--data=" + directory.resolve("data-" + id), "--founders=1=17001,2=17002,3=17003");
        RaftConfig config =
                RaftConfig.builder(id, new Dice(id)).asyncStorageWrites(true).build();
        Wal wal = Wal.open(flags.data(), flags.identity(), WalOptions.defaults().onItsOwnThread());
        loops.add(AsyncLoop.builder(
                        config,
                        List.of(1L, 2L, 3L),
                        new Tickets(),
                        (to, packet) -> loops.get((int) to - 1).receive(packet))
                .start(wal, jobs::add, jobs::add));
    }

    /** Makes a request at one member after the other, until it succeeds. */
    private String await(Function<AsyncLoop, CompletableFuture<Outcome<byte[]>>> request) {
        for (int tick = 0; tick < 100; tick++) {
            CompletableFuture<Outcome<byte[]>> outcome = request.apply(loops.get(tick % 3));
            runJobs();
            if (outcome.isDone() && outcome.join().kind() == Outcome.Kind.OK) {
                return new String(outcome.join().result(), UTF_8);
            }
            loops.forEach(AsyncLoop::tick);
        }
        return "no answer";
    }

    private void runJobs() {
        while (!jobs.isEmpty()) {
            jobs.remove().run();
        }
    }
}
