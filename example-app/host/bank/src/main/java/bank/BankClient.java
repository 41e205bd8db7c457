package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import java.util.List;
import java.util.concurrent.CompletionException;

/** Sends one request to a bank without TLS. A real program keeps one client for all of its requests. */
public final class BankClient {
    private static final String USAGE = """
            usage: BankClient CLIENT_ADDRESSES open ACCOUNT AMOUNT OWNER
                   BankClient CLIENT_ADDRESSES transfer FROM TO AMOUNT
                   BankClient CLIENT_ADDRESSES balance ACCOUNT""";

    private BankClient() {}

    public static void main(String[] arguments) {
        if (arguments.length < 3) {
            System.err.println(USAGE);
            System.exit(2);
        }
        String command = String.join(" ", List.of(arguments).subList(1, arguments.length));
        try (RaftClient client =
                RaftClient.connect(BankServer.cluster(), List.of(arguments[0]), TcpOptions.defaults())) {
            RemoteGroup bank = client.group(RaftNode.GROUP);
            byte[] answer = arguments[1].equals("balance")
                    ? bank.read(arguments[2].getBytes(UTF_8)).join()
                    : bank.propose(command.getBytes(UTF_8)).join();
            System.out.println(new String(answer, UTF_8));
        } catch (CompletionException | IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        }
    }
}
