package dev.keelraft.host;

/** The requests of which a {@link HostListener} hears. */
public enum RequestKind {
    /** A command, with or without a session. */
    COMMAND,
    /** A linearizable read. */
    READ,
    /** A read of this member's own state. */
    LOCAL_READ
}
