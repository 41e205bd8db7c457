package dev.keelraft.map;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;

/**
 * Connects the kernel, the log and the map of one member. One thread owns a replica: it makes any number of calls, and
 * then calls {@link #handleReadys}. After an exception, discard the replica, and open the log again.
 */
final class Replica {
    /** Carries packets to other members. */
    interface Transport {
        /** Queues a packet, or returns false. Reports lost packets and all snapshots later, to {@link Replica#sent}. */
        boolean offer(Packet packet);
    }

    final RawNode node;
    final Requests requests;
    private final Store store = new Store();
    private final Wal wal;
    private final Transport transport;
    private final int entriesPerSnapshot;
    private Applied applied = Applied.NOTHING;

    /** Starts a replica. {@code firstVoters} is the same on each first member, and empty on one that joins later. */
    Replica(RaftConfig config, List<Long> firstVoters, Wal wal, Transport transport, int entriesPerSnapshot)
            throws IOException {
        this.wal = wal;
        this.transport = transport;
        this.entriesPerSnapshot = entriesPerSnapshot;
        install(wal.recovered().snapshot(), wal.recovered().snapshotFile());
        if (!wal.storage().isNew()) {
            node = RawNode.restart(config, wal.storage(), applied);
        } else if (firstVoters.isEmpty()) {
            node = RawNode.join(config, wal.storage());
        } else {
            node = RawNode.bootstrap(config, wal.storage(), firstVoters);
        }
        requests = new Requests(node, store);
    }

    void handleReadys() throws IOException {
        handleReadys(SnapshotFile.NONE);
    }

    private void handleReadys(SnapshotFile received) throws IOException {
        while (node.hasReady()) {
            Ready ready = node.ready();
            send(ready.messages());
            wal.append(ready, ready.snapshot().isNone() ? SnapshotFile.NONE : received);
            if (ready.mustSync()) {
                wal.sync();
            }
            send(ready.messagesAfterPersist()); // votes and acknowledgements: now durable
            install(ready.snapshot(), received); // if there is one
            ready.committedEntries().forEach(this::apply);
            requests.answerReads(ready, applied.index());
            node.advance(ready);
        }
        if (applied.index() - wal.storage().snapshot().index() >= entriesPerSnapshot) {
            saveSnapshot();
        }
    }

    private void apply(Entry entry) {
        ConfState members = applied.confState();
        if (entry.type().isConfChange()) {
            members = node.applyConfChange(entry).confState();
        } else if (entry.payloadBytes() > 0) { // The first entry of each leader is empty.
            requests.answerWrite(entry, store.apply(entry.data()));
        }
        applied = new Applied(entry.index(), members);
    }

    void tick() {
        node.tick();
        requests.forgetAbandoned();
    }

    // Messages

    void receive(Packet packet) throws IOException {
        if (!packet.isSnapshot()) {
            node.step(packet.message());
            return;
        }
        try (SnapshotInUse file = wal.newSnapshotFile()) {
            SnapshotFile received = write(file, packet.state());
            node.step(packet.message());
            handleReadys(received); // at once, so that a Ready's snapshot always belongs to this file
        }
        wal.deleteUnusedSnapshots();
    }

    private void send(List<Message> messages) throws IOException {
        for (Message message : messages) {
            byte[] state = {};
            if (message.body() instanceof Body.InstallSnapshot body) {
                Optional<SnapshotInUse> found = wal.snapshotToSend(body.snapshot());
                if (found.isEmpty()) { // A newer snapshot has replaced the file.
                    sent(message, false);
                    continue;
                }
                try (SnapshotInUse file = found.get()) {
                    state = read(file.file());
                }
            }
            if (!transport.offer(new Packet(message, state))) {
                sent(message, false);
            }
        }
    }

    void sent(Message message, boolean arrived) {
        if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            node.reportSnapshot(message.to(), arrived);
        }
        if (!arrived) {
            node.reportUnreachable(message.to());
        }
    }

    // Snapshots

    void saveSnapshot() throws IOException {
        long index = applied.index();
        Snapshot snapshot = new Snapshot(index, wal.storage().term(index), applied.confState(), new byte[0]);
        try (SnapshotInUse file = wal.newSnapshotFile()) {
            wal.saveSnapshot(snapshot, write(file, store.snapshot())); // syncs the file, too
        }
        // Keeps entries for a slow follower, but only a bounded number.
        wal.release(Math.max(node.safeCompactIndex(), index - entriesPerSnapshot));
        wal.deleteUnusedSnapshots();
    }

    private void install(Snapshot snapshot, SnapshotFile file) throws IOException {
        if (!snapshot.isNone()) {
            store.restore(read(file));
            applied = new Applied(snapshot.index(), snapshot.confState());
        }
    }

    private static SnapshotFile write(SnapshotInUse file, byte[] state) throws IOException {
        Files.write(file.path(), state, StandardOpenOption.CREATE_NEW);
        return new SnapshotFile(file.path().getFileName().toString(), state.length, Packet.checksum(state));
    }

    private byte[] read(SnapshotFile file) throws IOException {
        Path path = wal.snapshotDirectory().resolve(file.name());
        byte[] state = Files.readAllBytes(path);
        if (Packet.checksum(state) != file.crc32c()) {
            throw new IOException("damaged snapshot file: " + path);
        }
        return state;
    }
}
