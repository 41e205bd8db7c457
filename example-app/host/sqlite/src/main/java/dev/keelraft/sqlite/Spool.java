package dev.keelraft.sqlite;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Bytes that stay in memory while they are few, and otherwise in a temporary file. It is never synced. */
final class Spool extends OutputStream {
    private static final int BUFFER_BYTES = 256 << 10;

    private record Overflow(Path path, RandomAccessFile file) {}

    private final Path beside;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private @Nullable Overflow overflow;

    /** The bytes in the file come first. */
    private long inFile;

    private int inBuffer;

    Spool(Path beside) {
        this.beside = beside;
    }

    long size() {
        return inFile + inBuffer;
    }

    void truncate(long size) {
        inFile = Math.min(inFile, size);
        inBuffer = (int) (size - inFile);
    }

    @Override
    public void write(int value) throws IOException {
        makeRoom();
        buffer[inBuffer++] = (byte) value;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            makeRoom();
            int count = Math.min(length - done, buffer.length - inBuffer);
            System.arraycopy(bytes, offset + done, buffer, inBuffer, count);
            inBuffer += count;
            done += count;
        }
    }

    private void makeRoom() throws IOException {
        if (inBuffer < buffer.length) {
            return;
        }
        if (overflow == null) {
            Path path = Pages.newCopy(beside);
            overflow = new Overflow(path, new RandomAccessFile(path.toFile(), "rw"));
        }
        overflow.file.seek(inFile);
        overflow.file.write(buffer);
        inFile += inBuffer;
        inBuffer = 0;
    }

    /** Returns all bytes. Write none until the stream is closed. */
    InputStream read() throws IOException {
        InputStream last = new ByteArrayInputStream(buffer, 0, inBuffer);
        if (overflow == null) {
            return last;
        }
        overflow.file.setLength(inFile);
        return new SequenceInputStream(new BufferedInputStream(new FileInputStream(overflow.path.toFile())), last);
    }

    /** Drops all bytes, and deletes the file. */
    void clear() throws IOException {
        truncate(0);
        if (overflow != null) {
            overflow.file.close();
            Files.deleteIfExists(overflow.path);
            overflow = null;
        }
    }
}
