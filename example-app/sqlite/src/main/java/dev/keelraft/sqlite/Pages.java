package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.state.StoreHooks;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.zip.CRC32C;
import org.sqlite.SQLiteException;

/** A snapshot as the pages of the database. Its restore evaluates no SQL, so each state can be restored. */
/* Format 2: the number of the format as a byte, u64 length, an SQLite file, and the CRC-32C of that file. */
final class Pages {
    static final byte FORMAT = 2;

    /** How the name of a temporary copy begins. */
    static final String COPY = "keel-copy-";

    private static final int BUFFER_BYTES = 256 << 10;

    /** Without syncs in between, the syncs of the Raft log would wait for the whole file. */
    private static final int SYNC_BYTES = 32 << 20;

    private Pages() {}

    /**
     * Writes a file that SQLite leaves alone: it is closed, or a reader has begun after a complete checkpoint. Other
     * threads may read the same object.
     */
    static void write(RandomAccessFile file, OutputStream stream) throws IOException {
        DataOutputStream out = new DataOutputStream(stream);
        long length = file.length();
        out.writeByte(FORMAT);
        out.writeLong(length);
        CRC32C crc = new CRC32C();
        byte[] buffer = new byte[BUFFER_BYTES];
        for (long position = 0; position < length; position += buffer.length) {
            int count = (int) Math.min(buffer.length, length - position);
            synchronized (file) {
                file.seek(position);
                file.readFully(buffer, 0, count);
            }
            crc.update(buffer, 0, count);
            out.write(buffer, 0, count);
        }
        out.writeInt((int) crc.getValue());
    }

    static void write(Path closed, OutputStream out) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(closed.toFile(), "r")) {
            write(file, out);
        }
    }

    /** Writes a commit of which some pages are only in the log, because an older reader has held the checkpoint up. */
    static void writeCopy(Link reader, Path beside, OutputStream out) throws IOException, SQLException {
        Path copy = newCopy(beside);
        try {
            reader.copyTo(copy);
            write(copy, out);
        } finally {
            StoreFile.delete(copy);
        }
    }

    /** Creates an empty file in the directory of another one, for its owner only. */
    static Path newCopy(Path beside) throws IOException {
        return Files.createTempFile(requireNonNull(beside.toAbsolutePath().getParent()), COPY, ".tmp");
    }

    /** Makes a durable database without the host's rows from a snapshot of either format. */
    static void restore(InputStream stream, Path file) throws IOException, SQLException {
        DataInputStream in = new DataInputStream(stream);
        byte format = in.readByte();
        if (format == FORMAT) {
            read(in, file);
        } else if (format != Dump.FORMAT) {
            throw new IOException(
                    "the snapshot is not from keel-sqlite, or from a newer release: it has the format " + format);
        }
        try (Link link = Link.to(file)) {
            link.run("PRAGMA fullfsync = ON; PRAGMA journal_mode = WAL; BEGIN");
            if (format == FORMAT) {
                check(link);
            } else {
                link.run(StoreFile.TABLES);
                Dump.read(in, link.connection);
            }
            link.run("DELETE FROM keel_host; COMMIT");
        }
    }

    private static void read(DataInputStream in, Path file) throws IOException {
        long length = in.readLong();
        CRC32C crc = new CRC32C();
        byte[] buffer = new byte[BUFFER_BYTES];
        try (FileOutputStream out = new FileOutputStream(file.toFile())) {
            for (long position = 0; position < length; ) {
                int count = (int) Math.min(buffer.length, length - position);
                in.readFully(buffer, 0, count);
                crc.update(buffer, 0, count);
                out.write(buffer, 0, count);
                position += count;
                if (position % SYNC_BYTES == 0 || position == length) {
                    out.getChannel().force(true);
                }
            }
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
