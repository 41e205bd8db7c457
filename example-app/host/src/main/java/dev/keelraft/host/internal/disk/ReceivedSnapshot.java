package dev.keelraft.host.internal.disk;

import dev.keelraft.host.SnapshotSink;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.SnapshotFiles.Preparation;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.threads.Worker;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Receives a leader's snapshot. The kernel may be notified of it only when all of its bytes are here, checked and
 * durable.
 *
 * <p>The state is read, and the file compared and synced for the log, before the loop thread is notified of it. That
 * thread then only has to exchange one state for another.
 *
 * @param <S> the state
 */
public final class ReceivedSnapshot<S> implements SnapshotSink {
    /**
     * A snapshot that is complete on the disk and ready for the log, and its state.
     *
     * @param bytes how many have arrived; the log may get a smaller file in their place
     */
    public record Arrived<S>(Message message, Stored stored, PreparedSnapshot prepared, S state, long bytes) {
        public Snapshot snapshot() {
            return stored.snapshot();
        }
    }

    /** The way to the kernel. */
    public interface Destination<S> {
        /** Returns when the loop thread has the snapshot. */
        void take(Arrived<S> arrived) throws IOException;
    }

    /** Reads the state from a file. */
    public interface Loader<S> {
        S read(InputStream in, Snapshot snapshot) throws IOException;

        /** Returns a writer of what the log gets in place of the file, if the state is durable without it. */
        default Optional<SnapshotWriter> checkpointOf(S state, Snapshot snapshot) {
            return Optional.empty();
        }

        /** Lets go of a state that the loop thread will not get. */
        default void discard(S state) {}
    }

    private final SnapshotFiles files;
    private final long group;
    private final Message message;
    private final Snapshot snapshot;
    private final SnapshotDescriptor descriptor;
    private final Loader<S> loader;
    private final Preparation preparation;
    private final Destination<S> destination;
    private final Runnable end;
    private final String name;
    private final FileChannel channel;

    /** The sender does not wait long for {@link #finish}, so the disk works while the bytes arrive. */
    private final SyncingChannel output;

    private final CRC32C crc = new CRC32C();
    private long bytes;

    /**
     * Begins with an empty file.
     *
     * @param message the leader's, of the type INSTALL_SNAPSHOT
     * @param announced how many bytes the leader wants to send
     * @param end runs once, however this ends
     * @throws IOException if the message contradicts the announcement, or the file cannot be created
     */
    public ReceivedSnapshot(
            SnapshotFiles files,
            long group,
            Message message,
            long announced,
            Loader<S> loader,
            Preparation preparation,
            Destination<S> destination,
            Runnable end)
            throws IOException {
        this.files = files;
        this.group = group;
        this.message = message;
        this.snapshot = ((Body.InstallSnapshot) message.body()).snapshot();
        this.descriptor = SnapshotDescriptor.of(snapshot);
        this.loader = loader;
        this.preparation = preparation;
        this.destination = destination;
        this.end = end;
        if (descriptor.bytes() != announced) {
            throw new IOException(
                    "the sender announces " + announced + " bytes, and the snapshot names " + descriptor.bytes());
        }
        name = files.newName(group, snapshot);
        try {
            channel = OwnerOnly.createFile(files.unfinished(name));
        } catch (IOException e) {
            files.release(name);
            throw e;
        }
        output = new SyncingChannel(channel);
    }

    @Override
    public void write(ByteBuffer chunk) throws IOException {
        bytes += chunk.remaining();
        if (bytes > descriptor.bytes()) {
            throw new IOException("the file is longer than the announced " + descriptor.bytes() + " bytes");
        }
        crc.update(chunk.duplicate());
        output.write(chunk);
    }

    @Override
    public void finish() throws IOException {
        try {
            check();
            channel.force(true);
            channel.close();
            S state;
            try (InputStream in = new BufferedInputStream(watched(Files.newInputStream(files.unfinished(name))))) {
                state = loader.read(in, snapshot);
            }
            handOver(state);
        } catch (Throwable e) {
            // Errors too: the state may be too large for the memory that is left.
            channel.close();
            files.discard(group, name);
            throw e;
        } finally {
            end.run();
        }
    }

    private void handOver(S state) throws IOException {
        String kept = name;
        try {
            Optional<SnapshotWriter> checkpoint = loader.checkpointOf(state, snapshot);
            SnapshotFile file;
            if (checkpoint.isPresent()) {
                files.discard(group, name);
                file = files.write(group, snapshot, checkpoint.get()).file();
                kept = file.name();
            } else {
                file = new SnapshotFile(name, bytes, descriptor.crc32c());
                files.finish(group, file);
            }
            PreparedSnapshot prepared = preparation.prepare(file);
            destination.take(new Arrived<>(message, new Stored(snapshot, file), prepared, state, bytes));
        } catch (Throwable e) {
            loader.discard(state);
            files.discard(group, kept);
            throw e;
        }
    }

    /** Tells the watchdog that the reader gets further. */
    private static InputStream watched(InputStream file) {
        return new FilterInputStream(file) {
            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                Worker.current().works();
                return in.read(into, offset, length);
            }
        };
    }

    private void check() throws IOException {
        if (bytes < descriptor.bytes()) {
            throw new IOException("the file has " + bytes + " of the announced " + descriptor.bytes() + " bytes");
        }
        if ((int) crc.getValue() != descriptor.crc32c()) {
            throw new IOException("the file has the checksum " + Integer.toHexString((int) crc.getValue())
                    + ", and the announced one is " + Integer.toHexString(descriptor.crc32c()));
        }
    }

    @Override
    public void abort() {
        try {
            channel.close();
            files.discard(group, name);
        } catch (IOException e) {
            // The next start deletes the file.
        } finally {
            end.run();
        }
    }
}
