package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.map.Peer.State;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the procedures of {@code kernel/docs/host.md} and {@code rescue.md}, and the limits of a replica. */
class ReplicaTest {
    private final Cluster cluster = new Cluster(Runs.firstSeed(), Integer.MAX_VALUE);

    /** Lets a member continue without members that are permanently lost. It must not be running. */
    static void rescue(Path data, WalIdentity identity, List<Long> lost) {
        try (Wal wal = Wal.open(data, identity, WalOptions.defaults())) {
            Snapshot snapshot = wal.recovered().snapshot();
            Applied applied = new Applied(snapshot.index(), snapshot.confState());
            wal.forceConfiguration(RawNode.forceConfiguration(identity.memberId(), wal.storage(), applied, lost));
        }
    }

    @Test
    void three_hosts_agree_through_crashes_a_change_of_members_and_a_snapshot() {
        long leader = startAll();
        write("a", 20);
        long acknowledged = cluster.status(leader).lastIndex();
        assertThat(cluster.put(leader, "never stored", "")).isNotDone();
        cluster.crash(leader);
        write("b", 20);
        cluster.start(leader);
        assertThat(cluster.wal(leader).recovered().cleanClose()).isFalse();
        assertThat(cluster.wal(leader).storage().lastIndex()).isEqualTo(acknowledged);

        change(ChangeType.ADD_LEARNER, 3);
        cluster.runUntil(() -> cluster.leader() != 3);
        cluster.settle();
        cluster.crash(3);
        write("c", 20);
        for (long id = 1; id <= 2; id++) {
            cluster.on(id, Replica::saveSnapshot);
            cluster.wal(id).release(cluster.status(id).applied());
        }
        cluster.pass(3); // Lets the last appends for member 3 get lost.
        cluster.start(3);
        cluster.settle();
        assertThat(cluster.installedSnapshots).isEqualTo(1);
        cluster.crash(3);
        cluster.start(3);
        assertThat(cluster.startsFromSnapshot).isEqualTo(1);

        for (long id : Cluster.VOTERS) {
            assertHas(id, "a", "b", "c");
            assertThat(read(id, "never stored")).isEmpty();
            assertThat(cluster.status(id).confState()).isEqualTo(ConfState.of(List.of(1L, 2L), List.of(3L)));
        }
    }

    /** Follows the steps of the page, with real files for the remaining member. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void one_member_goes_on_when_two_of_three_are_lost_for_good(boolean withSnapshot, @TempDir Path data) {
        WalIdentity identity = new WalIdentity(1, 1);
        WalOptions options = WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES);
        try (Wal wal = Wal.create(data, identity, options)) {
            cluster.start(1, wal);
            startAll();
            write("a", 20);
            if (withSnapshot) {
                cluster.on(1, Replica::saveSnapshot);
            }
            Cluster.VOTERS.forEach(cluster::crash);
        }
        rescue(data, identity, List.of(2L, 3L));
        try (Wal wal = Wal.open(data, identity, options)) {
            cluster.start(1, wal);
            cluster.pass(40); // Lets it confirm the removals.
            write("b", 20);
            assertThat(cluster.status(1).confState()).isEqualTo(ConfState.of(List.of(1L)));
            assertThat(cluster.add(1, 4, cluster.address(4))).isNotCompletedExceptionally();
            cluster.settle();
            cluster.start(4);
            assertHas(4, "a", "b");
        }
    }

    /* A leader has found the member, but has sent nothing to store except its term. */
    @Test
    void a_member_that_joins_and_is_killed_before_its_first_entry_starts_again() {
        cluster.start(4);
        Message heartbeat = new Message(MessageType.HEARTBEAT, 1, 4, 3, new Body.Heartbeat(0, new byte[0]));
        Peer leader = new Peer(1, cluster.address(1), 1, State.VOTER);
        cluster.on(4, replica -> replica.receive(new Packet(leader, 4, Optional.of(heartbeat), new byte[0])));
        cluster.on(4, Replica::handleReadys);
        assertThat(cluster.wal(4).storage().lastIndex()).isZero();

        cluster.crash(4);
        cluster.start(4);
        assertThat(cluster.status(4).hardState().term()).isEqualTo(3);
    }

