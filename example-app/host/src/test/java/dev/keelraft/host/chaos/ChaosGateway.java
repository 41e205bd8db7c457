package dev.keelraft.host.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.fixtures.Release;
import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A process that answers the lines of a {@link ChaosMember} with a {@link RaftClient}. The arguments are its own port,
 * and the addresses of the members' client ports.
 */
final class ChaosGateway {
    private final RemoteGroup group;

    /** A line that is sent again must not become a second command. */
    private final Map<String, CompletableFuture<byte[]>> commands = new ConcurrentHashMap<>();

    private ChaosGateway(RemoteGroup group) {
        this.group = group;
    }

    /** Runs until the process is killed. */
    public static void main(String[] arguments) throws IOException {
        Release.printSources();
        RaftClient client =
                RaftClient.connect(1, List.of(arguments).subList(1, arguments.length), TcpOptions.defaults());
        ChaosGateway gateway = new ChaosGateway(client.group(1).withTimeout(Await.PATIENCE));
        LineServer.run(Integer.parseInt(arguments[0]), gateway::answer);
    }

    /* A RaftClient repeats its requests itself. So its failure is an answer, and fails the test. */
    private CompletableFuture<?> answer(String[] words) {
        CompletableFuture<byte[]> answer = switch (words[0]) {
            case "session" -> CompletableFuture.completedFuture("0".getBytes(UTF_8));
            case "add" -> commands.computeIfAbsent(words[3], value -> group.propose(value.getBytes(UTF_8)));
            default -> group.read(words[0].getBytes(UTF_8));
        };
        return answer.handle((bytes, failure) -> failure == null ? new String(bytes, UTF_8) : failure.toString());
    }
}
