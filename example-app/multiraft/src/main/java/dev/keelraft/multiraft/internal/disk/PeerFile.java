package dev.keelraft.multiraft.internal.disk;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/**
 * The file {@code PEERS}, which keeps the last store of each other process, or 0. A damaged file counts as empty.
 *
 * <p>Its {@link CheckedBytes} have four numbers of four bytes for each process: its id, an unused one, its store, and another
 * unused one. Version 1 has only the first two.
 */
public final class PeerFile {
    private static final int VERSION = 2;
    private static final int PEER_BYTES = 4 * Integer.BYTES;

    private final Path directory;
    private final Path file;
    private final Executor onDisk;
    private final Executor onLoop;
    private final Map<Integer, Long> peers = new TreeMap<>();
    private boolean hasNews;
    private boolean isWriting;

    public PeerFile(Path directory, Executor onDisk, Executor onLoop) {
        this.directory = directory;
        this.onDisk = onDisk;
        this.onLoop = onLoop;
        file = directory.resolve("PEERS");
        CheckedBytes.read(file, VERSION).ifPresent(in -> decode(in, true));
        CheckedBytes.read(file, 1).ifPresent(in -> decode(in, false));
    }

    private void decode(ByteBuffer in, boolean hasStores) {
        while (in.remaining() >= (hasStores ? PEER_BYTES : PEER_BYTES / 2)) {
            int process = (int) (in.getLong() >>> Integer.SIZE);
            peers.put(process, hasStores ? in.getLong() >>> Integer.SIZE : 0);
        }
    }

    private ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(PEER_BYTES * peers.size());
        peers.forEach((process, store) ->
                out.putInt(process).putInt(0).putInt(store.intValue()).putInt(0));
        return ByteBuffer.wrap(CheckedBytes.seal(VERSION, out.array()));
    }

    /** Returns the processes that this directory has ever heard of. */
    public Map<Integer, Long> all() {
        return Collections.unmodifiableMap(peers);
    }

    /** Notes news for the next {@link #flush}. */
    public void note(int process, long store) {
        hasNews |= !Long.valueOf(store).equals(peers.put(process, store));
    }

    /** Writes what is new, or has failed. */
    public void flush() {
        if (hasNews && !isWriting) {
            hasNews = false;
            isWriting = true;
            ByteBuffer content = encode();
            onDisk.execute(() -> {
                boolean isDurable = write(content);
                onLoop.execute(() -> {
                    isWriting = false;
                    hasNews |= !isDurable;
                });
            });
        }
    }

    /** Writes in place: a full disk would refuse a second file, and leave the outdated one. */
    private boolean write(ByteBuffer content) {
        try (FileChannel out = FileChannel.open(file, CREATE, WRITE)) {
            while (content.hasRemaining()) {
                out.write(content, content.position());
            }
            out.truncate(content.limit());
            out.force(true);
            FileNames.sync(directory);
            return true;
        } catch (IOException full) {
            return false;
        }
    }
}
