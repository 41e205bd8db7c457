package dev.keelraft.example.etcd;

import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.SnapshotFormat;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import dev.keelraft.example.kv.SnapshotFormatException;
import dev.keelraft.example.kv.SnapshotFormatException.Reason;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.util.Arrays;

/**
 * The file that {@code etcdctl snapshot save} writes: "KEELKVBK", the length of a snapshot in 8 bytes, the snapshot, zero bytes, and the
 * SHA-256 of all that. As etcdctl demands, the length of the file is a multiple of 512, plus 32.
 *
 * @param position of the snapshot
 * @param state what is saved, without its past
 * @param snapshotBytes the length of the snapshot
 */
public record BackupFile(Position position, KeyValueState state, long snapshotBytes) {
    private static final byte[] MAGIC = "KEELKVBK".getBytes(StandardCharsets.US_ASCII);
    private static final int HEAD_BYTES = 2 * Long.BYTES;

    /** Says how to get the data of etcd. */
    public static final String FROM_ETCD =
            "it is from etcd, and keel-kv does not read etcd's files. Run etcd with this data, and copy the"
                    + " keys with: etcdctl make-mirror URL-OF-KEEL-KV";

    /** The head of the first page of etcd's database. */
    private static final byte[] ETCD_HEAD = {0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0};

    private static final int BLOCK_BYTES = 512;
    private static final int HASH_BYTES = 32;

    /** Returns the file for a state. */
    public static BackupFile of(Position position, KeyValueState state) throws IOException {
        return new BackupFile(position, state, SnapshotFormat.lengthOf(position, state));
    }

    /** Returns the length of the file. */
    public long length() {
        return HEAD_BYTES + snapshotBytes + paddingAfter(snapshotBytes) + HASH_BYTES;
    }

    private static int paddingAfter(long snapshotBytes) {
        return (int) (BLOCK_BYTES - (HEAD_BYTES + snapshotBytes) % BLOCK_BYTES);
    }

    /**
     * Writes the file.
     *
     * @param stream is flushed, but not closed
     */
    public void write(OutputStream stream) throws IOException {
        DigestOutputStream hashed = new DigestOutputStream(stream, Sha256.begin());
        hashed.write(ByteBuffer.allocate(HEAD_BYTES)
                .put(MAGIC)
                .putLong(snapshotBytes)
                .array());
        SnapshotFormat.write(hashed, position, state);
        hashed.write(new byte[paddingAfter(snapshotBytes)]);
        stream.write(hashed.getMessageDigest().digest());
        stream.flush();
    }

    /**
     * Reads a file.
     *
     * @param stream is not closed
     * @throws SnapshotFormatException if the file is incomplete, damaged, or not one of this server
     */
    public static Loaded read(InputStream stream) throws IOException {
        DigestInputStream hashed = new DigestInputStream(stream, Sha256.begin());
        byte[] head = hashed.readNBytes(HEAD_BYTES);
        if (Arrays.equals(head, ETCD_HEAD)) {
            throw new SnapshotFormatException(Reason.NOT_A_SNAPSHOT, FROM_ETCD);
        }
        if (head.length < HEAD_BYTES || !Arrays.equals(Arrays.copyOf(head, MAGIC.length), MAGIC)) {
            throw new SnapshotFormatException(
                    Reason.NOT_A_SNAPSHOT,
                    "it was not saved from this server: the first bytes are not those of a backup");
        }
        long snapshotBytes = ByteBuffer.wrap(head).getLong(MAGIC.length);
        Loaded loaded = SnapshotFormat.read(new Part(hashed, snapshotBytes));
        hashed.readNBytes(paddingAfter(snapshotBytes));
        if (!Arrays.equals(hashed.getMessageDigest().digest(), stream.readNBytes(HASH_BYTES))) {
            throw new SnapshotFormatException(Reason.CHECKSUM, "its SHA-256 checksum does not match its content");
        }
        return loaded;
    }

    /** The next bytes of a stream, as a stream of their own. */
    private static final class Part extends FilterInputStream {
        private long left;

        Part(InputStream whole, long bytes) {
            super(whole);
            left = bytes;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int read = left <= 0 ? -1 : super.read(buffer, offset, (int) Math.min(length, left));
            left -= Math.max(0, read);
            return read;
        }

        @Override
        public int available() {
            return 0;
        }
    }
}
