package dev.keelraft.loop;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.util.Objects.requireNonNull;

import dev.keelraft.RawNode;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalAppendRefused;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes the chunks of one snapshot at a time to a file, and gives the node its message when the file is durable. */
final class SnapshotReceiver {
    /** After so many election timeouts without a chunk, another snapshot may take the place. */
    private static final int MAX_CONTESTED_TIMEOUTS = 2;

    private static final class Arrival {
        final SnapshotInUse file;
        final int chunkBytes;

        /** The chunks that are not written yet, by their offsets. */
        final Map<Long, byte[]> held = new HashMap<>();

        Packet.Chunk newest;
        long writtenBytes;
        long silentTicks;
        boolean isWriting;
        Snapshots.@Nullable NewFile complete;

        Arrival(SnapshotInUse file, Packet.Chunk first) {
            this.file = file;
            chunkBytes = first.bytes().length;
            newest = first;
        }

        boolean has(Packet.Chunk chunk) {
            return chunk.message().from() == newest.message().from()
                    && chunk.index() == newest.index()
                    && chunk.crc32c() == newest.crc32c()
                    && (chunk.bytes().length == chunkBytes || chunk.isLast());
        }
    }

    private final RawNode node;
    private final Wal wal;
    private final Jobs jobs;
    private final Links links;
    private final Snapshots snapshots;
    private final Progress progress;
    private final int electionTicks;
    private @Nullable Arrival arrival;

    /** The file of the message that the node has got since its last Ready. */
    private Snapshots.@Nullable NewFile stepped;

    SnapshotReceiver(
            RawNode node, Wal wal, Jobs jobs, Links links, Snapshots snapshots, Progress progress, int electionTicks) {
        this.node = node;
        this.wal = wal;
        this.jobs = jobs;
        this.links = links;
        this.snapshots = snapshots;
        this.progress = progress;
        this.electionTicks = electionTicks;
    }

    void receive(Packet.Chunk chunk) {
        if (chunk.offset() == 0 && arrival != null && !arrival.has(chunk)) {
            discardIfSilent(MAX_CONTESTED_TIMEOUTS);
        }
        if (chunk.offset() == 0 && arrival == null && !progress.isRestoring) {
            arrival = new Arrival(wal.newSnapshotFile(), chunk);
        }
        Arrival current = arrival;
        if (current == null || !current.has(chunk)) {
            // A first chunk comes again. Any other is of a transfer that has ended here.
            if (chunk.offset() > 0) {
                answer(chunk, Packet.Receipt.UNKNOWN, 0);
            }
            return;
        }
        current.newest = chunk;
        current.silentTicks = 0;
        long ahead = chunk.offset() - current.writtenBytes;
        boolean isNew = ahead >= 0
                && ahead <= (long) Window.MAX_PARTS * current.chunkBytes
                && current.held.put(chunk.offset(), chunk.bytes()) == null;
        maybeWrite(current);
        if (!isNew || !current.isWriting) {
            confirm(current);
        }
    }

    private void maybeWrite(Arrival current) {
        if (current.isWriting || current.complete != null || !current.held.containsKey(current.writtenBytes)) {
            return;
        }
        Packet.Chunk description = current.newest;
        List<byte[]> chunks = new ArrayList<>();
        long offset = current.writtenBytes;
        for (; offset < description.fileBytes() && current.held.containsKey(offset); offset += current.chunkBytes) {
            chunks.add(current.held.get(offset));
        }
        boolean isLast = offset >= description.fileBytes();
        current.isWriting = true;
        jobs.onDisk(() -> {
            try {
                write(current, chunks);
                Snapshots.NewFile complete =
                        isLast ? snapshots.prepare(current.file, description.fileBytes(), description.crc32c()) : null;
                jobs.onLoop(() -> written(current, chunks.size(), complete));
            } catch (IOException | WalAppendRefused e) {
                jobs.onLoop(() -> {
                    jobs.warn("cannot store its leader's snapshot, and tries again", e);
                    answer(description, Packet.Receipt.UNKNOWN, 0);
                    discard(current);
                });
            }
        });
    }

    private static void write(Arrival current, List<byte[]> chunks) throws IOException {
        try (OutputStream out = Files.newOutputStream(current.file.path(), CREATE, APPEND)) {
            for (byte[] chunk : chunks) {
                out.write(chunk);
            }
        }
    }

    private void written(Arrival current, int chunks, Snapshots.@Nullable NewFile complete) {
        current.isWriting = false;
        current.complete = complete;
        if (complete == null) {
            for (int i = 0; i < chunks; i++) {
                current.held.remove(current.writtenBytes);
                current.writtenBytes += current.chunkBytes;
            }
            maybeWrite(current);
            confirm(current);
        }
    }

    private void confirm(Arrival current) {
        long offset = current.writtenBytes;
        answer(
                current.newest,
                offset,
                Window.bitsOf(ahead -> current.held.containsKey(offset + ahead * current.chunkBytes)));
    }

    private void answer(Packet.Chunk chunk, long offset, long laterBits) {
        links.send(chunk.message().from(), new Packet.Receipt(chunk.index(), offset, laterBits));
    }

    void tick() {
        if (arrival != null && !arrival.isWriting) {
            arrival.silentTicks++;
            discardIfSilent(Links.MAX_SILENT_TIMEOUTS);
        }
    }

    private void discardIfSilent(int timeouts) {
        if (arrival != null && !arrival.isWriting && arrival.silentTicks > (long) timeouts * electionTicks) {
            discard(arrival);
        }
    }

    private void discard(Arrival current) {
        snapshots.discard(current.file);
        arrival = null;
    }

    /** Gives the node the message of a complete file, if there is one, and lets the caller handle the Readys. */
    void offer(Runnable handleReadys) {
        Arrival current = arrival;
        if (current != null && current.complete != null) {
            arrival = null;
            stepped = current.complete;
            node.step(current.newest.message());
            answer(current.newest, Packet.Receipt.STORED, 0);
            handleReadys.run();
            if (stepped != null) { // The node has ignored it.
                snapshots.discard(takeFile().inUse());
            }
        }
    }

    /** Returns the file of the snapshot in a Ready. */
    Snapshots.NewFile takeFile() {
        Snapshots.NewFile file = requireNonNull(stepped, "only the loop may give its node a snapshot");
        stepped = null;
        return file;
    }
}
