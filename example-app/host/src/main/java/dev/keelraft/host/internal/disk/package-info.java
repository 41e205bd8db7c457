/**
 * The log that all groups share, and the files of snapshots.
 *
 * <ul>
 *   <li>{@link dev.keelraft.host.internal.disk.LogThread} appends the Readys of all groups, and syncs them together
 *       (group commit).
 *   <li>{@link dev.keelraft.host.internal.disk.GroupLog} is what one group can ask of that thread.
 *   <li>{@link dev.keelraft.host.internal.disk.DiskSpace} decides <b>what a full disk does</b>: commands are refused,
 *       and elections and reads continue.
 *   <li>{@link dev.keelraft.host.internal.disk.SnapshotFiles} writes, checks and deletes the files of snapshots.
 *   <li>{@link dev.keelraft.host.internal.disk.ReceivedSnapshot} stores and reads a leader's snapshot, before the
 *       kernel sees it.
 *   <li>{@link dev.keelraft.host.internal.disk.StoreDirectories} makes, syncs and deletes the directories of states on
 *       the disk.
 *   <li>{@link dev.keelraft.host.internal.disk.LostMembers} is the file of the members that a rescue has given up.
 *   <li>{@link dev.keelraft.host.internal.disk.KnownGroups} is the file of the groups whose data this member lacks.
 *   <li>{@link dev.keelraft.host.internal.disk.NewGroups} stores the first snapshot of a group that was split off, and
 *       tells the application which groups to start.
 *   <li>{@link dev.keelraft.host.internal.disk.Observer} lets the simulator check each write.
 * </ul>
 */
@NullMarked
package dev.keelraft.host.internal.disk;

import org.jspecify.annotations.NullMarked;
