package dev.keelraft.loop;

import dev.keelraft.model.Snapshot;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.SnapshotCodec;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalStorage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Gives a {@link Database} its positions, and decides at a start whether its state fits the log. Each start and each restore draws a
 * <i>stamp</i>, and stores it in the file {@code DATABASE} before it changes the database. So no position fits that is of another
 * directory, or is left from before a restore, whatever the database has lost.
 *
 * <pre>
 * position  int CRC-32C of the rest, long stamp, a snapshot without data: the index, the term and the members
 * DATABASE  long count of the log's opens, long stamp, long stamp with which the start has found the state, long index of that state
 * </pre>
 */
final class Positions {
    static final byte[] NONE = {};

    private final DatabaseMachine database;
    private final Wal wal;
    private final Jobs jobs;
    private final StoredFile file;
    private volatile long stamp;

    /** What the database has got last; no bytes after a clear. Only the machine's jobs use it. */
    private byte[] stored = NONE;

    /** The content of the file at the start, after the count; nothing if no position can fit. */
    private final Optional<ByteBuffer> stamps;

    /** Counts this open at once, so that a start that fails later costs no restore. */
    Positions(DatabaseMachine database, Wal wal, Jobs jobs) throws IOException {
        this.database = database;
        this.wal = wal;
        this.jobs = jobs;
        file = StoredFile.of(wal, "DATABASE");
        stamps = loadStamps();
        if (stamps.isPresent()) {
            ByteBuffer in = stamps.get().duplicate();
            save(in.getLong(), in.getLong(), in.getLong());
        }
    }

    /** An earlier release would have filled the database, and left its position. */
    private Optional<ByteBuffer> loadStamps() {
        try {
            return file.load("it cannot keep its database")
                    .filter(in -> wal.recovered().bootCount() - in.getLong() <= 1);
        } catch (IOException e) {
            jobs.warn("continues, but " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns where the stored state is, if the log can continue from there. */
    Optional<Snapshot> resume() throws IOException {
        byte[] position = database.position();
        if (position == null || position.length == 0) {
            jobs.log("finds no position in its database, and fills it");
            return Optional.empty();
        }
        long found;
        Snapshot state;
        try {
            ByteBuffer in = PacketCodec.unseal(position, "its position");
            found = in.getLong();
            state = SnapshotCodec.decode(PacketCodec.readBytes(in, in.remaining()), PacketCodec.LIMITS);
            checkStamp(found, state.index());
            checkLog(state);
        } catch (IOException | MalformedMessageException misfit) {
            jobs.warn("fills its database again, because " + misfit.getMessage());
            return Optional.empty();
        }
        drawStamp(found, state.index());
        stored = position.clone();
        return Optional.of(state);
    }

    private void checkStamp(long found, long index) throws IOException {
        ByteBuffer in = stamps.orElseThrow(
                () -> new IOException("this log is new, or another program has opened it meanwhile"));
        require(
                found == in.getLong() || (found == in.getLong() && index <= in.getLong()),
                "it is of another directory, or of an earlier state of this one");
    }

    private void checkLog(Snapshot state) throws IOException {
        WalStorage log = wal.storage();
        require(state.index() >= wal.recovered().snapshot().index(), "it is older than the last snapshot");
        require(
                state.index() <= log.lastIndex() && log.term(state.index()) == state.term(),
                "it has entries that the log lacks");
    }

    private static void require(boolean holds, String problem) throws IOException {
        if (!holds) {
            throw new IOException(problem);
        }
    }

    /** Ends each stored position. Call this before the state is cleared. */
    void forget() throws IOException {
        drawStamp(0, 0);
        stored = NONE;
    }

    private void drawStamp(long found, long index) throws IOException {
        stamp = new SecureRandom().nextLong();
        save(stamp, found, index);
    }

    private void save(long newest, long found, long index) throws IOException {
        ByteBuffer out =
                ByteBuffer.allocate(4 * Long.BYTES).putLong(wal.recovered().bootCount());
        file.save(out.putLong(newest).putLong(found).putLong(index).array());
    }

    byte[] of(Snapshot state) {
        byte[] bytes = SnapshotCodec.encode(new Snapshot(state.index(), state.term(), state.confState(), NONE));
        ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + Long.BYTES + bytes.length);
        return PacketCodec.seal(out.putInt(0).putLong(stamp).put(bytes).array());
    }

    /** Returns a result for each command. Two members on one database would apply each command twice. */
    List<byte[]> apply(List<Database.Command> commands, byte[] position) {
        if (stored.length > 0 && !Arrays.equals(stored, database.position())) {
            throw new IllegalStateException("position() does not return what the last apply has got."
                    + " Store it also for an empty batch, and give each member a database of its own");
        }
        stored = position;
        return database.apply(commands, position.clone());
    }
}
