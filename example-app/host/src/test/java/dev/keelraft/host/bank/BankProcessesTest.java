package dev.keelraft.host.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bank in three real processes, with clients that repeat each transfer until they have its answer. */
@LongRun
class BankProcessesTest {
    private static final int CLIENTS = 4;
    private static final int MONEY = 100_000_000;

    /** About 200 transfers, so that members that were away need snapshots. */
    private static final int SHORT_LOG = 16_000;

    @TempDir
    Path directory;

    private final AtomicLong transfers = new AtomicLong();
    private final AtomicBoolean isOver = new AtomicBoolean();

    private static String askAny(BankProcesses bank, Random random, String line) {
        return Await.value(
                "an answer to " + line, Duration.ofMillis(20), () -> bank.tryToAsk(1 + random.nextInt(4), line));
    }

    /** Returns how many transfers a client has made. Each moves 1 to its own account, so the answer says how often they were executed. */
    private long transferAll(BankProcesses bank, int client) {
        Random random = new Random(client);
        String session = "do " + askAny(bank, random, "session") + " ";
        assertThat(askAny(bank, random, session + "1 open from" + client + " " + MONEY + " Ada"))
                .isEqualTo("ok " + MONEY);
        assertThat(askAny(bank, random, session + "2 open to" + client + " 0 Bob"))
                .isEqualTo("ok 0");
        long made = 0;
        while (!isOver.get()) {
            String transfer = session + (++made + 2) + " transfer from" + client + " to" + client + " 1";
            assertThat(askAny(bank, random, transfer)).isEqualTo("ok " + made);
            if (made % 10 == 0) {
                assertThat(askAny(bank, random, transfer))
                        .as("the answer to a copy")
                        .isEqualTo("ok " + made);
            }
            transfers.incrementAndGet();
        }
        return made;
    }

    private void awaitTransfers(int more, List<Future<Long>> clients) {
        long wanted = transfers.get() + more;
        Await.that(
                more + " transfers",
                () -> transfers.get() >= wanted || clients.stream().anyMatch(Future::isDone));
    }

    @ParameterizedTest
    @ValueSource(strings = {"MVSTORE", "ROCKSDB"})
    void each_transfer_is_executed_once_through_kills_restarts_and_a_replaced_member(BankMember.Store store)
            throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        try (BankProcesses bank =
                new BankProcesses(directory, BankMember.class, List.of("-Xmx256m"), store, SHORT_LOG)) {
            List<Future<Long>> clients = IntStream.range(0, CLIENTS)
                    .mapToObj(client -> threads.submit(() -> transferAll(bank, client)))
                    .toList();
            awaitTransfers(200, clients);

            int leader = bank.leader();
            bank.kill(leader);
            awaitTransfers(100, clients);
            bank.start(leader);
            bank.ask(leader, "balance cash");

            bank.members().forEach(bank::kill);
            for (int member = 1; member <= 3; member++) {
                bank.start(member);
            }
            awaitTransfers(200, clients);

            int lost = bank.leader();
            bank.kill(lost);
            bank.start(4);
            bank.ask(lost % 3 + 1, "remove " + lost);
            bank.ask(lost % 3 + 1, "add 4 " + bank.addressOf(4));
            assertThat(Long.parseLong(bank.ask(4, "snapshots"))).isPositive();
            bank.kill(4);
            bank.start(4);
            awaitTransfers(100, clients);

            isOver.set(true);
            for (int client = 0; client < CLIENTS; client++) {
                long made = clients.get(client).get();
                for (int member : bank.members()) {
                    assertThat(bank.ask(member, "balance to" + client)).isEqualTo(Long.toString(made));
                    assertThat(bank.ask(member, "balance from" + client)).isEqualTo(Long.toString(MONEY - made));
                }
            }
            System.out.println(store + ": " + transfers + " transfers, each executed once");
        } finally {
            isOver.set(true);
            threads.shutdownNow();
        }
    }
}
