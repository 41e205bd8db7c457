package dev.keelraft.multiraft.internal.runtime;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;

/** Pauses the outgoing copies. Each has a connection of its own, with which it can take an uplink from the requests. */
final class CopyBrake {
    /** A receiver gives up a connection that stays silent. */
    private static final long MAX_PAUSE_MILLIS = 2000;

    private volatile boolean isOn;

    synchronized void set(boolean on) {
        isOn = on;
        if (!on) {
            notifyAll();
        }
    }

    InputStream slow(InputStream file) {
        return new FilterInputStream(file) {
            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                if (isOn) {
                    pause();
                }
                return super.read(bytes, offset, length);
            }
        };
    }

    @SuppressWarnings("WaitNotInLoop") // A pause that ends early does no harm.
    private synchronized void pause() throws InterruptedIOException {
        try {
            if (isOn) {
                wait(MAX_PAUSE_MILLIS);
            }
        } catch (InterruptedException closes) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the process is closing");
        }
    }
}
