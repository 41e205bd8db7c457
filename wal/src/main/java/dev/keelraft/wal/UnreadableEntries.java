package dev.keelraft.wal;

import java.nio.file.Path;

/**
 * Consecutive entries that a log cannot read: see {@link Wal#unreadableEntries} and {@link WalVerdict}.
 *
 * @param file the damaged segment
 * @param group the group of the entries
 * @param firstIndex the first entry
 * @param lastIndex the last entry
 */
public record UnreadableEntries(Path file, long group, long firstIndex, long lastIndex) {}
