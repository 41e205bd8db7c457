package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.state.StoreHooks;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.BitSet;
import java.util.zip.CRC32C;
import org.sqlite.SQLiteException;

/** A snapshot as the pages of the database. Its restore evaluates no SQL, so each state can be restored. */
/*
 * Format 2: the number of the format as a byte, u64 length, an SQLite file, and the CRC-32C of that file.
 * Format 3: after the length, u32 bytes of a page, and a bit for each page that is left out, as u32 length and a BitSet.
 * The CRC covers those bits too.
 */
final class Pages {
    static final byte FORMAT = 2;
    static final byte SPARSE_FORMAT = 3;

    /** With fewer free pages, a snapshot keeps the earlier format. */
    private static final int MIN_FREE_PAGES = 256;

    /** How the name of a temporary copy begins. */
    static final String COPY = "keel-copy-";

    private static final int BUFFER_BYTES = 256 << 10;

    /** Without syncs in between, the syncs of the Raft log would wait for the whole file. */
    private static final int SYNC_BYTES = 32 << 20;

    /** The pages that a snapshot leaves out, counted from 0. */
    private record Gaps(int pageBytes, BitSet pages) {
        static final Gaps NONE = new Gaps(BUFFER_BYTES, new BitSet());

        /** Returns the first position from this one on that is in no gap. */
        long skip(long position) {
            return Math.max(position, (long) pages.nextClearBit((int) (position / pageBytes)) * pageBytes);
        }

        /** Returns how many bytes follow without a gap, up to one buffer. */
        int bytesAt(long position, long length) {
            long gap = pages.nextSetBit((int) (position / pageBytes));
            return (int) Math.min(BUFFER_BYTES, (gap < 0 ? length : gap * pageBytes) - position);
        }
    }

    private Pages() {}

    /**
     * Writes a file that SQLite leaves alone: it is closed, or a reader has begun after a complete checkpoint. Other
     * threads may read the same object.
     */
    static void write(RandomAccessFile file, boolean mayBeSparse, OutputStream stream) throws IOException {
        DataOutputStream out = new DataOutputStream(stream);
        long length = file.length();
        Gaps gaps = mayBeSparse ? freePagesOf(file) : Gaps.NONE;
        out.writeByte(gaps.pages.isEmpty() ? FORMAT : SPARSE_FORMAT);
        out.writeLong(length);
        CRC32C crc = new CRC32C();
        if (!gaps.pages.isEmpty()) {
            out.writeInt(gaps.pageBytes);
            Values.write(gaps.pages.toByteArray(), out);
            crc.update(gaps.pages.toByteArray());
        }
        byte[] buffer = new byte[BUFFER_BYTES];
        for (long position = 0; position < length; ) {
            int count = gaps.bytesAt(position, length);
            crc.update(readAt(file, position, buffer, count));
            out.write(buffer, 0, count);
            position = gaps.skip(position + count);
        }
        out.writeInt((int) crc.getValue());
    }

    /* The leaves of the free list have no content: https://sqlite.org/fileformat2.html#the_freelist */
    private static Gaps freePagesOf(RandomAccessFile file) throws IOException {
        ByteBuffer header = readAt(file, 0, new byte[100], 100);
        int pageBytes = header.getChar(16) == 1 ? 1 << 16 : header.getChar(16);
        long pages = file.length() / pageBytes;
        BitSet leaves = new BitSet();
        int left = header.getInt(36);
        if (left < MIN_FREE_PAGES) {
            return Gaps.NONE;
        }
        for (int trunk = header.getInt(32); left > 0 && trunk > 1 && trunk <= pages; left--) {
            ByteBuffer list = readAt(file, (trunk - 1L) * pageBytes, new byte[pageBytes], pageBytes);
            trunk = list.getInt();
            for (int count = list.getInt(); count > 0 && list.hasRemaining(); count--, left--) {
                int leaf = list.getInt();
                if (leaf > 1 && leaf <= pages) {
                    leaves.set(leaf - 1);
                }
            }
        }
        // A damaged list travels whole, and its receiver reports it.
        return left == 0 ? new Gaps(pageBytes, leaves) : Gaps.NONE;
    }

