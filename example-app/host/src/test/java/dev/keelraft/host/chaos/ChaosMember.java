package dev.keelraft.host.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.fixtures.Release;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A process that uses keel-host as its guide tells: a {@link DigestingStateMachine} over a {@link TcpTransport}. The state is a
 * list of numbers. The arguments are the id, the directory, the port for members, the port for clients, and three
 * members as {@code ID=ADDRESS}. One more address opens a {@link ClientPort}.
 *
 * <p>A client sends one line and gets one: {@code session}, {@code add SESSION NUMBER VALUE}, {@code replace OLD NEW
 * ADDRESS}, {@code size} or {@code list}.
 */
final class ChaosMember implements DigestingStateMachine {
    final List<Long> values = new ArrayList<>();

    /** Answers with the place of the value in the list, counted from 1. */
    @Override
    public byte[] apply(long index, byte[] command) {
        values.add(Long.valueOf(new String(command, UTF_8)));
        return Integer.toString(values.size()).getBytes(UTF_8);
    }

    @Override
    public long digest() {
        return values.hashCode();
    }

    @Override
    public SnapshotWriter snapshot() {
        List<Long> copy = List.copyOf(values);
        return stream -> {
            GZIPOutputStream zipped = new GZIPOutputStream(stream);
            DataOutputStream out = new DataOutputStream(zipped);
            out.writeInt(copy.size());
            for (long value : copy) {
                out.writeLong(value);
            }
            zipped.finish();
        };
    }

    @Override
    public void restore(InputStream stream) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(new GZIPInputStream(stream)));
        for (int left = in.readInt(); left > 0; left--) {
            values.add(in.readLong());
        }
    }

    /** Runs until the process is killed, or its group ends. */
    public static void main(String[] arguments) throws IOException {
        Release.printSources();
        long id = Long.parseLong(arguments[0]);
        TcpOptions tcp =
                TcpOptions.builder().silenceTimeout(Duration.ofSeconds(1)).build();
        HostOptions.Builder options = HostOptions.builder()
                .tick(Duration.ofMillis(50))
                .snapshotLogBytes(32 << 10)
                .holdBackNewFormats(Boolean.getBoolean("keel.holdsBack"))
                .compareStatesEvery(Duration.ofMillis(200))
                .listener(new HostListener() {
                    @Override
                    public void statesDiffer(long group, long index, long member) {
                        Runtime.getRuntime().halt(1);
                    }
                });
        RaftHost host = RaftHost.open(
                Path.of(arguments[1]),
                1,
                id,
                new TcpTransport(1, id, "127.0.0.1:" + arguments[2], tcp),
                options.build());
        Map<Long, String> members = Stream.of(arguments)
                .skip(4)
                .limit(3)
                .map(member -> member.split("=", -1))
                .collect(Collectors.toMap(parts -> Long.valueOf(parts[0]), parts -> parts[1]));
        RaftGroup<ChaosMember> group = members.keySet().equals(Set.of(1L, 2L, 3L))
                ? host.group(1, ChaosMember::new, members)
                : host.join(1, ChaosMember::new, members);
        var _ = group.ended().thenRun(() -> Runtime.getRuntime().halt(1));
        if (arguments.length > 7) {
            ClientPort.open(host, arguments[7], tcp)
                    .serve(
                            group,
                            (state, query) ->
                                    state.query(new String(query, UTF_8)).getBytes(UTF_8));
        }
        LineServer.run(Integer.parseInt(arguments[3]), words -> answer(words, group));
    }

    private String query(String word) {
        return word.equals("size") ? Integer.toString(values.size()) : values.toString();
    }

    private static CompletableFuture<?> answer(String[] words, RaftGroup<ChaosMember> group) {
        return switch (words[0]) {
            case "session" -> group.openSession();
            case "add" ->
                group.propose(Long.parseLong(words[1]), Long.parseLong(words[2]), words[3].getBytes(UTF_8))
                        .thenApply(place -> new String(place, UTF_8));
            case "replace" ->
                group.replace(Long.parseLong(words[1]), Long.parseLong(words[2]), words[3])
                        .thenApply(members -> members.stream()
                                .filter(GroupMember::isVoter)
                                .map(GroupMember::id)
                                .toList());
            default -> group.read(state -> state.query(words[0]));
        };
    }
}
