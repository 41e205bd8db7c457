package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.testsupport.Runs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Porcupine judges what remote clients see of real nodes on keel-sqlite, which are paused and killed. The seed repeats
 * the faults, but not the history. {@code -Dkeel.rare} gives more faults.
 */
@LongRun
class SqliteHistoryTest {
    private static final int FAULTS = Boolean.getBoolean("keel.rare") ? 20 : 2;
    private static final int PODS = 3;
    private static final int REGISTERS = 2;
    private static final Path PORCUPINE = Path.of("../../../kernel/src/test/resources/porcupine");
    private static final Executor LATER = CompletableFuture.delayedExecutor(25, TimeUnit.MILLISECONDS);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final SplittableRandom random = new SplittableRandom(Runs.firstSeed());
    private final List<SqlClient> clients = new CopyOnWriteArrayList<>();
    private final List<CompletableFuture<?>> running = new ArrayList<>();

    /** A line for each operation: client, register, kind, new value, value found, begin, and end. */
    private final List<String> history = Collections.synchronizedList(new ArrayList<>());

    private final AtomicLong clock = new AtomicLong();
    private volatile boolean mustStop;

    @Test
    void porcupine_accepts_the_history_of_clients_under_pauses_and_kills() throws IOException {
        Needs.signals();
        Needs.shell();
        buildPorcupine();
        try (StatefulSet set = new StatefulSet(directory, SqlPod.class)) {
            set.scale(PODS);
            set.awaitReady();
            startClients(set);
            for (int fault = 0; fault < FAULTS; fault++) {
                int victim = random.nextInt(PODS);
                // Of four faults, the first two hit the leader.
                set.transferLeadership((victim + fault / 2 % 2) % PODS);
                if (fault % 2 == 0) {
                    pause(set, victim);
                } else {
                    kill(set, victim);
                }
                set.awaitReady();
                awaitOperations();
            }
            mustStop = true;
            running.forEach(CompletableFuture::join);

            assertThat(verdictOn("history")).as("Porcupine's verdict").isEqualTo("true");
            System.out.println("SqliteHistoryTest: " + history.size() + " operations, " + FAULTS + " faults");
            history.add("0 0 r 0 0 " + clock.incrementAndGet() + " " + clock.incrementAndGet());
            assertThat(verdictOn("control")).as("the verdict on a stale read").isEqualTo("false");
            SqlClient.selectEverywhere(set, SqlClient.EVERYTHING);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("-Dkeel.seed=" + Runs.firstSeed() + ", logs in " + directory + ": " + e, e);
        } finally {
            clients.forEach(SqlClient::close);
        }
    }

    /* The first clients know one pod each, so followers answer too. The others fail over. */
    private void startClients(StatefulSet set) {
        IntStream.range(0, PODS).forEach(pod -> clients.add(new SqlClient(set, pod)));
        IntStream.range(0, PODS).forEach(any -> clients.add(new SqlClient(set, 0, 1, 2)));
        clients.get(0).awaitNewRules();
        for (int client = 0; client < clients.size(); client++) {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            running.add(done);
            work(client, random.split(), done);
        }
        awaitOperations();
    }

    private void work(int client, SplittableRandom choices, CompletableFuture<Boolean> done) {
        var _ = operate(client, choices.nextInt(REGISTERS), choices.nextInt(3) == 0)
                .whenCompleteAsync(
                        (any, failure) -> {
                            if (failure != null) {
                                done.completeExceptionally(failure);
                            } else if (mustStop) {
                                done.complete(true);
                            } else {
                                work(client, choices, done);
                            }
                        },
                        LATER);
    }

    private CompletableFuture<Void> operate(int client, int register, boolean writes) {
        long begin = clock.incrementAndGet();
        CompletableFuture<String> answer = writes
                ? clients.get(client)
                        .execute("UPDATE registers SET previous = value, value = " + begin + " WHERE id = " + register
                                + " RETURNING previous")
                : clients.get(client).select("SELECT value FROM registers WHERE id = " + register);
        return answer.thenAccept(found -> history.add(client + " " + register + (writes ? " w " + begin : " r 0") + " "
                + Long.parseLong(found) + " " + begin + " " + clock.incrementAndGet()));
    }

    private void pause(StatefulSet set, int victim) {
        set.signal(victim, "STOP");
        awaitOperations();
        var _ = read(victim);
        set.signal(victim, "CONT");
    }

    /* The victim returns while the others are paused, so it cannot know what it has missed. */
    private void kill(StatefulSet set, int victim) throws IOException {
        set.end(victim, true);
        awaitOperations();
        List<Integer> others = List.copyOf(set.running());
        others.forEach(pod -> set.signal(pod, "STOP"));
        set.scale(PODS);
        Call.untilSuccess(() -> Call.of("status", "--at", set.forOperators(victim)));
        clients.add(new SqlClient(set, victim));
        // A correct member answers only when the others are back.
        read(clients.size() - 1).completeOnTimeout(false, 2, TimeUnit.SECONDS).join();
        others.forEach(pod -> set.signal(pod, "CONT"));
    }

    private CompletableFuture<Boolean> read(int client) {
        CompletableFuture<Void> read = operate(client, 0, false);
        running.add(read);
        return read.thenApply(any -> true);
    }

    private void awaitOperations() {
        int wanted = history.size() + 100;
        Await.that("operations", () -> {
            running.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
            return history.size() >= wanted;
        });
    }

    private void buildPorcupine() throws IOException {
        for (String name : List.of("main.go", "go.mod", "go.sum")) {
            Files.copy(PORCUPINE.resolve(name + ".txt"), directory.resolve(name));
        }
        assumeTrue(
                Programs.runs("go", "-C", directory, "build", "-o", "judge", "."),
                "Porcupine needs Go, and access to its module");
    }

    private String verdictOn(String name) throws IOException {
        Path file = Files.writeString(directory.resolve(name), String.join("\n", history) + "\n--\n");
        Path verdict = directory.resolve(name + ".verdict");
        Programs.run(directory.resolve("judge"), file, verdict);
        return Files.readString(verdict).strip();
    }
}
