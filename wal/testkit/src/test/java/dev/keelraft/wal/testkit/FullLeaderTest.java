package dev.keelraft.wal.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalAppendRefused;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalSpaceExhausted;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Follows what {@code disk-space.md} says about a full disk under a leader with {@code applyBeforeSync}. */
class FullLeaderTest {
    private final RaftConfig config = RaftConfig.builder(1, new Random(1))
            .asyncStorageWrites(true)
            .applyBeforeSync(true)
            .preVote(false)
            .build();
    private boolean isRefused;

    @Test
    void a_leader_that_has_applied_a_refused_entry_can_compact_after_a_restart() throws IOException {
        try (Wal wal = logOnSmallDisk()) {
            RawNode leader = RawNode.bootstrap(config, wal.storage(), List.of(1L, 2L, 3L, 4L, 5L));
            elect(leader, wal);
            while (!isRefused) {
                write(leader, wal);
            }
            assertThat(leader.status().applied()).isGreaterThan(wal.storage().lastIndex());
            assertThatThrownBy(() -> compact(leader, wal)).isInstanceOf(WalAppendRefused.class);

            isRefused = false;
            RawNode restarted = RawNode.restart(
                    config, wal.storage(), Applied.of(wal.storage().snapshot()));
            work(restarted, wal);
            compact(restarted, wal);

            elect(restarted, wal);
            for (int i = 0; i < 100; i++) {
                write(restarted, wal);
            }
            assertThat(isRefused).isFalse();
        }
    }

    private static Wal logOnSmallDisk() throws IOException {
        WalDisk disk = new WalDisk(1, new Dice(1), WalOptions.defaults());
        Path directory;
        try (Wal unused = WalDisk.walOf(disk.open())) {
            directory = unused.snapshotDirectory().getFileSystem().getPath("/small");
        }
        Wal wal = Wal.create(
                directory, new WalIdentity(1, 1), WalOptions.defaults().withSegmentBytes(128 << 10));
        Path space = Files.write(directory.resolve("space"), new byte[1 << 20]);
        disk.fill(true);
        Files.delete(space);
        return wal;
    }

    private void elect(RawNode node, Wal wal) {
        work(node, wal);
        node.campaign();
        answerByMajority(node, wal, MessageType.VOTE_RESPONSE, Body.VoteResponse.GRANTED);
    }

    private void write(RawNode node, Wal wal) {
        assertThat(node.propose(new byte[3000]).isAccepted()).isTrue();
        answerByMajority(
                node,
                wal,
                MessageType.APPEND_RESPONSE,
                Body.AppendResponse.accepted(node.status().lastIndex()));
    }

    private void answerByMajority(RawNode node, Wal wal, MessageType type, Body body) {
        work(node, wal);
        for (long peer = 2; peer <= 4; peer++) {
            node.step(new Message(type, peer, 1, node.status().hardState().term(), body));
        }
        work(node, wal);
    }

    private void work(RawNode node, Wal wal) {
        while (node.hasReady()) {
            Ready ready = node.ready();
            ready.committedEntries().stream()
                    .filter(entry -> entry.type().isConfChange())
                    .forEach(node::applyConfChange);
            node.applied(ready);
            try {
                if (!isRefused) {
                    wal.append(ready);
                    wal.sync();
                    node.persisted(ready);
                }
            } catch (WalSpaceExhausted full) {
                isRefused = true;
            }
        }
    }

    private static void compact(RawNode node, Wal wal) throws IOException {
        Snapshot snapshot = node.snapshotOfApplied(new byte[0]).orElseThrow();
        try (SnapshotInUse file = wal.newSnapshotFile()) {
            wal.saveSnapshot(snapshot, SnapshotFile.of(Files.write(file.path(), new byte[0])));
        }
        wal.release(snapshot.index());
        wal.sync();
    }
}
