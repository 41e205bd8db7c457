package dev.keelraft.multiraft.internal.model;

/**
 * A point in the history of a directory.
 *
 * @param run the id of one start. A copy of the directory has other ones
 * @param count grows over all starts
 */
public record Mark(long run, long count) {
    public static final Mark NONE = new Mark(0, 0);
}
