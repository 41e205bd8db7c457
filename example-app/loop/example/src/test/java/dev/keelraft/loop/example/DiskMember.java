package dev.keelraft.loop.example;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A member whose state is on disk, so that it writes no snapshot files. {@code kernel/docs/snapshots.md} explains it. */
final class DiskMember {
    /** An {@code INSTALL_SNAPSHOT} message, and the state at its index. */
    record Transfer(Message message, byte[] state) {}

    final RawNode node;
    final DiskStore store;
    private final Wal wal;
    private final long group;
    private final PreparedSnapshot empty;
    private final Consumer<Message> network;

    DiskMember(
            RaftConfig config,
            List<Long> founders,
            Wal wal,
            long group,
            PreparedSnapshot empty,
            DiskStore store,
            Consumer<Message> network)
            throws IOException {
        this.wal = wal;
        this.group = group;
        this.empty = empty;
        this.store = store;
        this.network = network;
        node = wal.storage(group).isNew() ? RawNode.bootstrap(config, wal.storage(group), founders) : restart(config);
    }

    /** Returns the file for all snapshots of all groups. Call this once after the log is opened. */
    static PreparedSnapshot prepareEmptyFile(Wal wal) throws IOException {
        try {
            wal.deleteUnusedSnapshots(); // the files of earlier starts
        } catch (IOException e) {
            System.err.println("cannot delete an unused file: " + e);
        }
        SnapshotInUse file = wal.newSnapshotFile(); // never closed, so never deleted
        return wal.prepare(SnapshotFile.of(Files.write(file.path(), new byte[0])));
    }

    private RawNode restart(RaftConfig config) throws IOException {
        if (wal.recovered(group).snapshot().index() > store.applied().index()) {
            store.installStaged();
        }
        store.deleteStaged();
        return RawNode.restart(config, wal.storage(group), store.applied());
    }

    void handleReadys() throws IOException {
        while (node.hasReady()) {
            Ready ready = node.ready();
            ready.messages().forEach(network);
            if (ready.snapshot().isNone()) {
                wal.append(group, ready);
                if (ready.mustSync()) {
                    wal.sync();
                }
            } else {
                install(ready);
            }
            ready.messagesAfterPersist().forEach(network);
            ready.committedEntries().forEach(this::apply);
            node.advance(ready);
        }
    }

    private void apply(Entry entry) {
        boolean isChange = entry.type().isConfChange();
        ConfState members = isChange
                ? node.applyConfChange(entry).confState()
                : store.applied().confState();
        store.add(isChange ? 0 : entry.payloadBytes(), new Applied(entry.index(), members));
    }

    void compact(long releaseIndex) throws IOException {
        Optional<Snapshot> snapshot = node.snapshotOfApplied(new byte[0]);
        if (snapshot.isPresent()) {
            store.flush();
            wal.compact(
                    group,
                    snapshot.get(),
                    empty,
                    Math.min(releaseIndex, snapshot.get().index()));
        }
    }

    /** Returns what to send in place of a leader's {@code INSTALL_SNAPSHOT}; empty if this member cannot send now. */
    Optional<Transfer> transferFor(Message request) {
        return node.snapshotOfApplied(new byte[0]).map(snapshot -> {
            Body body = new Body.InstallSnapshot(snapshot);
            Message message = new Message(
                    request.type(), request.from(), request.to(), request.term(), body, request.incarnation());
            return new Transfer(message, store.export());
        });
    }

    /** Returns what this follower sends in the leader's name; empty if it must refuse. */
    Optional<Transfer> transferForLeader(Message request) {
        long wanted = ((Body.InstallSnapshot) request.body()).snapshot().index();
        if (node.status().hardState().term() != request.term()
                || store.applied().index() < wanted) {
            return Optional.empty();
        }
        return transferFor(request);
    }

    void receive(Transfer transfer) throws IOException {
        store.stage(transfer.state());
        node.step(transfer.message());
        handleReadys(); // calls install if a Ready has the snapshot
        store.deleteStaged();
    }

    private void install(Ready ready) throws IOException {
        wal.append(group, ready, empty);
        wal.sync();
        store.installStaged();
    }
}
