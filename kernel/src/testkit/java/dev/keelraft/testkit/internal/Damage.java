package dev.keelraft.testkit.internal;

/** The possible damage to an unsynced sector that has neither its old bytes nor all of its new bytes. */
public enum Damage {
    /** No damage: sectors are atomic. */
    NONE,
    /** Each byte of the sector is either old or new. */
    TORN,
    /** The sector has one half of the written bytes. */
    HALVES,
    /** The sector has random bytes in place of the written ones. */
    GARBAGE,
    /** Files have their new names and lengths, but no written sector. */
    LENGTHS_ALONE,
    /** Files have all written sectors, but no new name or length. */
    BYTES_ALONE
}
