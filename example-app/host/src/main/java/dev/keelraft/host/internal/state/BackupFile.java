package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.Backup;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.SnapshotOutput;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.disk.SyncingChannel;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The file of a {@link Backup}. */
/*
 *   "KEELBACK", format 1           12 bytes
 *   whether the state is current   1
 *   the place                      see SnapshotFormat
 *   a whole snapshot               see SnapshotFormat
 *   SHA-256 of the bytes so far    32
 */
public final class BackupFile {
    private static final long MAGIC = 0x4b45454c_4241434bL; // "KEELBACK"
    private static final int FORMAT = 1;
    private static final int CHECKSUM_BYTES = 32;

    /** Reads the snapshot in a backup, which is not checked before it returns. */
    interface Reader {
        void read(SnapshotPoint point, DataInputStream snapshot) throws IOException;
    }

    private BackupFile() {}

    /**
     * What a backup is taken of.
     *
     * @param index see {@link Backup#index}. It can be above that of the entry
     * @param isCurrent see {@link Backup#isCurrent}
     */
    public record Source(SnapshotPoint point, long index, boolean isCurrent, Lineage lineage) {}

    /**
     * Writes a backup under another name, syncs it, and renames it. So a failure leaves an earlier backup as it was.
     *
     * @param isWanted stops the work when it returns false
     * @throws IOException if the backup fails, or if the file exists and is not an earlier backup of the same history
     */
    public static Backup write(Path file, Source source, SnapshotWriter writer, BooleanSupplier isWanted)
            throws IOException {
        checkReplaceable(file, source);
        try (UnfinishedBackup unfinished = UnfinishedBackup.of(file)) {
            byte[] checksum = write(
                    whileWanted(Channels.newOutputStream(new SyncingChannel(unfinished.channel())), isWanted),
                    source,
                    writer);
            unfinished.channel().force(true);
            // Another member may have written the file meanwhile.
            checkReplaceable(file, source);
            unfinished.renameTo(file);
            return describe(file, source.point, source.index, source.isCurrent, checksum);
        }
    }

    /** Writes the bytes of a backup to a stream, and returns their checksum. */
    public static byte[] write(OutputStream bytes, Source source, SnapshotWriter writer) throws IOException {
        MessageDigest digest = sha256();
        SnapshotOutput content = new SnapshotOutput(new DigestOutputStream(bytes, digest));
        DataOutputStream head = new DataOutputStream(content);
        head.writeLong(MAGIC);
        head.writeInt(FORMAT);
        head.writeBoolean(source.isCurrent);
        SnapshotFormat.write(source.point, head);
        writer.writeTo(content);
        content.finish();
        byte[] checksum = digest.digest();
        bytes.write(checksum);
        return checksum;
    }

    /** Stores a backup that another process has written, if it is whole, under the rules of a member's own file. */
    public static Backup receive(Path file, SnapshotWriter bytes) throws IOException {
        checkPlace(file);
        UnfinishedBackup.deleteAbandoned(file);
        try (UnfinishedBackup unfinished = UnfinishedBackup.of(file)) {
            bytes.writeTo(Channels.newOutputStream(new SyncingChannel(unfinished.channel())));
            unfinished.channel().force(true);
            Path whole = unfinished.unlocked();
            Backup read = check(whole);
            checkReplaceable(file, sourceOf(whole).orElseThrow());

            unfinished.renameTo(file);
            return new Backup(file, read.cluster(), read.group(), read.index(), read.isCurrent(), read.sha256());
        }
    }

    /** Reads a whole backup, and describes it if it is intact. */
    public static Backup check(Path file) throws IOException {
        return read(file, (point, snapshot) -> {});
    }

