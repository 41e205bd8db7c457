/**
 * Compaction and catch-up. {@code Compactor} takes snapshots, and {@code Healer} replaces damaged files by them. {@code
 * Laggards} has a {@code CatchUpBudget} and a {@code SnapshotSender} for each process, and {@code SnapshotReceiver} is the other
 * end of a copy. {@code CopyFailures} finds another sender.
 *
 * <ul>
 *   <li>A group with few bytes of entries takes no snapshot for an old segment: the log copies those, which costs
 *       less than a file. A group keeps the entries that an absent member lacks while they are smaller than its
 *       state.
 *   <li>After a compaction, even a quiescent group calls {@code catchUp}. Until then the log keeps the segments.
 *   <li>A copy is a stream from file to file on its own connection, so it delays no heartbeat, and needs no heap.
 *   <li>A receiver never drops a snapshot that its sender has reported as arrived: the leader would wait for half of
 *       {@code snapshotTimeoutTicks}.
 *   <li>A receiver decodes the file before the node gets the message, because an unreadable snapshot in the log would
 *       prevent each restart. It replaces the state only after the log has synced the snapshot, which the node may
 *       ignore.
 *   <li>No snapshot replaces a damaged entry that the state lacks, and no leader sends an acknowledged entry again.
 *       Such a member is deleted, but only if the others have a majority.
 * </ul>
 */
@NullMarked
package dev.keelraft.multiraft.internal.snapshots;

import org.jspecify.annotations.NullMarked;
