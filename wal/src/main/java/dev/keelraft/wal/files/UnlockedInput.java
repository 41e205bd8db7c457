package dev.keelraft.wal.files;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A buffered stream for one thread. It takes its lock once for each buffer, because a state may read one byte at a time. */
@SuppressWarnings("UnsynchronizedOverridesSynchronized")
public class UnlockedInput extends BufferedInputStream {
    static final int BUFFER_BYTES = 64 << 10;

    /** Wraps the stream of a file. */
    public UnlockedInput(InputStream file) {
        super(file, BUFFER_BYTES);
    }

    @Override
    public int read() throws IOException {
        byte[] buffer = buf;
        return buffer != null && pos < count ? buffer[pos++] & 0xff : super.read();
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        byte[] buffer = buf;
        if (buffer == null || length > count - pos) {
            return super.read(bytes, offset, length);
        }
        System.arraycopy(buffer, pos, bytes, offset, length);
        pos += length;
        return length;
    }
}
