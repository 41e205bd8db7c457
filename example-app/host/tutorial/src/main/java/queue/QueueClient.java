package queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends one request: {@code QueueClient CLIENT_ADDRESSES put|take|done|state NAME}. */
public final class QueueClient {
    private QueueClient() {}

    public static void main(String[] arguments) {
        System.out.println(ask(arguments[0], arguments[1], arguments[2]));
    }

    /** Returns the result. A real program keeps one client for all of its requests. */
    public static String ask(String addresses, String verb, String name) {
        try (RaftClient client = RaftClient.connect(QueueServer.CLUSTER, List.of(addresses), TcpOptions.defaults())) {
            RemoteGroup jobs = client.group(RaftNode.GROUP);
            CompletableFuture<byte[]> result = verb.equals("state")
                    ? jobs.read(name.getBytes(UTF_8))
                    : jobs.propose((verb + " " + name).getBytes(UTF_8));
            return new String(result.join(), UTF_8);
        }
    }
}
