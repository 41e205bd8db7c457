package dev.keelraft.groups.compare;

import dev.keelraft.RawNode;
import dev.keelraft.groups.Api;
import dev.keelraft.groups.Application;
import dev.keelraft.groups.Backend;
import dev.keelraft.groups.Server;
import dev.keelraft.groups.host.Host;
import dev.keelraft.groups.host.LeaderBalancer;
import dev.keelraft.groups.host.Machine;
import dev.keelraft.groups.host.Outcome;
import dev.keelraft.groups.transport.Transport;
import dev.keelraft.map.Endpoint;
import dev.keelraft.map.Flags;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The example's own server, with its threads, settings and transport. Its state machines are counters. */
final class KeelServer {
    final Calls calls;
    private final int id;
    private final int groups;
    private final Server server;
    private final Host host;
    private volatile boolean isClosing;

    KeelServer(int id, int groups, List<String> ports) throws IOException {
        this.id = id;
        this.groups = groups;
        String founders = "1=" + ports.get(0) + ",2=" + ports.get(1) + ",3=" + ports.get(2);
        Flags flags = Flags.parse("--id=" + id, "--data=data/member-" + id, "--founders=" + founders);
        server = new Server(flags, () -> Transport.bind(flags.address()), new Counters());
        var unused = server.failure.thenAccept(thrown -> {
            if (!isClosing) {
                KeelMember.halt(thrown);
            }
        });
        host = server.host().join();
        calls = new Calls(host);
    }

    private static final class Counters implements Application {
        @Override
        public Machine newMachine(long group) {
            return new Counter();
        }

        @Override
        public Endpoint.Service newApi(Backend backend) {
            return new Api(backend);
        }
    }

    /** Creates the groups from {@code first} to before {@code end}. */
    void create(int first, int end) {
        List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
        for (long i = first; i < end; i++) {
            long group = i;
            CompletableFuture<Outcome> outcome = new CompletableFuture<>();
            outcomes.add(outcome);
            host.post(() -> host.create(group, List.of(), outcome::complete));
        }
        for (CompletableFuture<Outcome> outcome : outcomes) {
            if (outcome.join().kind() != Outcome.Kind.OK) {
                throw new IllegalStateException("cannot create a group: " + outcome.join());
            }
        }
    }

    /** Starts an election in each of these groups that prefers this member. */
    void campaign(int first, int end) {
        host.post(() -> {
            for (long group = first; group < end; group++) {
                if (LeaderBalancer.preferredPosition(group, 3) == id - 1) {
                    host.call(group, RawNode::campaign);
                }
            }
        });
    }

    /** Returns for each group whether this member leads it. */
    boolean[] led() {
        return onLoop(() -> {
            boolean[] led = new boolean[groups];
            for (int group = 0; group < groups; group++) {
                led[group] = host.leads(group);
            }
            return led;
        });
    }

    /** Returns the answer to the order {@code leads}. */
    String leads() {
        String status = onLoop(host::status);
        return status.replaceFirst(".*\\bleads=(\\d+).*", "$1") + " "
                + status.replaceFirst(".*\\bmisplaced=(\\d+).*", "$1");
    }

    private <T> T onLoop(Supplier<T> job) {
        return CompletableFuture.supplyAsync(job, host::post).join();
    }

    void close() {
        isClosing = true;
        server.close();
    }
}