    private static void checkPlace(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException(file + " is a directory: name the file of the backup");
        }
        if (StoreDirectories.isLink(file)) {
            throw new IOException(file + " is a symbolic link, which the backup would replace: name the file itself");
        }
        if (!Files.isDirectory(requireNonNull(file.toAbsolutePath().getParent()))) {
            throw new IOException("the directory of " + file + " does not exist");
        }
    }

    private static void checkReplaceable(Path file, Source source) throws IOException {
        checkPlace(file);
        if (!Files.exists(file) || (Files.isRegularFile(file) && Files.size(file) == 0)) {
            return;
        }
        Source earlier = sourceOf(file)
                .orElseThrow(() -> new IOException(file + " exists, and is not a backup: choose another name"));
        SnapshotPoint old = earlier.point;
        SnapshotPoint point = source.point;
        if (old.group() != point.group()) {
            throw new IOException(
                    file + " is the backup of group " + old.group() + ": each group needs a file of its own");
        }
        // Only a restore leads from one cluster to another.
        boolean canBeSameCluster = old.cluster() == point.cluster() || point.index() >= Epochs.FIRST;
        if (!canBeSameCluster || !source.lineage.canFollow(earlier.lineage)) {
            throw new IOException(file + " has the state of cluster " + old.cluster() + " at index " + earlier.index
                    + ". The state here, of cluster " + point.cluster() + " at index " + source.index
                    + ", has another history. If this group has lost its data, restore that file; otherwise choose"
                    + " another name, or move the file away");
        }
        if (earlier.index > source.index) {
            throw new IOException(file + " has the state at index " + earlier.index + ", and this member"
                    + (source.isCurrent ? "" : ", which reaches no leader,") + " has only " + source.index
                    + ": choose another name");
        }
        if (earlier.isCurrent && !source.isCurrent) {
            throw new IOException("this backup is not current, and " + file + " was: choose another name");
        }
    }

    private static Optional<Source> sourceOf(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return Optional.empty();
        }
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
            if (!isMagic(in.readNBytes(Long.BYTES)) || in.readInt() != FORMAT) {
                return Optional.empty();
            }
            boolean isCurrent = in.readBoolean();
            SnapshotPoint point = SnapshotFormat.readPoint(in);
            return Optional.of(new Source(point, indexOf(point, in), isCurrent, lineageIn(file, in, point)));
        } catch (EOFException e) {
            return Optional.empty();
        }
    }

    /** Returns the index of the last command in a snapshot, and leaves the stream where it is. */
    static long indexOf(SnapshotPoint point, DataInputStream snapshot) throws IOException {
        return point.index() + SnapshotFormat.peekExtraIndexes(snapshot);
    }

    private static Lineage lineageIn(Path file, DataInputStream snapshot, SnapshotPoint point) throws IOException {
        try {
            return Lineage.of(SnapshotFormat.readHostData(snapshot, point).sessions());
        } catch (EOFException e) {
            // No restore could use this file.
            return Lineage.NONE;
        } catch (IOException e) {
            throw new IOException(
                    "cannot tell what " + file + " is a backup of: " + e.getMessage()
                            + ". Choose another name, or move the file away",
                    e);
        }
    }

    static boolean isMagic(byte[] first) {
        return first.length == Long.BYTES && ByteBuffer.wrap(first).getLong() == MAGIC;
    }

    private static OutputStream whileWanted(OutputStream stream, BooleanSupplier isWanted) {
        return new FilterOutputStream(stream) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (!isWanted.getAsBoolean()) {
                    throw new IOException("the backup was cancelled");
                }
                out.write(bytes, offset, length);
            }
        };
    }

    /**
     * Reads a whole backup.
     *
     * @throws IOException if the file is no backup, or is damaged
     */
    static Backup read(Path file, Reader reader) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new IOException("the backup " + file + (Files.exists(file) ? " is not a file" : " does not exist"));
        }
        MessageDigest digest = sha256();
        try (InputStream all = Files.newInputStream(file)) {
            DataInputStream in = new DataInputStream(new BufferedInputStream(
                    new DigestInputStream(first(Files.size(file) - CHECKSUM_BYTES, all), digest), 64 << 10));
            if (!isMagic(in.readNBytes(Long.BYTES))) {
                throw new IOException("it is not a backup of keel-host. If it is compressed, unpack it first");
            }
            SnapshotFormat.readFormat(in, "backup", FORMAT);
            boolean isCurrent = in.readBoolean();
            SnapshotPoint point = SnapshotFormat.readPoint(in);
            long index = indexOf(point, in);
            reader.read(point, in);
            in.transferTo(OutputStream.nullOutputStream());
            byte[] checksum = digest.digest();
            if (!Arrays.equals(checksum, all.readNBytes(CHECKSUM_BYTES))) {
                throw new IOException("its checksum is wrong, so the file is damaged or incomplete");
            }
            return describe(file, point, index, isCurrent, checksum);
        } catch (IOException e) {
            throw new IOException(
                    "cannot use the backup " + file + ": "
                            + (e instanceof EOFException ? "it is incomplete" : e.getMessage()),
                    e);
        }
    }

    private static InputStream first(long bytes, InputStream stream) {
        return new InputStream() {
            private long left = bytes;

            @Override
            public int read() throws IOException {
                return left-- > 0 ? stream.read() : -1;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int count = left <= 0 ? -1 : stream.read(into, offset, (int) Math.min(length, left));
                left -= Math.max(0, count);
                return count;
            }
        };
    }

    private static Backup describe(Path file, SnapshotPoint point, long index, boolean isCurrent, byte[] checksum) {
        return new Backup(
                file,
                point.cluster(),
                point.group(),
                index,
                isCurrent,
                HexFormat.of().formatHex(checksum));
    }

    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("each JDK has SHA-256", e);
        }
    }
}
