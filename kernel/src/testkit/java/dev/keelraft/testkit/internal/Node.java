package dev.keelraft.testkit.internal;

/** A file or a directory. */
public sealed interface Node permits Directory, Inode {
    /** Tells the file its newest name. */
    default void called(String name) {}
}
