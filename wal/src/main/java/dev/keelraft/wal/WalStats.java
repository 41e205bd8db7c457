package dev.keelraft.wal;

/**
 * The figures of a log, for all its groups. The counts begin at the open.
 *
 * @param diskBytes the length of the segments that are in use, without snapshot files, spare segments and the reserve
 * @param appends the frames that were appended: one for each batch, and the log's own, such as copies of old entries
 * @param appendedBytes the length of these frames
 * @param syncs the finished syncs of frames. A call of {@link Wal#sync} with nothing to sync does not count
 * @param readBytes what nodes and {@linkplain WalReader readers} have read from the segments
 * @param cacheMisses how often a node's entries had to be read from there: see {@link WalOptions#cacheBytes}
 */
public record WalStats(
        long diskBytes, long appends, long appendedBytes, long syncs, long readBytes, long cacheMisses) {}
