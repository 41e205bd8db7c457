package dev.keelraft.groups.compare;

import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.Status;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.net.ssl.SSLContext;

/** One process of keel-multiraft, with its default settings. Its state machines are counters. */
final class KeelServer implements Server {
    private static final byte[] QUESTION = {};

    private final int id;
    private final int groups;
    private final boolean forwards;
    private final boolean watches;
    private final MultiRaft raft;

    /** The groups that this process leads, as its listener knows them. */
    private final Set<Long> watched = ConcurrentHashMap.newKeySet();

    KeelServer(Start start) throws IOException {
        id = start.id();
        groups = start.groups();
        forwards = Boolean.parseBoolean(start.settings().get("forward"));
        watches = Boolean.parseBoolean(start.settings().get("watch"));
        Map<Integer, String> founders = new HashMap<>();
        start.ports().forEach(port -> founders.put(founders.size() + 1, HOST + ":" + port));
        MultiRaft.Builder builder = MultiRaft.builder(id, start.directory(), founders);
        if (start.isOnLine()) {
            builder.listen(HOST + ":" + start.boundPort());
        }
        try {
            if (System.getProperty("javax.net.ssl.keyStore") != null) {
                builder.tls(SSLContext.getDefault());
            }
        } catch (NoSuchAlgorithmException e) {
            throw new IOException(e);
        }
        raft = builder.open(group -> new Counter());
        var _ = raft.closed()
                .whenComplete((closed, cause) -> Optional.ofNullable(cause).ifPresent(Member::halt));
        if (watches) {
            raft.watchLeaders((group, leader) -> {
                if (leader.isPresent() && leader.get().process() == id) {
                    watched.add(group);
                } else {
                    watched.remove(group);
                }
            });
        }
        while (raft.status().join().problem().isPresent()) {
            Stopwatch.sleep(Duration.ofMillis(20));
        }
    }

    @Override
    public void create(int first, int end) {
        for (CompletableFuture<Outcome> outcome :
                LongStream.range(first, end).mapToObj(raft::create).toList()) {
            if (outcome.join().kind() != Outcome.Kind.OK) {
                throw new IllegalStateException("cannot create a group: " + outcome.join());
            }
        }
    }

    @Override
    public boolean[] led() {
        boolean[] led = new boolean[groups];
        Collection<Long> leading = watches ? watched : raft.status().join().groups(Status.Condition.LEADING);
        leading.forEach(group -> led[group.intValue()] = true);
        return led;
    }

    @Override
    public boolean forwards() {
        return forwards;
    }

    @Override
    public long misplaced(boolean[] led) {
        return IntStream.range(0, groups)
                .filter(group -> led[group] && DefaultLeaders.of(group) != id)
                .count();
    }

    @Override
    public void write(Call call, byte[] command) {
        answer(call, forwards ? raft.forwardWrite(call.group, command) : raft.write(call.group, command));
    }

    @Override
    public void read(Call call) {
        answer(call, call.isAnywhere ? raft.forwardRead(call.group, QUESTION) : raft.read(call.group, QUESTION));
    }

    private static void answer(Call call, CompletableFuture<Outcome> request) {
        var _ = request.thenAccept(outcome -> {
            if (outcome.kind() == Outcome.Kind.OK) {
                call.succeed(Counter.countIn(outcome.result()));
            } else if (outcome.kind() == Outcome.Kind.UNKNOWN) {
                call.fail(outcome);
            } else {
                call.refuse(outcome);
            }
        });
    }

    @Override
    public void close() {
        raft.close();
    }
}
