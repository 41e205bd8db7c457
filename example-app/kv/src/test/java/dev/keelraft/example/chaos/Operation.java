package dev.keelraft.example.chaos;

/**
 * What a client has done, and what it was told.
 *
 * @param value what was written, or what a read has returned; empty if the key did not exist
 * @param expected for a swap: the revision at which the key must have changed last
 * @param applied whether the operation has changed the key
 * @param modified for a read: the revision at which the key has changed last, or 0 if it did not exist
 * @param revision the revision of the answer
 * @param returned the time of the answer, or {@link #NEVER} if there was none, or only an error
 */
record Operation(
        Kind kind,
        String key,
        String value,
        long expected,
        boolean applied,
        long modified,
        long revision,
        long invoked,
        long returned) {
    static final long NEVER = Long.MAX_VALUE;

    /** What the client has asked for. */
    enum Kind {
        PUT,
        DELETE,
        /** A put in a transaction, if the key has not changed since. */
        SWAP,
        READ,
        /** A read that may be old. */
        SERIALIZABLE_READ
    }

    boolean isKnown() {
        return returned != NEVER;
    }

    boolean writes() {
        return kind == Kind.PUT || kind == Kind.DELETE || kind == Kind.SWAP;
    }
}
