package dev.keelraft.tool;

import static dev.keelraft.testsupport.Await.PATIENCE;
import static dev.keelraft.tool.AgingTest.burst;
import static dev.keelraft.tool.AgingTest.succeed;
import static org.assertj.core.api.Assertions.assertThat;

import bank.Bank;
import dev.keelraft.host.GroupClient;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.Move;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** For {@link AgingTest}: a lasting host whose groups split, and whose other members join, move and are replaced. */
final class ChangingGroups implements AutoCloseable {
    private static final long CLUSTER = 10;
    private static final long LEADER = 1;
    private static final byte[] COMMAND = new byte[16 << 10];

    private final Path directory;
    private final List<String> addresses = Ports.reserveAddresses(4);
    private final Map<Long, String> founders = Map.of(LEADER, addresses.get(0));
    private final Set<Long> newGroups = ConcurrentHashMap.newKeySet();
    private final RaftHost host;
    private final RaftGroup<Echo> group;
    private final GroupClient<Map<Long, MemberInfo>, byte[], byte[]> client;
    private final RaftGroup<Bank> onDisk;
    private long nextId = 100;

    ChangingGroups(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        host = open(LEADER, addresses.get(0));
        group = host.group(1, Echo::new, founders);
        client = host.group(2, new EchoApplication(), founders);
        onDisk = host.groupOnDisk(3, Bank::new, founders);
    }

    /* The founder must lead for take(), also after an election on a slow machine. */
    private RaftHost open(long member, String address) throws IOException {
        HostOptions options = HostOptions.builder()
                .priority(member == LEADER ? 1 : 0)
                .requestTimeout(PATIENCE)
                .snapshotLogBytes(256 << 10)
                .onNewGroup(newGroups::add)
                .build();
        TcpTransport transport = new TcpTransport(CLUSTER, member, address, TcpOptions.defaults());
        return RaftHost.open(directory.resolve("member" + member), CLUSTER, member, transport, options);
    }

    /** Makes each call, and ends with the members and groups of the beginning. */
    void change() throws IOException {
        split(nextId++);
        request();
        long first = nextId++;
        long second = nextId++;
        try (RaftHost old = open(first, addresses.get(1));
                RaftHost next = open(second, addresses.get(2))) {
            for (RaftHost guest : List.of(old, next)) {
                guest.join(1, Echo::new, founders);
                guest.join(2, new EchoApplication(), founders);
            }
            next.joinOnDisk(3, Bank::new, founders);
            add(first, addresses.get(1));
            move(first, addresses.get(1) + "," + addresses.get(3));
            replace(first, second, addresses.get(2));
            remove(second);
            old.stop();
        }
        StoreDirectories.delete(directory.resolve("member" + first));
        StoreDirectories.delete(directory.resolve("member" + second));
    }

    private void split(long id) throws IOException {
        assertThat(group.split(id, new byte[0]).join()).isTrue();
        Await.that("the new group", () -> newGroups.remove(id));
        RaftGroup<Echo> part = host.join(id, Echo::new, founders);
        succeed(() -> part.propose(COMMAND));
        host.delete(id).join();
    }

    private void request() {
        burst(() -> group.propose(COMMAND));
        burst(() -> client.propose(COMMAND, PATIENCE));
        burst(() -> client.read(Map::size, PATIENCE));
        burst(() -> client.readLocal(0, Map::size, PATIENCE));
        burst(() -> client.linearizableState(PATIENCE));
        burst(client::health);
        burst(client::kernelStatus);
        burst(() -> client.readLocal(Long.MAX_VALUE, Map::size, Duration.ZERO).handle((any, failure) -> true));
        succeed(() -> client.transferLeadership(LEADER, PATIENCE));
        for (int i = 0; i < 2000; i++) {
            var _ = List.of(client.ended(), client.status(), client.state(), client.installedSnapshots());
        }
    }

    /* One group after the other: a second snapshot would be refused, and would only cost time. */
    private void add(long member, String address) {
        succeed(() -> group.take(
                new Move(1, Move.Kind.ADD_LEARNER, member, group.status().members()), address));
        succeed(() -> group.promote(member));
        succeed(() -> client.addLearner(member, address, PATIENCE));

        succeed(() -> member % 2 == 0 ? client.promote(member, PATIENCE) : client.add(member, address, PATIENCE));
    }

    private void move(long member, String address) {
        succeed(() -> group.move(member, address));
        succeed(() -> client.move(member, address, PATIENCE));
    }

    private void replace(long old, long next, String address) {
        succeed(() -> group.replace(old, next, address));
        succeed(() -> client.replace(old, next, address, PATIENCE));
        succeed(() -> onDisk.add(next, address));
    }

    private void remove(long member) {
        succeed(() -> group.remove(member));
        succeed(() -> onDisk.remove(member));
        succeed(() -> member % 2 == 0
                ? client.remove(member, PATIENCE)
                : client.take(
                        new Move(2, Move.Kind.REMOVE, member, client.status().members()), "", PATIENCE));
    }

    @Override
    public void close() {
        host.close();
    }
}
