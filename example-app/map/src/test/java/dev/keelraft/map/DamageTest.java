package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.Rot;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.wal.WalInspection;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests old entries that a replica finds damaged only after its start. */
class DamageTest {
    private final Cluster cluster = new Cluster(Runs.firstSeed(), Integer.MAX_VALUE);

    @Test
    void a_snapshot_replaces_damage_that_nobody_reads() {
        long leader = startAndWrite(0);
        damage(leader);

        cluster.pass(30);

        assertThat(WalInspection.of(raftOf(leader).getParent()).read().verdict().unreadable())
                .isEmpty();
        cluster.crash(leader);
        cluster.start(leader);
        assertHasAll(leader);
    }

    @Test
    void a_leader_that_cannot_read_what_a_follower_needs_sends_a_snapshot() {
        long leader = startAndWrite(1);
        damage(leader);

        cluster.start(leader % 3 + 1);

        assertHasAll(leader % 3 + 1);
        assertThat(cluster.installedSnapshots).isPositive();
    }

    @Test
    void a_member_that_must_apply_a_damaged_entry_ends_and_names_the_way_out() {
        long member = startAndWrite(0) % 3 + 1;
        Path file = damage(member);
        cluster.crash(member);

        cluster.start(member);

        assertThatThrownBy(() -> cluster.pass(30))
                .rootCause()
                .hasMessageContainingAll(file.toString(), "remove this member");
    }

    private long startAndWrite(int awayMembers) {
        Cluster.VOTERS.forEach(cluster::start);
        cluster.settle();
        long leader = cluster.leader();
        if (awayMembers > 0) {
            cluster.crash(leader % 3 + 1);
        }
        for (int i = 0; i < 40; i++) {
            var result = cluster.put(leader, "<key " + i + ">", "v".repeat(3000));
            cluster.runUntil(result::isDone);
        }
        cluster.settle();
        return leader;
    }

    private void assertHasAll(long id) {
        cluster.pass(40);
        var value = cluster.get(id, "<key 10>");
        cluster.runUntil(value::isDone);
        assertThat(value).isCompletedWithValue(Optional.of("v".repeat(3000)));
    }

    private Path damage(long id) {
        cluster.wal(id).storage().trim();
        return Rot.inText(raftOf(id), "<key 10>");
    }

    private Path raftOf(long id) {
        return cluster.wal(id).snapshotDirectory().getParent();
    }
}