    private static ByteBuffer readAt(RandomAccessFile file, long position, byte[] buffer, int count)
            throws IOException {
        synchronized (file) {
            file.seek(position);
            file.readFully(buffer, 0, count);
        }
        return ByteBuffer.wrap(buffer, 0, count);
    }

    static void write(Path closed, boolean mayBeSparse, OutputStream out) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(closed.toFile(), "r")) {
            write(file, mayBeSparse, out);
        }
    }

    /** Writes a commit of which some pages are only in the log, because an older reader has held the checkpoint up. */
    static void writeCopy(Link reader, Path beside, boolean mayBeSparse, OutputStream out)
            throws IOException, SQLException {
        Path copy = newCopy(beside);
        try {
            reader.copyTo(copy);
            write(copy, mayBeSparse, out);
        } finally {
            StoreFile.delete(copy);
        }
    }

    /** Creates an empty file in the directory of another one, for its owner only. */
    static Path newCopy(Path beside) throws IOException {
        return Files.createTempFile(requireNonNull(beside.toAbsolutePath().getParent()), COPY, ".tmp");
    }

    /** Makes a durable database without the host's rows from a snapshot of any format. */
    static void restore(InputStream stream, Path file) throws IOException, SQLException {
        DataInputStream in = new DataInputStream(stream);
        byte format = in.readByte();
        if (format == FORMAT || format == SPARSE_FORMAT) {
            read(in, format, file);
        } else if (format != Dump.FORMAT) {
            throw new IOException(
                    "the snapshot is not from keel-sqlite, or from a newer release: it has the format " + format);
        }
        try (Link link = Link.to(file)) {
            link.run("PRAGMA fullfsync = ON; PRAGMA journal_mode = WAL; BEGIN");
            if (format != Dump.FORMAT) {
                check(link);
            } else {
                link.run(StoreFile.TABLES);
                Dump.read(in, link.connection);
            }
            link.run("DELETE FROM keel_host; COMMIT");
        }
    }

    private static void read(DataInputStream in, byte format, Path file) throws IOException {
        long length = in.readLong();
        Gaps gaps = format == FORMAT ? Gaps.NONE : new Gaps(in.readInt(), BitSet.valueOf(Values.bytes(in)));
        if (gaps.pageBytes < 512) {
            throw new IOException("the snapshot is damaged: its pages have " + gaps.pageBytes + " bytes");
        }
        CRC32C crc = new CRC32C();
        crc.update(gaps.pages.toByteArray());
        byte[] buffer = new byte[BUFFER_BYTES];
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            long unsynced = 0;
            for (long position = 0; position < length; ) {
                int count = gaps.bytesAt(position, length);
                in.readFully(buffer, 0, count);
                crc.update(buffer, 0, count);
                out.seek(position);
                out.write(buffer, 0, count);
                position = gaps.skip(position + count);
                unsynced += count;
                if (unsynced >= SYNC_BYTES) {
                    out.getChannel().force(true);
                    unsynced = 0;
                }
            }
            out.setLength(length);
            out.getChannel().force(true);
        }
        if (in.readInt() != (int) crc.getValue()) {
            throw new IOException("the snapshot is damaged: its checksum is wrong");
        }
    }

    /*
     * Pages carry the damage of their sender. SQLite checks the trees first, and then the rows. What it finds in rows
     * can be the work of valid SQL, such as a generated column that fails for an old row, and is the same on all members.
     */
    private static void check(Link link) throws IOException, SQLException {
        // The check reads the pages backwards. With a mapping, the system reads their neighbours too.
        link.run("PRAGMA ignore_check_constraints = ON; PRAGMA mmap_size = " + Long.MAX_VALUE);
        link.stopWhen(() -> {
            StoreHooks.noteProgress();
            return false;
        });
        try (Statement statement = link.connection.createStatement()) {
            String found = statement.executeQuery("PRAGMA quick_check(1)").getString(1);
            if (found.startsWith("*** in database")) {
                throw new IOException("the snapshot is damaged, so replace the member that has sent it: " + found);
            }
        } catch (SQLiteException e) {
            if (!CommandSession.isSameEverywhere(e)) {
                throw e;
            }
        }
    }
}
