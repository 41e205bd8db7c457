package dev.keelraft.wal.files;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** A buffered stream for one thread. It takes its lock once for each buffer, because a state may write one byte at a time. */
@SuppressWarnings("UnsynchronizedOverridesSynchronized")
public final class UnlockedOutput extends BufferedOutputStream {
    /** Wraps the stream of a file. */
    public UnlockedOutput(OutputStream file) {
        super(file, UnlockedInput.BUFFER_BYTES);
    }

    @Override
    public void write(int value) throws IOException {
        if (count < buf.length) {
            buf[count++] = (byte) value;
        } else {
            super.write(value);
        }
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (length < buf.length - count) {
            System.arraycopy(bytes, offset, buf, count, length);
            count += length;
        } else {
            super.write(bytes, offset, length);
        }
    }
}
