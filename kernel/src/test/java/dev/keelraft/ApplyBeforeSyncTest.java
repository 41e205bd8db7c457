package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Fault;
import dev.keelraft.testkit.PipelinedHost;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a leader whose own disk pauses, while its followers answer. */
class ApplyBeforeSyncTest {
    private static final int LIMIT_BYTES = 1000;

    private final MemoryStorage disk = new MemoryStorage();
    private final Queue<Ready> writing = new ArrayDeque<>();
    private RawNode node = RawNode.join(settings(false).build(), disk);
    private long applied;

    private static RaftConfig.Builder settings(boolean on) {
        return TestNode.plain(1).asyncStorageWrites(true).applyBeforeSync(on).maxCommittedBytes(LIMIT_BYTES);
    }

    /** Starts a leader that has applied its three founders and its first entry. */
    private void lead(boolean on) {
        node = RawNode.bootstrap(settings(on).build(), disk, List.of(1L, 2L, 3L));
        sync();
        node.campaign();
        sync();
        node.step(new Message(MessageType.VOTE_RESPONSE, 2, 1, 2, Body.VoteResponse.GRANTED));
        sync();
        acknowledge(4, 2, 3);
        sync();
        assertThat(applied).isEqualTo(4);
    }

    private void work() {
        while (node.hasReady()) {
            Ready ready = node.ready();
            writing.add(ready);
            for (Entry entry : ready.committedEntries()) {
                applied = entry.index();
                if (entry.type().isConfChange()) {
                    node.applyConfChange(entry);
                }
            }
            node.applied(ready);
        }
    }

    private void sync() {
        for (work(); !writing.isEmpty(); work()) {
            Ready ready = writing.remove();
            disk.append(ready.snapshot(), ready.hardState(), ready.entries());
            node.persisted(ready);
        }
    }

    private void acknowledge(long index, long... followers) {
        work();
        for (long follower : followers) {
            node.step(new Message(MessageType.APPEND_RESPONSE, follower, 1, 2, Body.AppendResponse.accepted(index)));
        }
        work();
    }

    @ParameterizedTest
    @CsvSource({"false, 4", "true, 5"})
    void the_leader_applies_what_both_followers_have(boolean on, long expected) {
        lead(on);
        node.propose(new byte[] {1});

        acknowledge(5, 2);
        assertThat(applied).isEqualTo(4);
        acknowledge(5, 3);

        assertThat(applied).isEqualTo(expected);
        assertThat(disk.lastIndex()).isEqualTo(4);
    }

    @Test
    void the_state_is_at_most_the_limit_ahead_of_the_disk_in_each_pause() {
        lead(true);
        for (int pause = 0; pause < 3; pause++) {
            for (int write = 0; write < 100; write++) {
                acknowledge(node.propose(new byte[100]).index(), 2, 3);
            }
            assertThat(applied - disk.lastIndex()).isBetween(8L, LIMIT_BYTES / 100L);

            sync();
            assertThat(applied).isEqualTo(disk.lastIndex());
        }
    }

    @Test
    void a_change_of_members_waits_for_the_disk() {
        lead(true);

        node.proposeConfChange(ConfChange.of(new ConfChange.Change(ConfChange.ChangeType.ADD_LEARNER, 4)));
        acknowledge(5, 2, 3);

        assertThat(applied).isEqualTo(4);
        sync();
        assertThat(applied).isEqualTo(5);
    }

    @Test
    void a_follower_waits_for_its_disk() {
        lead(true);

        node.step(new Message(MessageType.APPEND, 2, 1, 3, new Body.Append(4, 2, 5, List.of(Entry.empty(3, 5)))));
        work();

        assertThat(applied).isEqualTo(4);
    }

    @Test
    void a_snapshot_that_is_stored_after_the_readys_lets_the_member_restart() {
        lead(true);
        acknowledge(node.propose(new byte[] {1}).index(), 2, 3);
        Snapshot snapshot = node.snapshotOfApplied(new byte[0]).orElseThrow();
        sync();
        disk.saveSnapshot(snapshot);

        RawNode next = RawNode.restart(settings(true).build(), disk, Applied.of(snapshot));

        assertThat(next.status().applied()).isEqualTo(5);
    }

    @Test
    void a_state_on_disk_is_told_the_cause_at_its_restart() {
        lead(true);
        acknowledge(node.propose(new byte[] {1}).index(), 2, 3);
        Applied state = new Applied(applied, TestNode.confState(3));

        assertThatThrownBy(() -> RawNode.restart(settings(true).build(), disk, state))
                .isInstanceOf(RaftFailedException.class)
                .hasMessageContaining("A state on disk must not use applyBeforeSync");
    }

    @Test
    void the_simulator_fails_a_host_whose_state_outlives_its_process() {
        SimulationOptions options = SimulationOptions.defaults()
                .withKinds(EnumSet.of(Fault.Kind.POWER_LOSS))
                .withConfig(config -> config.asyncStorageWrites(true).applyBeforeSync(true))
                .withHosts(site -> {
                    Storage log = site.log().storage();
                    long index = log.hardState().commit();
                    if (index > log.snapshot().index()) {
                        site.restored(new Snapshot(
                                index, log.term(index), log.snapshot().confState(), new byte[0]));
                    }
                    return new PipelinedHost(site);
                });

        assertThatThrownBy(() -> Simulation.run(options, 1).check())
                .hasMessageContaining("With applyBeforeSync, a host must keep its state on the heap");
    }

    @Test
    void the_setting_needs_asynchronous_writes() {
        assertThatThrownBy(() -> settings(true).asyncStorageWrites(false).build())
                .hasMessageContaining("applyBeforeSync needs asyncStorageWrites");
    }
}
