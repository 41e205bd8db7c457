package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Sends the file of a snapshot in chunks. As in TCP, the window begins with one chunk and grows with each receipt, and a
 * pause repeats the first missing chunk.
 */
final class SnapshotSender {
    static final int CHUNK_BYTES = 64 << 10;
    static final int MAX_WINDOW_CHUNKS = 64;

    /** After so many election timeouts without a receipt, a transfer has failed. */
    private static final int MAX_SILENT_TIMEOUTS = 2;

    private static final class Transfer {
        final Message message;
        final long index;
        final SnapshotInUse file;
        final long chunks;
        long confirmed;
        long sent;
        long window = 1;
        long stalledTicks;
        long silentTicks;
        boolean isReading = true;

        Transfer(Message message, long index, SnapshotInUse file) {
            this.message = message;
            this.index = index;
            this.file = file;
            chunks = file.file().bytes() / CHUNK_BYTES + 1; // The last one is shorter, and may be empty.
        }
    }

    private final Map<Long, Transfer> transfers = new TreeMap<>();
    private final RawNode node;
    private final Wal wal;
    private final Jobs jobs;
    private final Peers peers;
    private final Snapshots snapshots;
    private final Observer observer;
    private final int electionTicks;

    SnapshotSender(
            RawNode node, Wal wal, Jobs jobs, Peers peers, Snapshots snapshots, Observer observer, int electionTicks) {
        this.node = node;
        this.wal = wal;
        this.jobs = jobs;
        this.peers = peers;
        this.snapshots = snapshots;
        this.observer = observer;
        this.electionTicks = electionTicks;
    }

    /** A transfer that outlasts the node's timeout or its term continues: a new one would take as long. */
    void begin(Message request) {
        if (transfers.containsKey(request.to())) {
            return;
        }
        Snapshot newest = ((Body.InstallSnapshot) request.body()).snapshot();
        Optional<Retained.Kept> older = snapshots.insteadOf(newest);
        Snapshot snapshot = older.map(Retained.Kept::snapshot).orElse(newest);
        Message message = older.isEmpty() ? request : withSnapshot(request, snapshot);
        // A newer snapshot can have replaced the file, or be about to release the entries after this one.
        Optional<SnapshotInUse> file = snapshot.index() < snapshots.releasedIndex()
                ? Optional.empty()
                : older.flatMap(kept -> wal.keepSnapshotFile(kept.use().file())).or(() -> wal.snapshotToSend(snapshot));
        if (file.isEmpty()) {
            older.ifPresent(snapshots::lose);
            jobs.onLoop(() -> node.reportSnapshot(message.to(), false));
            return;
        }
        Transfer transfer = new Transfer(message, snapshot.index(), file.get());
        transfers.put(message.to(), transfer);
        jobs.onDisk(() -> {
            try {
                snapshots.verify(transfer.file.file()); // Otherwise the receiver would take the damage for its own.
            } catch (IOException damaged) {
                Retained.Kept lost = older.orElseThrow(() -> damaged);
                jobs.onLoop(() -> {
                    snapshots.lose(lost);
                    if (transfers.get(message.to()) == transfer) {
                        end(transfer, false);
                    }
                    snapshots.discard(transfer.file);
                });
                return;
            }
            jobs.onLoop(() -> {
                snapshots.warnIfAfterRetained(snapshot, message.to());
                send(transfer, List.of());
            });
        });
    }

    private static Message withSnapshot(Message request, Snapshot snapshot) {
        Body body = new Body.InstallSnapshot(snapshot);
        return new Message(request.type(), request.from(), request.to(), request.term(), body, request.incarnation());
    }

    void receive(long member, Packet.Receipt receipt) {
        Transfer transfer = transfers.get(member);
        if (transfer == null || transfer.index != receipt.index()) {
            return;
        }
        transfer.silentTicks = 0;
        long chunks = Math.min(receipt.offset() / CHUNK_BYTES, transfer.chunks - 1);
        if (receipt.offset() == Packet.Receipt.STORED || receipt.offset() == Packet.Receipt.UNKNOWN) {
            end(transfer, receipt.offset() == Packet.Receipt.STORED);
        } else if (chunks > transfer.confirmed) {
            transfer.window = Math.min(MAX_WINDOW_CHUNKS, transfer.window + chunks - transfer.confirmed);
            transfer.confirmed = chunks;
            transfer.stalledTicks = 0;
            fillWindow(transfer);
        }
    }

    void tick() {
        for (Transfer transfer : List.copyOf(transfers.values())) {
            if (transfer.isReading) {
                continue;
            }
            if (++transfer.silentTicks > (long) MAX_SILENT_TIMEOUTS * electionTicks) {
                end(transfer, false);
            } else if (++transfer.stalledTicks > electionTicks / 2) {
                transfer.sent = transfer.confirmed;
                transfer.window = 1;
                transfer.stalledTicks = 0;
                fillWindow(transfer);
            }
        }
    }

    private void fillWindow(Transfer transfer) {
        long first = Math.max(transfer.sent, transfer.confirmed);
        long end = Math.min(transfer.chunks, transfer.confirmed + transfer.window);
        if (!transfer.isReading && first < end) {
            transfer.isReading = true;
            transfer.sent = end;
            jobs.onDisk(() -> {
                List<Packet.Chunk> chunks = read(transfer, first, end);
                jobs.onLoop(() -> send(transfer, chunks));
            });
        }
    }

    private static List<Packet.Chunk> read(Transfer transfer, long first, long end) throws IOException {
        SnapshotFile file = transfer.file.file();
        List<Packet.Chunk> chunks = new ArrayList<>();
        try (FileChannel channel = FileChannel.open(transfer.file.path());
                InputStream in = Channels.newInputStream(channel.position(first * CHUNK_BYTES))) {
            for (long offset = first * CHUNK_BYTES; offset < end * CHUNK_BYTES; offset += CHUNK_BYTES) {
                byte[] bytes = new byte[(int) Math.min(CHUNK_BYTES, file.bytes() - offset)];
                in.readNBytes(bytes, 0, bytes.length);
                chunks.add(new Packet.Chunk(transfer.message, file.bytes(), file.crc32c(), offset, bytes));
            }
        }
        return chunks;
    }

    private void send(Transfer transfer, List<Packet.Chunk> chunks) {
        transfer.isReading = false;
        if (transfers.get(transfer.message.to()) != transfer) {
            snapshots.discard(transfer.file);
            return;
        }
        for (Packet.Chunk chunk : chunks) {
            if (chunk.bytes().length < CHUNK_BYTES) {
                observer.sends(transfer.message);
            }
            peers.send(transfer.message.to(), chunk);
        }
        fillWindow(transfer);
    }

    private void end(Transfer transfer, boolean hasArrived) {
        transfers.remove(transfer.message.to());
        node.reportSnapshot(transfer.message.to(), hasArrived);
        if (!transfer.isReading) {
            snapshots.discard(transfer.file);
        }
    }
}
