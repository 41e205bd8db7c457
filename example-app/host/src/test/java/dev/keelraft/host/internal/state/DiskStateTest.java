package dev.keelraft.host.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.fixtures.ScriptedStore.Script;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The order of the calls that one store gets. */
class DiskStateTest {

    private final Script script = new Script();
    private AppliedState state;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        try (Wal wal = Wal.create(
                directory,
                new WalIdentity(1, 1),
                WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES))) {
            DiskStates source =
                    new DiskStates(script::open, 1, 1, new Self(1, "", 1), new StoreDirectories(wal, 1), Runnable::run);
            SnapshotFiles files = new SnapshotFiles(wal.snapshotDirectory(), 0);
            SnapshotPoint none = AppliedState.pointOf(1, 1, Snapshot.NONE);
            state = new AppliedState(1, 1, source.open(SingleMember.NO_SNAPSHOT, none, files, wal.storage(1)));
        }
        execute(state.state().encodeRegistration(new CommandName(7, 0, 0), 0));
        state.state().commit();
        script.calls.clear();
    }

    private void execute(byte[] data) {
        Entry entry = Entry.normal(1, state.index() + 1, data);
        state.execute(entry, true);
        state.moveTo(entry);
    }

    private void command(int bytes) {
        execute(Proposal.of(new byte[bytes]).encode(new CommandName(7, state.index(), state.index())));
    }

    @Test
    void a_checkpoint_commits_at_once_and_syncs_before_it_writes_anything() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        script.before.put("sync", () -> assertThat(out.size()).isZero());
        command(1);

        SnapshotWriter checkpoint = state.checkpoint();
        assertThat(script.calls).containsExactly("apply", "commit");
        checkpoint.writeTo(out);

        assertThat(script.calls).containsExactly("apply", "commit", "sync");
    }

    @Test
    void an_entry_without_a_command_gets_into_the_store_too() {
        state.state().commit();
        assertThat(script.calls).isEmpty();

        state.moveTo(Entry.empty(2, state.index() + 1));
        state.state().commit();

        assertThat(script.calls).containsExactly("commit");
    }

    @Test
    void a_transaction_has_at_most_8192_commands_or_a_megabyte() {
        IntStream.range(0, 8_193).forEach(any -> command(1));
        assertThat(script.calls.indexOf("commit")).isEqualTo(8_192);
        script.calls.clear();

        command(600_000);
        command(600_000);
        command(1);

        assertThat(script.calls).containsExactly("apply", "apply", "commit", "apply");
    }

    @Test
    void the_end_does_not_commit_a_transaction_in_which_a_command_has_failed() {
        command(1);
        script.before.put("apply", () -> {
            throw new IOException("broken");
        });
        assertThatThrownBy(() -> command(1)).hasStackTraceContaining("broken");

        assertThat(state.state().close()).isDone();

        assertThat(script.calls).endsWith("close").doesNotContain("commit");
    }

    @Test
    void after_a_sync_has_failed_the_store_takes_nothing_more() {
        script.before.put("sync", () -> {
            throw new IOException("lost");
        });
        assertThatThrownBy(() -> state.checkpoint().writeTo(OutputStream.nullOutputStream()))
                .hasMessage("lost");
        script.before.clear();

        assertThatThrownBy(state.state()::commit).hasMessageContaining("cannot sync");
        assertThatThrownBy(() -> command(1)).hasMessageContaining("cannot sync");
    }

    @Test
    void the_end_stops_a_writer_that_runs_and_waits_for_it_and_releases_one_that_has_not_begun() {
        SnapshotWriter running = state.snapshot();
        SnapshotWriter waiting = state.snapshot();
        script.before.put("write", () -> assertThat(state.state().close()).isNotDone());

        assertThatThrownBy(() -> running.writeTo(OutputStream.nullOutputStream()))
                .hasMessageContaining("is being closed");
        running.release();
        assertThatThrownBy(() -> waiting.writeTo(OutputStream.nullOutputStream()))
                .hasMessageContaining("is closed");
        waiting.release();

        assertThat(script.calls).containsExactly("write", "release", "release", "close");
    }
}
