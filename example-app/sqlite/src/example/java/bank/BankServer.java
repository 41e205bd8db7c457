package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.AdminPort;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.TcpOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A member of the bank: {@code BankServer DIRECTORY ADDRESS INITIAL_MEMBERS CLIENT_ADDRESS ADMIN_ADDRESS}. */
public final class BankServer {
    public static final long CLUSTER = 78;

    /** The environment variable that forbids a bootstrap, unless it is missing or false. */
    private static final String CLUSTER_EXISTS = "CLUSTER_EXISTS";

    private BankServer() {}

    public static void main(String[] arguments) throws IOException {
        run(arguments, Bank::new);
    }

    /** Serves until the process is told to end. */
    public static void run(String[] arguments, DiskStateMachine.Opener<Bank> banks) throws IOException {
        RaftNode<Bank> node = RaftNode.builder(CLUSTER, Path.of(arguments[0]), arguments[1], List.of(arguments[2]))
                .options(HostOptions.builder().raiseVersionOnRequest(true).build())
                .clusterExists(!System.getenv()
                        .getOrDefault(CLUSTER_EXISTS, "false")
                        .strip()
                        .equalsIgnoreCase("false"))
                .startOnDisk(banks);
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        try (node) {
            ClientPort.open(node.host(), arguments[3], TcpOptions.defaults())
                    .serve(
                            node.group(),
                            (bank, account) -> Long.toString(bank.balance(new String(account, UTF_8)))
                                    .getBytes(UTF_8));
            AdminPort.open(node.host(), arguments[4]);
            node.ended().join();
        }
    }
}
