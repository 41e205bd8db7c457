package dev.keelraft.host.internal.net;

import java.io.IOException;

/** The host cannot take a snapshot or a connection now. That is usual while a member catches up, or restarts. */
public final class BusyException extends IOException {
    private static final long serialVersionUID = 1L;

    public BusyException(String message) {
        super(message);
    }
}
