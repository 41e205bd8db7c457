package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.example.Member.Answer;
import dev.keelraft.model.Entry;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** Runs {@link Feed} in real processes. Each has a consumer that appends its records to a file, and continues after the last one. */
@LongRun
class FeedProcessTest extends Processes {
    private static final int RETAINED = 300;

    private final List<String> acknowledged = new ArrayList<>();
    private int writes;

    @Test
    void each_consumer_gets_each_retained_record_once_despite_kills_also_at_a_late_member() throws IOException {
        choosePorts(3);
        for (int id = 1; id <= 3; id++) {
            startWithConsumer(id);
        }
        write(2 * RETAINED);
        kill(3);
        int beforeJoin = acknowledged.size();
        startWithConsumer(1003);
        List<Integer> ids = List.of(1, 2, 1003);
        Random random = new Random(1);
        for (int round = 0; round < 6; round++) {
            awaitConsumers(ids);
            write(random.nextInt(1, 40));
            kill(ids.get(round % 3));
            startWithConsumer(ids.get(round % 3));
            write(random.nextInt(1, 40));
        }
        awaitConsumers(ids);

        List<String> all = recordsOf(1);
        List<String> late = recordsOf(1003);
        assertThat(all)
                .doesNotHaveDuplicates()
                .containsSubsequence(acknowledged)
                .isEqualTo(recordsOf(2));
        assertThat(late).isEqualTo(all.subList(all.size() - late.size(), all.size()));
        assertThat(late).contains(acknowledged.get(beforeJoin - RETAINED + 20)).doesNotContain(acknowledged.getFirst());
    }

    private void startWithConsumer(int id) throws IOException {
        start(id, Service.class, "-Drecords=" + directory.resolve(id + ".records"));
        await(id, "follow");
    }

    private void write(int count) {
        for (int i = 0; i < count; i++) {
            Await.that("a write", PAUSE, () -> {
                String record = "r" + ++writes;
                String index = ask(1 + writes % 2, record);
                return !index.isEmpty() && acknowledged.add(index + " " + record);
            });
        }
    }

    private void awaitConsumers(List<Integer> ids) {
        ids.forEach(id ->
                Await.that("the consumer of " + id, PAUSE, () -> recordsOf(id).contains(acknowledged.getLast())));
    }

    private List<String> recordsOf(int id) {
        return Service.read(directory.resolve(id + ".records"));
    }

    static final class Service implements Compaction {
        public static void main(String[] flags) {
            Member.run(_ -> new Count(), Member.OPTIONS, flags, Service::serve, new Service());
        }

        private static Answer serve(Member member, HttpExchange exchange) {
            String request = exchange.getRequestURI().getPath().substring(1);
            if (!request.equals("follow")) {
                return member.write(request.getBytes(UTF_8));
            }
            new Thread(() -> consume(member, Path.of(System.getProperty("records")))).start();
            return new Answer(200, "follows");
        }

        private static void consume(Member member, Path file) {
            member.loop.whenCommitted(1).join(); // Only then does a new member know where its log begins.
            List<String> done = read(file);
            long from = done.isEmpty()
                    ? member.wal.reader().firstIndex()
                    : Long.parseLong(done.getLast().split(" ", 2)[0]) + 1;
            try {
                Feed.follow(member.loop, member.wal.reader(), from, entry -> append(file, entry));
            } catch (InterruptedException | ExecutionException e) {
                throw new AssertionError(e);
            }
        }

        private static void append(Path file, Entry entry) {
            String line = entry.index() + " " + new String(entry.data(), UTF_8) + "\n";
            try {
                Files.writeString(file, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }

        static List<String> read(Path file) {
            try {
                return Files.exists(file) ? Files.readAllLines(file) : List.of();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
            return entries >= 25;
        }

        @Override
        public long retainFrom(long snapshotIndex) {
            return Feed.retaining(RETAINED).retainFrom(snapshotIndex);
        }

        @Override
        public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
            return safeIndex;
        }
    }
}
