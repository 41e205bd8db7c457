package dev.keelraft.map;

import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;

/** Runs three members, stops the leader, restarts it from its log, and checks the values on each member. */
public final class Main {
    private static final long CLUSTER_ID = 0x6d6170;
    private static final int KEYS = 300;
    private static final int MAX_ATTEMPTS = 1000;

    private final Map<Long, SocketAddress> group = new TreeMap<>();
    private final Map<Long, Member> members = new TreeMap<>();
    private final Path directory;
    private long leader = 1;

    private Main(Path directory) {
        this.directory = directory;
    }

    /** Runs the example in a new temporary directory. */
    public static void main(String[] args) throws IOException, InterruptedException {
        Main main = new Main(Files.createTempDirectory("keel-map"));
        try {
            main.run();
        } catch (IOException | RuntimeException e) {
            e.printStackTrace();
            System.exit(1); // Ends the threads of the members.
        }
    }

    private void run() throws IOException, InterruptedException {
        Map<Long, ServerSocketChannel> ports = new TreeMap<>();
        for (long id = 1; id <= 3; id++) {
            ServerSocketChannel port =
                    ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            ports.put(id, port);
            group.put(id, port.getLocalAddress());
        }
        ports.forEach(this::start);
        System.out.println("Started three members, with their logs in " + directory);
        write(1, KEYS / 2);

        long stopped = leader;
        member(stopped).close();
        System.out.println("Stopped member " + stopped);
        write(KEYS / 2 + 1, KEYS);

        start(stopped, ServerSocketChannel.open().bind(group.get(stopped)));
        System.out.println("Restarted member " + stopped + " from its log");
        for (long id : members.keySet()) {
            check(id);
        }
        members.values().forEach(Member::close);
    }

    private void start(long id, ServerSocketChannel port) {
        members.put(id, new Member(new WalIdentity(CLUSTER_ID, id), directory.resolve("member-" + id), port, group));
    }

    private void write(int first, int last) throws InterruptedException {
        for (int i = first; i <= last; i++) {
            String key = "key-" + i;
            // Repeating a write is safe here, because no other write has this key.
            retry(attempt -> {
                leader = attempt == 1 ? leader : leader % members.size() + 1;
                return member(leader).put(key, "value of " + key);
            });
        }
        System.out.println("Wrote keys " + first + " to " + last + "; member " + leader + " leads");
    }

    private void check(long id) throws InterruptedException {
        for (int i = 1; i <= KEYS; i++) {
            String key = "key-" + i;
            Optional<String> value = retry(attempt -> member(id).get(key));
            if (!value.equals(Optional.of("value of " + key))) {
                throw new IllegalStateException("member " + id + " has " + value + " for " + key);
            }
        }
        System.out.println("Member " + id + " has all " + KEYS + " values");
    }

    private Member member(long id) {
        return Objects.requireNonNull(members.get(id));
    }

    private static <T> T retry(IntFunction<CompletableFuture<T>> request) throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return request.apply(attempt).join();
            } catch (CompletionException e) {
                if (attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                Thread.sleep(50);
            }
        }
    }
}
