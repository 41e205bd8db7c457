package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.MessageType;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HealthTest {
    private final Group group = new Group();

    HealthTest() {
        group.compaction = Group.keeping(true);
    }

    @Test
    void a_healthy_group_tells_its_leader_its_indexes_and_its_lags() {
        group.start(1L, 2L, 3L).write(4, 5);
        group.isolate(3);
        group.write(3, 5);
        group.tick(2);

        assertThat(health(1))
                .isEqualTo(new Health(
                        1,
                        2,
                        11,
                        11,
                        11,
                        8,
                        0,
                        Map.of(2L, 0L, 3L, 3L),
                        ConfState.of(group.founders),
                        Optional.empty()));
        assertThat(health(2).followerLags()).isEmpty();
        assertThat(health(2).problem()).isEmpty();
    }

    @Test
    void a_member_that_cannot_serve_says_why() {
        group.founders = List.of(1L, 2L, 3L);
        group.add(1);
        assertProblem(1, "is starting");
        group.add(4);
        group.tick(10);
        assertProblem(1, "waits for the founders [2, 3]");
        assertProblem(4, "waits until the group adds it");

        group.settings = config -> config.checkQuorum(false);
        group.start(1L, 2L, 3L).isolate(1);
        group.tick(10);
        assertProblem(1, "hears no majority");

        group.isolate(2);
        group.tick(10);
        assertProblem(2, "hears no leader");

        group.stop(2);
        assertProblem(2, "has stopped");
    }

    @Test
    void a_follower_that_hears_its_leader_but_gets_no_entries_lags_and_then_is_not_ready() {
        group.compaction = new Compaction() {};
        group.start(1L, 2L, 3L);
        group.isLost = (to, packet) -> to == 3 && Group.has(packet, MessageType.APPEND);
        group.write(5, 5);
        group.tick(1);
        assertThat(health(3).lag()).isEqualTo(5);
        assertThat(health(3).problem()).isEmpty();

        group.tick(20);
        assertProblem(3, "has not caught up");

        group.heal();
        group.tick(3);
        assertThat(health(3).problem()).isEmpty();
    }

    @Test
    void a_restore_is_a_problem() {
        group.start(1L, 2L, 3L).isolate(3);
        group.write(30, 5);
        group.holdRestore(3, false);
        group.heal();
        group.tick(10);

        assertProblem(3, "restores a snapshot");
    }

    @Test
    void an_idle_member_notices_a_disk_that_hangs_and_still_reads_locally() {
        group.start(1L).member(1).hangDisk();

        group.tick(25);

        assertProblem(1, "waits for its disk");
        assertThat(group.settled(group.member(1).loop.query(new byte[1], 0)).kind())
                .isEqualTo(Kind.OK);
        group.member(1).resumeDisk();
        group.tick(1);
        assertThat(health(1).problem()).isEmpty();
    }

    @Test
    void the_call_needs_no_job_of_the_loop_and_names_a_loop_that_is_blocked() {
        group.start(1L);
        assertThat(health(1).problem()).isEmpty();
        assertThat(group.jobs).isEmpty();

        for (int tick = 0; tick <= 10; tick++) {
            group.member(1).loop.tick();
        }

        assertProblem(1, "the loop's thread is blocked");
        group.runJobs();
        assertThat(health(1).problem()).isEmpty();
    }

    @Test
    void each_election_snapshot_and_change_gets_one_line() {
        group.start(1L).write(2, 5);
        group.add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.tick(3);
        group.restart(1);
        group.tick(25);

        assertThat(group.events)
                .containsSubsequence(
                        "member 1 leads in term 2",
                        "member 1 has saved a snapshot of 4 bytes at index 4",
                        "member 2 follows member 1 in term 2",
                        "member 2 has restored a leader's snapshot of 4 bytes at index 4",
                        "member 1 leads in term 3")
                .filteredOn(line -> line.startsWith("member 1 applies a change of the members at index 5"))
                .hasSize(1);
        assertThat(group.warnings).isEmpty();
    }

    private Health health(long id) {
        return group.member(id).loop.health();
    }

    private void assertProblem(long id, String problem) {
        assertThat(health(id).problem().orElse("none")).contains(problem);
    }
}
