package dev.keelraft.wal.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.map.Endpoint.Answer;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs members on real threads, files and sockets. Their state is the first byte of the last command. */
class MemberTest {
    private final Map<Integer, Member> members = new TreeMap<>();
    private final AtomicInteger restores = new AtomicInteger();
    private String founders = "";

    @TempDir
    private Path directory;

    @AfterEach
    void close() {
        members.values().forEach(Member::close);
    }

    @Test
    void a_first_start_must_be_stated_once() throws IOException {
        choosePorts(1);
        assertThatThrownBy(() -> start(1)).hasMessageContainingAll("has no log", "--first-start");
        assertThat(directory).isEmptyDirectory();

        Member first = start(1, "--first-start");
        await(() -> first.write(bytes("a")));
        stop(1);
        assertThatThrownBy(() -> start(1, "--first-start")).hasMessageContaining("already has a log");

        Member second = start(1);
        assertThat(await(() -> second.read(bytes("?")))).isEqualTo("a");
    }

    @Test
    void a_member_that_is_no_founder_is_refused() throws IOException {
        choosePorts(1);
        assertThatThrownBy(() -> start(2, "--first-start", "--address", "1")).hasMessageContaining("--founders");
    }

    @Test
    void a_wrong_request_costs_only_itself() throws IOException {
        choosePorts(1);
        Member member = start(1, "--first-start");
        await(() -> member.write(bytes("a")));

        assertThatThrownBy(() -> member.write(new byte[0])).isInstanceOf(IllegalArgumentException.class);
        assertThat(member.read(new byte[0]).body()).asString(UTF_8).contains("the query has failed", "no question");
        assertThat(await(() -> member.read(bytes("?")))).isEqualTo("a");
    }

    @Test
    @LongRun
    void each_member_takes_writes_and_a_late_one_gets_a_snapshot() throws IOException {
        choosePorts(3);
        List<Member> two = List.of(start(1, "--first-start"), start(2, "--first-start"));
        byte[] large = bytes("b".repeat(512 << 10));
        for (int i = 0; i < 2 * AsyncLoop.KEPT_BYTES / large.length; i++) {
            Member member = two.get(i % 2);
            assertThat(await(() -> member.write(large))).isEqualTo("b");
        }

        Member late = start(3, "--first-start");
        assertThat(await(() -> late.read(bytes("?")))).isEqualTo("b");
        assertThat(restores).hasPositiveValue();
    }

    private void choosePorts(int count) throws IOException {
        List<String> members = new ArrayList<>();
        for (int id = 1; id <= count; id++) {
            members.add(id + "=" + Ports.reserve());
        }
        founders = String.join(",", members);
    }

    private Member start(int id, String... more) {
        List<String> flags = new ArrayList<>(List.of(more));
        flags.addAll(List.of("--id=" + id, "--data=" + directory.resolve("m" + id), "--founders=" + founders));
        Member member = new Member(new Last(), flags.toArray(String[]::new), (any, request) -> new Answer(404, ""), 5);
        members.put(id, member);
        return member;
    }

    private void stop(int id) {
        Objects.requireNonNull(members.remove(id)).close();
    }

    /** Repeats a request until it succeeds. */
    private static String await(Callable<Answer> request) {
        return Await.value("an answer", Duration.ofMillis(50), () -> {
            try {
                return Optional.of(request.call())
                        .filter(answer -> answer.status() == 200)
                        .map(answer -> new String(answer.body(), UTF_8));
            } catch (Exception unknown) {
                return Optional.empty();
            }
        });
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private final class Last implements MachineApplication.Machine {
        private byte[] state = {};

        @Override
        public byte[] apply(long index, byte[] command) {
            state = new byte[] {command[0]};
            return state;
        }

        @Override
        public byte[] query(byte[] question) {
            if (question.length == 0) {
                throw new IllegalArgumentException("no question");
            }
            return state;
        }

        @Override
        public byte[] snapshot() {
            return state;
        }

        @Override
        public void restore(byte[] snapshot) {
            restores.incrementAndGet();
            state = snapshot;
        }
    }
}
