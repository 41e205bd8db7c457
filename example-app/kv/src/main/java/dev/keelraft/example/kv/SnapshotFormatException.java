package dev.keelraft.example.kv;

import java.io.IOException;

/** A stream is not a complete, undamaged snapshot of a known version. No part of it may be used. */
public final class SnapshotFormatException extends IOException {
    private static final long serialVersionUID = 1;

    /** The kind of error in a stream. */
    public enum Reason {
        /** The stream does not begin like a snapshot. */
        NOT_A_SNAPSHOT,
        /** The version of the format is unknown. */
        UNKNOWN_VERSION,
        /** The stream ends too early. */
        TRUNCATED,
        /** There are bytes after the end of the snapshot. */
        TRAILING_BYTES,
        /** A record is longer than the limit. */
        RECORD_TOO_LONG,
        /** A record cannot be parsed, is in the wrong place, or contradicts another record. */
        MALFORMED,
        /** The checksum is wrong: at least one bit has changed. */
        CHECKSUM
    }

    private final Reason reason;

    /** Creates the exception for a reason. */
    public SnapshotFormatException(Reason reason, String text) {
        super(text);
        this.reason = reason;
    }

    /** Creates the exception for a reason. */
    public SnapshotFormatException(Reason reason, String text, Throwable cause) {
        super(text, cause);
        this.reason = reason;
    }

    /** Returns the kind of error. */
    public Reason reason() {
        return reason;
    }
}
