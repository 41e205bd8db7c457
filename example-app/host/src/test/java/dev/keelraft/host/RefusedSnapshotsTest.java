package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.LogDisks;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualMembers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member that drops a snapshot tells the leader, which would otherwise wait half a minute for it. */
@ExtendWith(QuietHosts.class)
class RefusedSnapshotsTest {
    private Executor preparer = Runnable::run;
    private final VirtualMembers members = new VirtualMembers(
            options -> options.snapshotLogBytes(300), LogDisks.withPreparer(job -> preparer.execute(job)));

    /* Until the next segment is prepared, the file fits on a disk that counts as full. */
    @ParameterizedTest(name = "after {0} ms")
    @ValueSource(ints = {0, 250, 500, 750})
    void a_member_catches_up_soon_after_its_disk_has_space_again(int millis) {
        long leader = members.leader();
        long follower = members.follower();
        members.disk(follower).fill(true);
        while (!members.group(follower).status().isDiskFull()) {
            members.write(leader, "x".repeat(100));
        }
        members.network.isolate(follower);
        members.network.run(3 * ELECTION_MILLIS + millis);
        IntStream.range(0, 30).forEach(any -> members.write(leader, "x".repeat(100)));
        long last = members.write(leader, "last");

        List<Runnable> lateJobs = new ArrayList<>();
        preparer = lateJobs::add;
        members.disk(follower).fill(false);
        members.network.heal();
        members.network.run(2 * ELECTION_MILLIS);
        assertThat(members.group(follower).status().isDiskFull()).isTrue();
        preparer = Runnable::run;
        lateJobs.forEach(Runnable::run);
        members.network.run(4 * ELECTION_MILLIS);

        assertThat(members.group(follower).installedSnapshots()).isOne();
        assertThat(members.group(follower).status().appliedIndex()).isGreaterThanOrEqualTo(last);
    }

    @Test
    void a_snapshot_names_the_directory_of_its_sender_so_that_another_cluster_can_refuse_it() {
        List<Long> incarnations = new ArrayList<>();
        members.network.watchSnapshots((message, group) -> incarnations.add(message.incarnation()));
        long leader = members.leader();
        members.network.isolate(members.follower());
        IntStream.range(0, 30).forEach(any -> members.write(leader, "x".repeat(100)));

        members.network.heal();
        members.network.run(4 * ELECTION_MILLIS);

        assertThat(incarnations).isNotEmpty().doesNotContain(0L);
    }
}
