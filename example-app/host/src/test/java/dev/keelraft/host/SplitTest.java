package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.LocalNetwork;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Splits groups of three whole hosts. {@link SimulationTest} splits groups under all faults. */
@LongRun
class SplitTest {
    private static final long OLD = 9;
    private static final long NEW = 10;
    private static final Map<Long, String> THREE = Map.of(1L, "a", 2L, "b", 3L, "c");

    @TempDir
    Path directory;

    private int electionTicks = 50;

    @AutoClose
    private final LocalNetwork network = new LocalNetwork();

    /** The groups that run, by member and id. */
    private final Map<Long, Map<Long, RaftGroup<Store>>> groups = new ConcurrentHashMap<>();

    @BeforeEach
    void start() throws IOException {
        for (long member : THREE.keySet()) {
            open(member, 1 << 20);
        }
    }

    private void open(long member, long snapshotLogBytes) throws IOException {
        AtomicReference<RaftHost> opened = new AtomicReference<>();
        HostOptions options = HostOptions.builder()
                .tick(Duration.ofMillis(10))
                .electionTicks(electionTicks)
                .snapshotLogBytes(snapshotLogBytes)
                .requestTimeout(Await.PATIENCE)
                .onNewGroup(group -> join(member, Objects.requireNonNull(opened.get()), group))
                .build();
        Path data = Files.createDirectories(directory.resolve(electionTicks + "/m" + member));
        RaftHost host = network.open(data, member, options);
        opened.set(host);
        groups.put(member, new ConcurrentHashMap<>());
        for (long group : host.groups()) {
            join(member, host, group);
        }
        if (host.groups().isEmpty()) {
            groups.get(member).put(OLD, host.group(OLD, Store::new, THREE));
        }
    }

