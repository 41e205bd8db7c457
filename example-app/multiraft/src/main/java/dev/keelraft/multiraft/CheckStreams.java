package dev.keelraft.multiraft;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** The streams of a {@link StateCheck}. They use the freedoms of their contracts, and fail after a number of bytes. */
final class CheckStreams {
    static final int NEVER_FAILS = Integer.MAX_VALUE;

    private CheckStreams() {}

    /** Returns a stream with short reads, whose {@code available()} is 0. */
    static InputStream input(byte[] bytes, int failsAt) {
        return new InputStream() {
            private int position;

            @Override
            public int read() throws IOException {
                if (position == failsAt) {
                    throw new IOException("the check interrupts this snapshot");
                }
                return position < bytes.length ? bytes[position++] & 0xff : -1;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return super.read(target, offset, Math.min(length, 1 + position % 61));
            }
        };
    }

    static OutputStream output(int failsAt) {
        return new OutputStream() {
            private long position;

            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] source, int offset, int length) throws IOException {
                position += length;
                if (position > failsAt) {
                    throw new IOException("the check interrupts this capture");
                }
            }
        };
    }
}
