package dev.keelraft.host.internal.group;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static dev.keelraft.host.fixtures.VirtualHosts.address;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.Health;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.MessageType;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A member that has its log and has lost its store, in virtual time. */
@ExtendWith(QuietHosts.class)
class MissingStateTest {
    private static final int COMMANDS = 100;

    private final VirtualHosts hosts = new VirtualHosts(1, options -> options.snapshotLogBytes(1_000));
    private final Map<Long, RaftGroup<ScriptedStore>> groups = new TreeMap<>();
    private final ScriptedStore.Script script = new ScriptedStore.Script();
    private final long leader;

    /** The follower that loses its store, and the other one. */
    private final long loser;

    private final long other;

    MissingStateTest() throws IOException {
        for (long member = 1; member <= 3; member++) {
            start(member);
        }
        leader = hosts.leaderOf(groups);
        loser = leader % 3 + 1;
        other = loser % 3 + 1;
        for (int i = 0; i < COMMANDS; i++) {
            write();
        }
        hosts.network.run(ELECTION_MILLIS);
    }

    private void start(long member) throws IOException {
        groups.put(member, hosts.start(member).groupOnDisk(GROUP, script::open, upTo(3)));
    }

    private RaftGroup<ScriptedStore> on(long member) {
        return requireNonNull(groups.get(member));
    }

    private void write() {
        hosts.answer(on(leader).propose(new byte[] {1}));
    }

    private void loseStore() throws IOException {
        hosts.close(loser);
        StoreDirectories.delete(hosts.directory(loser).resolve("stores").resolve(Long.toString(GROUP)));
        start(loser);
    }

    @Test
    void with_the_longest_log_it_wins_sends_its_entries_and_lets_a_member_with_the_state_lead() throws IOException {
        hosts.network.isolate(other);
        write();
        hosts.kill(leader);
        hosts.network.heal();

        loseStore();
        hosts.network.run(8 * ELECTION_MILLIS);

        assertThat(on(loser).status().leader()).isEqualTo(other);
        assertThat(hosts.answer(on(loser).read(ScriptedStore::count))).isEqualTo(COMMANDS + 1);
    }

    @Test
    void as_the_leader_it_falls_silent_if_its_only_successor_needs_a_snapshot() throws IOException {
        hosts.network.isolate(other);
        for (int i = 0; i < COMMANDS; i++) {
            write();
        }
        hosts.network.run(ELECTION_MILLIS);
        hosts.network.heal();
        hosts.network.isolate(leader);
        loseStore();
        hosts.until(() -> on(loser).status().leader() == loser);

        hosts.network.heal();
        hosts.network.setOpen(leader, loser, false);
        hosts.network.setOpen(loser, leader, false);
        hosts.network.run(8 * ELECTION_MILLIS);

        assertThat(hosts.answer(on(other).read(ScriptedStore::count))).isEqualTo(2 * COMMANDS);
    }

    @Test
    void a_member_that_was_alone_at_its_checkpoint_gets_the_state_from_a_later_one() throws IOException {
        RaftGroup<ScriptedStore> founder =
                hosts.host(loser).groupOnDisk(2, script::open, Map.of(loser, address(loser)));
        while (VirtualHosts.withLog(
                        hosts.disk(loser).copy(), wal -> wal.storage(2).firstIndex())
                == 1) {
            hosts.answer(founder.propose(new byte[] {1}));
        }
        hosts.host(other).joinOnDisk(2, script::open, Map.of(loser, address(loser), other, address(other)));
        hosts.answer(founder.add(other, address(other)));
        long count = hosts.answer(founder.read(ScriptedStore::count));
        hosts.close(loser);
        StoreDirectories.delete(hosts.directory(loser).resolve("stores").resolve("2"));

        RaftGroup<ScriptedStore> again = hosts.start(loser).groupOnDisk(2, script::open, Map.of(loser, address(loser)));
        hosts.network.run(10 * ELECTION_MILLIS);

        assertThat(hosts.answer(again.read(ScriptedStore::count))).isEqualTo(count);
    }

    @Test
    void a_voter_that_is_leaving_gets_a_snapshot_if_the_joint_configuration_needs_it() throws IOException {
        hosts.network.isolate(loser);
        for (int i = 0; i < COMMANDS; i++) {
            write();
        }
        groups.put(4L, hosts.start(4).joinOnDisk(GROUP, script::open, upTo(4)));
        hosts.network.drop(message -> message.body() instanceof Body.Append append
                && append.entries().stream()
                        .anyMatch(entry -> ConfChange.decode(entry)
                                .filter(ConfChange::isLeave)
                                .isPresent()));
        var _ = on(leader).replace(loser, 4, address(4));
        hosts.until(() -> on(leader).status().members().stream().noneMatch(member -> member.id() == loser));

        hosts.kill(other);
        hosts.network.heal();
        hosts.network.run(8 * ELECTION_MILLIS);

        assertThat(hosts.answer(on(4).read(ScriptedStore::count))).isEqualTo(2 * COMMANDS);
        assertThat(hosts.answer(on(4).propose(new byte[] {1}))).isNotNull();
    }

    @Test
    void it_notices_its_removal() throws IOException {
        script.before.put("write", () -> {
            throw new IOException("no snapshot");
        });
        loseStore();

        hosts.answer(on(leader).remove(loser));

        assertThat(hosts.answer(on(loser).ended())).containsInstanceOf(MemberRemovedException.class);
    }

    @Test
    void it_leaves_the_election_to_a_member_with_the_state() throws IOException {
        hosts.kill(leader);
        hosts.pause(other, 2 * ELECTION_MILLIS);
        hosts.sent.clear();

        loseStore();
        hosts.network.run(5 * ELECTION_MILLIS / 2);

        assertThat(hosts.sent).noneMatch(message -> message.from() == loser && message.type() == MessageType.PRE_VOTE);
    }

    @Test
    void the_leader_neither_transfers_to_it_nor_depends_on_it_nor_calls_it_current() throws IOException {
        script.before.put("write", () -> {
            throw new IOException("no snapshot");
        });
        loseStore();
        // The other member cannot write a snapshot either, and returns the leadership. The leader then pauses its
        // attempts.
        hosts.network.run(3 * ELECTION_MILLIS);

        assertThat(hosts.thrown(on(leader).transferLeadership(loser))).hasMessageContaining("has lost its store");
        assertThat(hosts.thrown(on(leader).withTimeout(Duration.ofSeconds(5)).remove(other)))
                .hasMessageContaining("member " + loser + " has lost its store");
        assertThat(hosts.answer(on(leader).health()).followers())
                .filteredOn(follower -> follower.lag() > COMMANDS)
                .extracting(Health.Follower::id)
                .containsExactly(loser);
    }
}
