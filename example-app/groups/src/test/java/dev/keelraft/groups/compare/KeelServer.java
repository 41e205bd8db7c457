package dev.keelraft.groups.compare;

import dev.keelraft.groups.host.LeaderBalancer;
import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import javax.net.ssl.SSLContext;

/** One process of the library, with its default settings. Its state machines are counters. */
final class KeelServer {
    final Calls calls;
    private final int id;
    private final int groups;
    private final MultiRaft raft;

    KeelServer(int id, int groups, List<String> ports) throws IOException {
        this.id = id;
        this.groups = groups;
        Map<Integer, String> founders = new HashMap<>();
        ports.forEach(port -> founders.put(founders.size() + 1, "127.0.0.1:" + port));
        MultiRaft.Builder builder = MultiRaft.builder(id, Path.of("data/member-" + id), founders);
        try {
            if (System.getProperty("javax.net.ssl.keyStore") != null) {
                builder.tls(SSLContext.getDefault());
            }
        } catch (NoSuchAlgorithmException e) {
            throw new IOException(e);
        }
        raft = builder.open(group -> new Counter());
        var unused = raft.closed()
                .whenComplete((closed, cause) -> Optional.ofNullable(cause).ifPresent(KeelMember::halt));
        while (raft.status().join().problem().isPresent()) {
            Stopwatch.sleep(Duration.ofMillis(20));
        }
        calls = new Calls(raft);
    }

    /** Creates the groups from {@code first} to before {@code end}. */
    void create(int first, int end) {
        for (CompletableFuture<Outcome> outcome :
                LongStream.range(first, end).mapToObj(raft::create).toList()) {
            if (outcome.join().kind() != Outcome.Kind.OK) {
                throw new IllegalStateException("cannot create a group: " + outcome.join());
            }
        }
    }

    /** Returns for each group whether this member leads it. */
    boolean[] led() {
        boolean[] led = new boolean[groups];
        leading().forEach(group -> led[group.intValue()] = true);
        return led;
    }

    /** Returns the answer to the order {@code leads}. */
    String leads() {
        List<Long> leading = leading();
        return leading.size() + " "
                + leading.stream()
                        .filter(group -> LeaderBalancer.preferredPosition(group, 3) != id - 1)
                        .count();
    }

    private List<Long> leading() {
        return raft.status().join().groups(Status.Condition.LEADING);
    }

    void close() {
        raft.close();
    }
}
