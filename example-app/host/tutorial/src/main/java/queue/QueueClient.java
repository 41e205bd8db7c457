package queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import java.util.List;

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
            if (verb.equals("state")) {
                return new String(jobs.read(name.getBytes(UTF_8)).join(), UTF_8);
            }
            byte[] command = (verb + " " + name).getBytes(UTF_8);
            while (true) {
                String result = new String(jobs.propose(command).join(), UTF_8);
                if (!result.equals("nothing to do")) {
                    return result;
                }
                jobs.awaitChange(new byte[0], "false".getBytes(UTF_8)).join();
            }
        }
    }
}
