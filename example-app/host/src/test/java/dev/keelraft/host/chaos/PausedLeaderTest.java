package dev.keelraft.host.chaos;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.fixtures.Console;
import dev.keelraft.host.fixtures.MemberProcess;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.testsupport.Ports;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stops the process of the leader in the middle of its job, until another member's job has begun. {@code -Dkeel.pauses}
 * says how often.
 */
@LongRun
class PausedLeaderTest {
    private static final int PAUSES = Integer.getInteger("keel.pauses", 10);

    /** Takes fences as its commands, and counts those that come after a higher one. */
    static final class Fences implements StateMachine {
        private long highest;
        private long commands;
        private long late;

        @Override
        public byte[] apply(long index, byte[] command) {
            long fence = ByteBuffer.wrap(command).getLong();
            commands++;
            late += fence < highest ? 1 : 0;
            highest = Math.max(highest, fence);
            return new byte[0];
        }

        @Override
        public SnapshotWriter snapshot() {
            byte[] bytes = ByteBuffer.allocate(3 * Long.BYTES)
                    .putLong(highest)
                    .putLong(commands)
                    .putLong(late)
                    .array();
            return out -> out.write(bytes);
        }

        @Override
        public void restore(InputStream stream) throws IOException {
            DataInputStream in = new DataInputStream(stream);
            highest = in.readLong();
            commands = in.readLong();
            late = in.readLong();
        }

        /** A member: {@code ID DIRECTORY MEMBERS}. Its job has many commands on their way at all times. */
        public static void main(String[] arguments) throws IOException {
            long id = Long.parseLong(arguments[0]);
            Map<Long, String> members = Console.members(arguments[2]);
            TcpTransport transport = new TcpTransport(1, id, requireNonNull(members.get(id)), TcpOptions.defaults());
            HostOptions options =
                    HostOptions.builder().tick(Duration.ofMillis(20)).build();
            RaftGroup<Fences> group = RaftHost.open(Path.of(arguments[1]), 1, id, transport, options)
                    .group(1, Fences::new, members);
            AtomicLong refused = new AtomicLong();
            var _ = group.whileLeading(lead -> {
                Semaphore room = new Semaphore(8);
                while (true) {
                    room.acquire();
                    var ignored = lead.propose(ByteBuffer.allocate(Long.BYTES)
                                    .putLong(lead.fence())
                                    .array())
                            .whenComplete((answer, failure) -> {
                                refused.addAndGet(failure == null ? 0 : 1);
                                room.release();
                            });
                }
            });
            Console.run(words -> switch (words[0]) {
                case "highest" -> group.read(fences -> fences.highest).join();
                case "refused" -> refused;
                case "result" ->
                    group.read(fences -> fences.commands + " commands, of an old term: " + fences.late)
                            .join();
                default -> Console.answer(group, words);
            });
        }
    }

    @Test
    void no_command_of_an_old_term_is_executed(@TempDir Path directory) throws IOException {
        Needs.signals();
        List<Integer> ports = Ports.reserve(3);
        String list = IntStream.range(0, 3)
                .mapToObj(i -> (i + 1) + "=127.0.0.1:" + ports.get(i))
                .collect(Collectors.joining(","));
        List<MemberProcess> members = new ArrayList<>();
        try {
            for (int id = 1; id <= 3; id++) {
                List<String> arguments = List.of(
                        Integer.toString(id), directory.resolve("data" + id).toString(), list);
                members.add(new MemberProcess(Fences.class, List.of(), arguments, directory.resolve("log" + id)));
            }
            for (int pause = 0; pause < PAUSES; pause++) {
                members.forEach(member ->
                        Await.that("a job", () -> !member.ask("highest").equals("0")));
                int leader = Await.value(
                        "a leader",
                        () -> IntStream.rangeClosed(1, 3)
                                .boxed()
                                .filter(id -> members.get(id - 1).leader() == id)
                                .findFirst());
                MemberProcess other = members.get(leader % 3);
                String fence = other.ask("highest");
                members.get(leader - 1).signal("STOP");
                // Another member may have taken over just before.
                Await.that(
                        "the job of the next leader",
                        () -> other.leader() != leader && !other.ask("highest").equals(fence));
                members.get(leader - 1).signal("CONT");
            }
            members.forEach(member -> member.ask("highest"));
            long refused = members.stream()
                    .mapToLong(member -> Long.parseLong(member.ask("refused")))
                    .sum();
            String result = members.get(0).ask("result");
            System.out.println("PausedLeaderTest: " + PAUSES + " pauses, " + refused + " commands refused, " + result);
            assertThat(result).endsWith("of an old term: 0");
            assertThat(refused).isPositive();
        } finally {
            members.forEach(MemberProcess::kill);
        }
    }
}
