package dev.keelraft.wal.internal.space;

/** The part of the reserve that a frame may use. */
public enum ReservePart {
    NONE,
    OPTIONAL,
    PROMISED
}