    @Test
    void a_leader_without_a_majority_keeps_a_bounded_number_of_requests_and_fails_its_reads() {
        long leader = startAll();
        cluster.isolated = leader;
        var writes = Stream.generate(() -> cluster.write(leader, Store.command(new byte[1], new byte[1])))
                .limit(Requests.MAX_WAITING)
                .toList();
        var reads = Stream.generate(() -> cluster.get(leader, "k"))
                .limit(Requests.MAX_WAITING)
                .toList();
        assertThat(cluster.put(leader, "k", "v")).isCompletedExceptionally();
        assertThat(cluster.get(leader, "k")).isCompletedExceptionally();

        assertThat(writes.get(0).cancel(false)).isTrue();
        cluster.on(leader, Replica::tick);
        assertThat(cluster.put(leader, "k", "v")).isNotDone();
        cluster.runUntil(() -> reads.stream().allMatch(CompletableFuture::isCompletedExceptionally));
    }

    @Test
    void a_full_map_refuses_new_keys_and_still_changes_old_ones() {
        long leader = startAll();
        String large = "v".repeat(Api.MAX_VALUE_BYTES);
        var writes = IntStream.range(0, Store.MAX_BYTES / large.length())
                .mapToObj(i -> {
                    cluster.settle();
                    return cluster.put(leader, "k" + i, large);
                })
                .toList();
        cluster.settle();
        int last = writes.size() - 1;
        assertThatThrownBy(() -> writes.get(last).getNow(0L)).hasMessageContaining("the map is full");
        assertThat(read(leader, "k" + last)).isEmpty();
        write("k", 1);
        assertThat(cluster.put(leader, "new", large)).isNotDone();
        assertThat(read(leader, "new")).contains(large);
    }

    @Test
    void a_query_that_throws_costs_only_its_own_request() {
        Store store = new Store();
        cluster.machines = () -> (Machine) Proxy.newProxyInstance(
                Machine.class.getClassLoader(), new Class<?>[] {Machine.class}, (proxy, method, args) -> {
                    if (method.getName().equals("query")) {
                        throw new IllegalStateException("no such question");
                    }
                    return method.invoke(store, args);
                });
        long leader = startAll();
        var read = cluster.get(leader, "k");
        var write = cluster.put(leader, "k", "v");
        cluster.settle();
        assertThatThrownBy(read::join).hasMessageContaining("no such question");
        assertThat(write).isCompleted();
    }

    private long startAll() {
        Cluster.VOTERS.forEach(cluster::start);
        cluster.settle();
        return cluster.leader();
    }

    private void change(ChangeType type, long id) {
        cluster.settle();
        cluster.on(
                cluster.leader(), replica -> replica.node.proposeConfChange(ConfChange.v1(0, type, id, new byte[0])));
        cluster.settle();
    }

    private void write(String prefix, int count) {
        cluster.settle();
        var results = IntStream.range(0, count)
                .mapToObj(i -> cluster.put(cluster.leader(), prefix + i, "value " + i))
                .toList();
        cluster.settle();
        assertThat(results).allSatisfy(result -> assertThat(result).isCompleted());
    }

    private void assertHas(long id, String... prefixes) {
        for (String prefix : prefixes) {
            for (int i = 0; i < 20; i++) {
                assertThat(read(id, prefix + i)).contains("value " + i);
            }
        }
    }

    private Optional<String> read(long id, String key) {
        cluster.settle();
        CompletableFuture<Optional<String>> result = cluster.get(id, key);
        cluster.runUntil(result::isDone);
        return result.join();
    }
}