    private void join(long member, RaftHost host, long group) {
        try {
            Objects.requireNonNull(groups.get(member)).put(group, host.join(group, Store::new, THREE));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void crash(long member) {
        RaftHost host = network.host(member);
        host.stop();
        host.close();
    }

    private RaftGroup<Store> on(long member, long group) {
        Map<Long, RaftGroup<Store>> running = Objects.requireNonNull(groups.get(member));
        Await.that("group " + group + " runs on member " + member, () -> running.containsKey(group));
        return Objects.requireNonNull(running.get(group));
    }

    private static long put(RaftGroup<Store> group, String key) {
        return Store.writesIn(TcpMembers.done(() -> group.propose(Store.put(key, 100))));
    }

    private static boolean split(RaftGroup<Store> group) {
        return TcpMembers.done(() -> group.split(NEW, "l".getBytes(UTF_8)));
    }

    private static String keysOf(RaftGroup<Store> group) {
        return TcpMembers.done(
                () -> group.read(store -> String.join(" ", store.writes().keySet())));
    }

    private long leader(long group) {
        Await.that(
                "group " + group + " has a leader", () -> on(1, group).status().leader() != 0);
        return on(1, group).status().leader();
    }

    @Test
    void both_groups_go_on_with_their_parts_also_after_a_restart() throws IOException {
        for (String key : new String[] {"apple", "kiwi", "lemon", "plum"}) {
            put(on(1, OLD), key);
        }
        split(on(2, OLD));
        for (long member : THREE.keySet()) {
            assertThat(keysOf(on(member, OLD))).isEqualTo("apple kiwi");
            assertThat(keysOf(on(member, NEW))).isEqualTo("lemon plum");
        }
        assertThat(put(on(3, NEW), "lemon")).as("the second write").isEqualTo(2);

        for (long member : THREE.keySet()) {
            crash(member);
        }
        start();
        assertThat(put(on(1, NEW), "lemon")).isEqualTo(3);
        assertThat(keysOf(on(2, OLD))).isEqualTo("apple kiwi");
        assertThat(keysOf(on(3, NEW))).isEqualTo("lemon plum");
    }

    @Test
    void a_split_takes_the_part_as_it_was_at_the_call_and_never_goes_to_an_id_that_is_used() {
        for (String key : new String[] {"apple", "kiwi", "lemon"}) {
            put(on(1, OLD), key);
        }
        TcpMembers.done(() -> {
            byte[] part = {'l'};
            CompletableFuture<Boolean> split = on(1, OLD).split(NEW, part);
            part[0] = 'a';
            return split;
        });

        for (long member : THREE.keySet()) {
            assertThat(keysOf(on(member, NEW))).isEqualTo("lemon");
            assertThatThrownBy(on(member, OLD).split(NEW, new byte[] {'k'})::join)
                    .hasMessageContaining("needs an id of its own");
        }
        assertThat(keysOf(on(1, OLD))).isEqualTo("apple kiwi");
    }

    /* An election time-out has more time than the test waits. */
    @Test
    void who_leads_the_old_group_leads_the_new_one_at_once() throws IOException {
        for (long member : THREE.keySet()) {
            crash(member);
        }
        electionTicks = 6000;
        start();
        put(on(1, OLD), "plum");
        split(on(1, OLD));
        assertThat(leader(NEW)).isEqualTo(leader(OLD));
    }

    @Test
    void a_command_that_is_repeated_at_the_new_group_is_not_executed_again() {
        long session = TcpMembers.done(() -> on(1, OLD).openSession());
        byte[] first = TcpMembers.done(() -> on(1, OLD).propose(session, 1, Store.put("plum", 1)));
        split(on(1, OLD));
        assertThat(TcpMembers.done(() -> on(2, NEW).propose(session, 1, Store.put("plum", 1))))
                .isEqualTo(first);
        byte[] second = TcpMembers.done(() -> on(3, NEW).propose(session, 2, Store.put("plum", 1)));
        assertThat(Store.writesIn(second)).isEqualTo(2);
    }

    @Test
    void a_member_that_was_away_creates_the_new_group_from_its_own_log() throws IOException {
        put(on(1, OLD), "plum");
        long away = leader(OLD) % 3 + 1;
        long present = away % 3 + 1;
        put(on(away, OLD), "apple");
        crash(away);
        split(on(present, OLD));
        assertThat(put(on(present, NEW), "plum")).isEqualTo(2);
        open(away, 1 << 20);
        assertThat(keysOf(on(away, NEW))).isEqualTo("plum");
        assertThat(put(on(away, NEW), "plum")).isEqualTo(3);
        assertThat(on(away, NEW).installedSnapshots()).isZero();
    }

    @Test
    void a_member_that_has_missed_the_split_gets_the_new_group_from_the_others() throws IOException {
        put(on(1, OLD), "plum");
        long away = leader(OLD) % 3 + 1;
        put(on(away, OLD), "apple");
        crash(away);
        for (long member : THREE.keySet()) {
            if (member != away) {
                crash(member);
                open(member, 2000);
            }
        }
        long present = away % 3 + 1;
        split(on(present, OLD));
        for (int i = 0; i < 100; i++) {
            put(on(present, OLD), "apple"); // more than the log keeps
        }
        open(away, 1 << 20);
        assertThat(put(on(away, NEW), "plum")).isEqualTo(2);
        assertThat(on(away, OLD).installedSnapshots()).isPositive();
    }

    @Test
    void a_later_member_that_replays_the_split_does_not_get_the_new_group() throws IOException {
        VirtualHosts hosts = new VirtualHosts();
        RaftGroup<Store> first = hosts.start(1).group(OLD, Store::new, VirtualHosts.upTo(1));
        hosts.answer(first.propose(Store.put("plum", 100)));
        assertThat(hosts.answer(first.split(NEW, "l".getBytes(UTF_8)))).isTrue();
        RaftGroup<Store> later = hosts.start(2).join(OLD, Store::new, VirtualHosts.upTo(2));

        hosts.answer(first.add(2, VirtualHosts.address(2)));
        hosts.network.run(5_000);

        assertThat(later.installedSnapshots()).isZero();
        assertThat(hosts.host(2).groups()).containsExactly(OLD);
    }

    @Test
    void a_split_that_the_state_machine_refuses_begins_no_group() {
        put(on(1, OLD), "apple");
        assertThat(split(on(1, OLD))).isFalse();
        assertThat(put(on(1, OLD), "apple")).isEqualTo(2);
        assertThat(network.host(1).groups()).containsExactly(OLD);
    }

    @Test
    void ids_that_are_taken_are_refused() {
        assertThatThrownBy(() -> on(1, OLD).split(OLD, new byte[0])).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> on(1, OLD).split(0, new byte[0])).isInstanceOf(IllegalArgumentException.class);
    }
}
