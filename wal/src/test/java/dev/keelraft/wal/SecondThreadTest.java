package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Calls of two threads that overlap against the rules are refused. Threads that take turns are not. */
class SecondThreadTest {
    private final MemoryFiles files = new MemoryFiles();
    private final List<String> outcomes = new ArrayList<>();

    private Wal logWithOneEntry(WalOptions options) {
        Wal wal = new LogOpener(files, Driver.DATA, Driver.IDENTITY, options).create();
        append(wal, 1, 1);
        wal.storage().catchUp();
        return wal;
    }

    private static void append(Wal wal, long index, int bytes) {
        Entry entry = new Entry(1, index, EntryType.NORMAL, new byte[bytes]);
        wal.append(new HardState(1, 0, 0), Snapshot.NONE, SnapshotFile.NONE, List.of(entry));
    }

    private void onSecondThread(Runnable... calls) {
        for (Runnable call : calls) {
            outcomes.add(CompletableFuture.runAsync(call, job -> new Thread(job, "second").start())
                    .handle((none, thrown) -> thrown == null ? "done" : thrown.toString())
                    .join());
        }
    }

    private void readDuringAnAppend(Wal wal) {
        WalStorage storage = wal.storage();
        files.before(
                "write", () -> onSecondThread(() -> storage.term(1), () -> storage.entries(1, 2, 9), storage::catchUp));
        append(wal, 2, WalOptions.MIN_SEGMENT_BYTES);
    }

    @Test
    void a_read_during_an_append_is_refused() {
        try (Wal wal = logWithOneEntry(Driver.smallOptions(1))) {
            readDuringAnAppend(wal);
            assertThat(outcomes)
                    .hasSize(3)
                    .allSatisfy(text -> assertThat(text).contains("\"second\"", "onItsOwnThread"));
            assertThat(wal.storage().term(2)).isEqualTo(1);
        }
    }

    @Test
    void a_log_on_its_own_thread_may_be_read_during_an_append() {
        try (Wal wal = logWithOneEntry(Driver.smallOptions(1).onItsOwnThread())) {
            readDuringAnAppend(wal);
            assertThat(outcomes).containsExactly("done", "done", "done");
            assertThatThrownBy(() -> wal.storage().term(2)).hasMessageContaining("call catchUp");
        }
    }

    @Test
    void during_a_sync_a_read_is_allowed_and_a_write_is_refused() {
        try (Wal wal = logWithOneEntry(Driver.smallOptions(1))) {
            Ready ready = RawNode.bootstrap(RaftConfig.builder(1, new Random(1)).build(), wal.storage(9), List.of(1L))
                    .ready();
            files.before(
                    "force",
                    () -> onSecondThread(
                            () -> wal.storage().entries(1, 2, 9),
                            wal::sync,
                            () -> wal.release(0),
                            () -> wal.remove(3),
                            () -> wal.appendRemoval(3),
                            () -> wal.append(9, ready)));
            wal.sync();
            assertThat(outcomes.remove(0)).isEqualTo("done");
            assertThat(outcomes).hasSize(5).allMatch(text -> text.contains("one thread at a time may write"));
        }
    }

    @Test
    void threads_may_take_turns_also_after_a_refused_call() {
        try (Wal wal = logWithOneEntry(Driver.smallOptions(1))) {
            assertThatThrownBy(() -> append(wal, 9, 1)).isInstanceOf(WalAppendRefused.class);
            assertThatThrownBy(() -> wal.release(9)).isInstanceOf(WalAppendRefused.class);
            onSecondThread(
                    () -> append(wal, 2, 1), wal::sync, () -> wal.storage().entries(1, 3, 9));
            assertThat(outcomes).containsExactly("done", "done", "done");
        }
    }
}
