package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.AdminPort;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.TcpOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Optional;

/**
 * A member of the bank: {@code BankServer DIRECTORY ADDRESS INITIAL_MEMBERS CLIENT_ADDRESS ADMIN_ADDRESS}.
 *
 * <p>The environment variable {@code CLUSTER_ID} must have the id of this deployment. {@code KEY_DIRECTORY} turns TLS on, with
 * the files member.p12, members.p12 and clients.p12, and their password in {@code KEEL_STORE_PASSWORD}. The admin port
 * has TLS if operators.p12 is there too, and otherwise needs a loopback address. So do the other two ports
 * without TLS, unless {@code PLAINTEXT} is true.
 */
public final class BankServer {
    private static final String USAGE = """
            usage: BankServer DIRECTORY ADDRESS INITIAL_MEMBERS CLIENT_ADDRESS ADMIN_ADDRESS
            It needs the variable CLUSTER_ID, and beyond the loopback KEY_DIRECTORY or PLAINTEXT=true.""";

    /** The environment variable that forbids a bootstrap, unless it is missing or false. */
    private static final String CLUSTER_EXISTS = "CLUSTER_EXISTS";

    private static final Optional<Path> KEY_DIRECTORY =
            Optional.ofNullable(System.getenv("KEY_DIRECTORY")).map(Path::of);

    private BankServer() {}

    public static void main(String[] arguments) throws IOException {
        if (arguments.length != 5) {
            System.err.println(USAGE);
            System.exit(2);
        }
        try {
            run(arguments, Bank::new);
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.err.println(USAGE);
            System.exit(2);
        }
    }

    /** Serves until the process is told to end. */
    public static void run(String[] arguments, DiskStateMachine.Opener<Bank> banks) throws IOException {
        // A member may return at another IP address. By default, the JVM keeps a lookup for 30 s, or 10 s if it failed.
        Security.setProperty("networkaddress.cache.ttl", "2");
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        RaftNode<Bank> node = RaftNode.builder(cluster(), Path.of(arguments[0]), arguments[1], List.of(arguments[2]))
                .options(HostOptions.builder().raiseVersionOnRequest(true).build())
                .tcp(trusting("members.p12"))
                .clusterExists(!System.getenv()
                        .getOrDefault(CLUSTER_EXISTS, "false")
                        .strip()
                        .equalsIgnoreCase("false"))
                .startOnDisk(banks);
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        try (node) {
            ClientPort.open(node.host(), arguments[3], trusting("clients.p12"))
                    .serve(
                            node.group(),
                            (bank, account) -> Long.toString(bank.balance(new String(account, UTF_8)))
                                    .getBytes(UTF_8));
            if (KEY_DIRECTORY.isPresent() && Files.exists(KEY_DIRECTORY.get().resolve("operators.p12"))) {
                AdminPort.open(node.host(), arguments[4], keys("operators.p12"));
            } else {
                AdminPort.open(node.host(), arguments[4]);
            }
            node.ended().join();
        }
    }

    static long cluster() {
        try {
            return Long.parseLong(System.getenv().getOrDefault("CLUSTER_ID", "").strip());
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "set the environment variable CLUSTER_ID to a number that only this deployment has", e);
        }
    }

    private static TcpOptions trusting(String authority) throws IOException {
        TcpOptions.Builder options = TcpOptions.builder();
        if (KEY_DIRECTORY.isPresent()) {
            options.tls(keys(authority));
        } else if (Boolean.parseBoolean(
                System.getenv().getOrDefault("PLAINTEXT", "").strip())) {
            options.plaintext();
        }
        return options.build();
    }

    private static Keys keys(String authority) throws IOException {
        Path directory = KEY_DIRECTORY.orElseThrow();
        return new Keys(
                directory.resolve("member.p12"),
                directory.resolve(authority),
                System.getenv().getOrDefault("KEEL_STORE_PASSWORD", ""));
    }
}
