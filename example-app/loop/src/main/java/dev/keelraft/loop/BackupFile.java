package dev.keelraft.loop;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * The bytes of a backup. All numbers are big-endian.
 *
 * <pre>
 * backup  "KEELLOOP", byte 1, long id, long index, long term, blocks, int 0, int CRC-32C of all that
 * block   int length, a part of what the capture has written
 * </pre>
 */
final class BackupFile {
    private static final long MAGIC = 0x4B45454C4C4F4F50L;
    private static final byte VERSION = 1;
    private static final int BUFFER_BYTES = 64 << 10;

    private BackupFile() {}

    /** The id is a random number, and is not 0. */
    record Head(long id, long index, long term) {}

    /** Takes the bytes of a capture. */
    static final class Writer extends OutputStream {
        private final CRC32C crc = new CRC32C();
        private final DataOutputStream out;
        private final Jobs jobs;
        private long stateBytes;

        Writer(OutputStream target, Head head, Jobs jobs) throws IOException {
            this.jobs = jobs;
            out = new DataOutputStream(new CheckedOutputStream(target, crc));
            out.writeLong(MAGIC);
            out.writeByte(VERSION);
            out.writeLong(head.id());
            out.writeLong(head.index());
            out.writeLong(head.term());
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value});
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            jobs.checkRunning();
            if (length > 0) {
                out.writeInt(length);
                out.write(bytes, offset, length);
                stateBytes += length;
            }
        }

        /** Makes the backup valid, and returns the size of its state. */
        long finish() throws IOException {
            out.writeInt(0);
            out.writeInt((int) crc.getValue());
            out.flush();
            return stateBytes;
        }
    }

    /** Reads the head at once. */
    static final class Reader {
        final Head head;
        private final CRC32C crc = new CRC32C();
        private final DataInputStream in;

        Reader(InputStream source) throws IOException {
            in = new DataInputStream(new CheckedInputStream(source, crc));
            try {
                require(in.readLong() == MAGIC, "was not written by AsyncLoop.backup, or is still compressed");
                require(in.readByte() == VERSION, "is damaged, or is of a newer release");
                head = new Head(in.readLong(), in.readLong(), in.readLong());
            } catch (EOFException e) {
                throw cutOff(e);
            }
        }

        /** Throws if the backup is not whole. */
        void copyState(OutputStream out) throws IOException {
            byte[] buffer = new byte[BUFFER_BYTES];
            try {
                for (int left = in.readInt(); left > 0; left = left > 0 ? left : in.readInt()) {
                    int length = Math.min(left, buffer.length);
                    in.readFully(buffer, 0, length);
                    out.write(buffer, 0, length);
                    left -= length;
                }
                int expected = (int) crc.getValue();
                require(in.readInt() == expected, "is damaged: its checksum is wrong");
            } catch (EOFException e) {
                throw cutOff(e);
            }
        }

        private static IOException cutOff(EOFException cause) {
            return new IOException("the backup is cut off, or is damaged", cause);
        }

        private static void require(boolean holds, String problem) throws IOException {
            if (!holds) {
                throw new IOException("the backup " + problem);
            }
        }
    }
}
