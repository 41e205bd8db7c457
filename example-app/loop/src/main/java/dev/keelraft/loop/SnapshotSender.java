package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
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

/** Sends the file of a snapshot in chunks, as a {@link Window} allows. After a break, a transfer continues where it was. */
final class SnapshotSender {
    private static final class Transfer {
        final Message message;
        final Retained.Kept snapshot;
        final SnapshotInUse file;
        final int chunkBytes;
        final long chunks;
        final Window window = new Window();
        long silentTicks;
        boolean isReading;

        Transfer(Message message, Retained.Kept snapshot, SnapshotInUse file, int chunkBytes) {
            this.message = message;
            this.snapshot = snapshot;
            this.file = file;
            this.chunkBytes = chunkBytes;
            chunks = file.file().bytes() / chunkBytes + 1; // The last one is shorter, and may be empty.
        }
    }

    private interface Reading {
        List<Packet.Chunk> run() throws IOException;
    }

    private final Map<Long, Transfer> transfers = new TreeMap<>();
    private final RawNode node;
    private final Wal wal;
    private final Jobs jobs;
    private final Links links;
    private final Snapshots snapshots;
    private final long maxSilentTicks;

    SnapshotSender(RawNode node, Wal wal, Jobs jobs, Links links, Snapshots snapshots, int electionTicks) {
        this.node = node;
        this.wal = wal;
        this.jobs = jobs;
        this.links = links;
        this.snapshots = snapshots;
        maxSilentTicks = (long) Links.MAX_SILENT_TIMEOUTS * electionTicks;
    }

    /** A transfer that outlasts the node's timeout or its term continues: a new one would take as long. */
    void begin(Message request) {
        long member = request.to();
        if (transfers.containsKey(member)) {
            return;
        }
        Optional<Retained.Kept> kept = snapshots.toSend();
        Optional<SnapshotInUse> file =
                kept.flatMap(it -> wal.keepSnapshotFile(it.use().file()));
        if (file.isEmpty()) {
            kept.ifPresent(lost -> snapshots.lose(lost, "the file is gone"));
            jobs.onLoop(() -> node.reportSnapshot(member, false));
            return;
        }
        Body body = new Body.InstallSnapshot(kept.orElseThrow().snapshot());
        Message message =
                new Message(request.type(), request.from(), member, request.term(), body, request.incarnation());
        Transfer transfer = new Transfer(message, kept.orElseThrow(), file.get(), links.chunkBytes(member));
        transfers.put(member, transfer);
        snapshots.releases.keepFor(member, transfer.snapshot.index());
        read(transfer, () -> {
            snapshots.verify(transfer.file.file()); // Otherwise the whole transfer would be in vain.
            jobs.onLoop(() -> snapshots.warnIfAfterRetained(transfer.snapshot.index(), member));
            return List.of();
        });
    }

    void receive(long member, Packet.Receipt receipt) {
        Transfer transfer = transfers.get(member);
        if (transfer == null || transfer.snapshot.index() != receipt.index()) {
            return;
        }
        transfer.silentTicks = 0;
        if (receipt.offset() == Packet.Receipt.STORED || receipt.offset() == Packet.Receipt.UNKNOWN) {
            end(transfer, receipt.offset() == Packet.Receipt.STORED);
            return;
        }
        long chunks = Math.min(receipt.offset() / transfer.chunkBytes, transfer.chunks - 1);
        if (transfer.window.confirm(chunks, receipt.laterBits())) {
            links.advanced(member);
        }
        fillWindow(transfer);
    }

    void tick() {
        snapshots.releases.forgetIf(member -> links.silentTicks(member) > maxSilentTicks
                || node.matchIndex(member).orElse(Long.MAX_VALUE) > snapshots.newestIndex());
        for (Transfer transfer : List.copyOf(transfers.values())) {
            long member = transfer.message.to();
            if (node.matchIndex(member).orElse(0) >= transfer.snapshot.index()) {
                end(transfer, true);
            } else if (!transfer.isReading && ++transfer.silentTicks > maxSilentTicks) {
                jobs.warn("gives up its snapshot for member " + Long.toUnsignedString(member)
                        + ", which has long confirmed no part of it. Check the link, and the warnings of that member");
                end(transfer, false);
            } else if (!transfer.isReading) {
                transfer.window.tick();
                fillWindow(transfer);
            }
        }
    }

    private void fillWindow(Transfer transfer) {
        List<Long> numbers = new ArrayList<>();
        for (long number; !transfer.isReading && (number = transfer.window.next(transfer.chunks)) >= 0; ) {
            numbers.add(number);
        }
        if (!numbers.isEmpty()) {
            read(transfer, () -> readChunks(transfer, numbers));
        }
    }

    private void read(Transfer transfer, Reading reading) {
        transfer.isReading = true;
        jobs.onDisk(() -> {
            try {
                List<Packet.Chunk> chunks = reading.run();
                jobs.onLoop(() -> send(transfer, chunks));
            } catch (IOException damaged) {
                jobs.onLoop(() -> {
                    snapshots.lose(transfer.snapshot, damaged.toString());
                    end(transfer, false);
                    snapshots.discard(transfer.file);
                });
            }
        });
    }

    private static List<Packet.Chunk> readChunks(Transfer transfer, List<Long> numbers) throws IOException {
        SnapshotFile file = transfer.file.file();
        List<Packet.Chunk> chunks = new ArrayList<>();
        try (FileChannel channel = FileChannel.open(transfer.file.uncheckedPath());
                InputStream in = Channels.newInputStream(channel)) {
            for (long number : numbers) {
                long offset = channel.position(number * transfer.chunkBytes).position();
                byte[] bytes = new byte[(int) Math.min(transfer.chunkBytes, file.bytes() - offset)];
                in.readNBytes(bytes, 0, bytes.length);
                chunks.add(new Packet.Chunk(transfer.message, file.bytes(), file.crc32c(), offset, bytes));
            }
        }
        return chunks;
    }

    private void send(Transfer transfer, List<Packet.Chunk> chunks) {
        long member = transfer.message.to();
        if (transfer.chunkBytes != links.chunkBytes(member)) { // It was restarted with another release.
            end(transfer, false);
        }
        transfer.isReading = false;
        if (transfers.get(member) == transfer) {
            chunks.forEach(chunk -> links.send(member, chunk));
            fillWindow(transfer);
        } else {
            snapshots.discard(transfer.file);
        }
    }

    private void end(Transfer transfer, boolean hasArrived) {
        if (transfers.remove(transfer.message.to(), transfer)) {
            node.reportSnapshot(transfer.message.to(), hasArrived);
        }
        if (!transfer.isReading) {
            snapshots.discard(transfer.file);
        }
    }
}
