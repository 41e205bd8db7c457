package queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.keelraft.host.AdminPort;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.TcpOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** One member: {@code QueueServer DIRECTORY ADDRESS INITIAL_MEMBERS CLIENT_ADDRESS ADMIN_ADDRESS}. */
public final class QueueServer {
    /** The id of the cluster: any number that your other clusters do not have. */
    static final long CLUSTER = requireNonNull(Long.getLong("cluster"), "pass the id of the cluster: -Dcluster=NUMBER");

    private QueueServer() {}

    public static void main(String[] arguments) throws IOException {
        RaftNode<JobQueue> node = RaftNode.builder(CLUSTER, Path.of(arguments[0]), arguments[1], List.of(arguments[2]))
                .start(JobQueue::new);
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        try (node) {
            ClientPort.open(node.host(), arguments[3], TcpOptions.defaults()).serve(node.group(), QueueServer::query);
            AdminPort.open(node.host(), arguments[4]);
            node.ended().join();
        }
    }

    /** Returns the state of a job. The empty query asks whether any job waits. */
    private static byte[] query(JobQueue queue, byte[] job) {
        String answer = job.length == 0 ? String.valueOf(queue.hasWork()) : queue.stateOf(new String(job, UTF_8));
        return answer.getBytes(UTF_8);
    }
}
