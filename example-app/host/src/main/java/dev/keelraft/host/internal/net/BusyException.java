package dev.keelraft.host.internal.net;

import java.io.IOException;

/** The host cannot take a snapshot now. That is usual while a member catches up in many groups. */
public final class BusyException extends IOException {
    private static final long serialVersionUID = 1L;

    public BusyException(String message) {
        super(message);
    }
}
