package dev.keelraft.host.bank;

import static java.util.Objects.requireNonNull;

import bank.Bank;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/** A process of the bank: {@code ID DIRECTORY CLIENT_PORT MEMBERS STORE SNAPSHOT_LOG_BYTES}. Clients send a line, and get a line. */
public final class BankMember {
    private static final long CLUSTER = 78;
    private static final long GROUP = 1;

    /** Where the state is. */
    public enum Store {
        MVSTORE,
        ROCKSDB,
        HEAP
    }

    private final RaftGroup<?> group;
    private final AtomicLong openingNanos = new AtomicLong();

    /** Starts the member. One whose id is above 3 joins. */
    public BankMember(String[] arguments) throws IOException {
        long id = Long.parseLong(arguments[0]);
        Map<Long, String> members = new TreeMap<>();
        for (String member : arguments[3].split(",", -1)) {
            String[] idAndAddress = member.split("=", 2);
            members.put(Long.valueOf(idAndAddress[0]), idAndAddress[1]);
        }
        RaftHost host = RaftHost.open(
                Path.of(arguments[1]),
                CLUSTER,
                id,
                new TcpTransport(CLUSTER, id, requireNonNull(members.get(id)), TcpOptions.defaults()),
                HostOptions.builder()
                        .snapshotLogBytes(Long.parseLong(arguments[5]))
                        .build());
        Store store = Store.valueOf(arguments[4]);
        DiskStateMachine.Opener<DiskStateMachine> opener = directory -> {
            long begin = System.nanoTime();
            DiskStateMachine opened = store == Store.MVSTORE ? new Bank(directory) : new RocksBank(directory);
            openingNanos.set(System.nanoTime() - begin);
            return opened;
        };
        if (store == Store.HEAP) {
            group = host.group(GROUP, HeapBank::new, members);
        } else {
            group = id > 3 ? host.joinOnDisk(GROUP, opener, members) : host.groupOnDisk(GROUP, opener, members);
        }
    }

    public static void main(String[] arguments) throws IOException {
        BankMember member = new BankMember(arguments);
        serve(arguments, member::answer);
    }

    public RaftGroup<?> group() {
        return group;
    }

    /** Answers the lines of clients, for good. */
    public static void serve(String[] arguments, UnaryOperator<String> answers) throws IOException {
        try (ServerSocket clients =
                new ServerSocket(Integer.parseInt(arguments[2]), 50, InetAddress.getLoopbackAddress())) {
            while (true) {
                Socket client = clients.accept();
                new Thread(() -> serve(client, answers)).start();
            }
        }
    }

    private static void serve(Socket client, UnaryOperator<String> answers) {
        try (client;
                BufferedReader in =
                        new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8));
                PrintStream out = new PrintStream(client.getOutputStream(), true, StandardCharsets.UTF_8)) {
            try {
                out.println(answers.apply(in.readLine()));
            } catch (RuntimeException e) {
                out.println(BankProcesses.FAILED + e);
            }
        } catch (IOException e) {
            // The client is gone.
        }
    }

    public String answer(String line) {
        String[] words = line.split(" ", 4);
        return switch (words[0]) {
            case "session" -> group.openSession().join().toString();
            case "do" ->
                new String(
                        group.propose(
                                        Long.parseLong(words[1]),
                                        Long.parseLong(words[2]),
                                        words[3].getBytes(StandardCharsets.UTF_8))
                                .join(),
                        StandardCharsets.UTF_8);
            case "balance" ->
                group.read(bank -> balanceOf(bank, words[1])).join().toString();
            case "add" -> group.add(Long.parseLong(words[1]), words[2]).join().toString();
            case "remove" -> group.remove(Long.parseLong(words[1])).join().toString();
            case "leader" -> Long.toString(group.status().leader());
            case "snapshots" -> Long.toString(group.installedSnapshots());
            case "opening" -> Long.toString(TimeUnit.NANOSECONDS.toMillis(openingNanos.get()));
            default -> throw new IllegalArgumentException(line);
        };
    }

    private static long balanceOf(StateMachine bank, String account) {
        return bank instanceof Bank mvstore
                ? mvstore.balance(account)
                : bank instanceof RocksBank rocks ? rocks.balance(account) : ((HeapBank) bank).balance(account);
    }
}
