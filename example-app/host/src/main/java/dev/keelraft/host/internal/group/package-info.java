/**
 * One group on this member. Read {@link dev.keelraft.host.internal.group.GroupDriver} first: it ticks and steps the
 * kernel, and sends, stores and applies its Readys. Each other class has one job in that loop.
 *
 * <ul>
 *   <li>{@link dev.keelraft.host.internal.group.Writes} proposes the commands of this member's clients until they are
 *       applied. They come through the {@link dev.keelraft.host.internal.group.Tray}. The
 *       {@link dev.keelraft.host.internal.group.Window} limits how many are out, and
 *       {@link dev.keelraft.host.internal.group.WaitingWrites} has the rest.
 *   <li>{@link dev.keelraft.host.internal.group.Backlog} finds out how far this member is behind the commit index.
 *   <li>{@link dev.keelraft.host.internal.group.Formats} lets a busy group begin batches.
 *   <li>{@link dev.keelraft.host.internal.group.Reads} lets linearizable reads wait for the leader's confirmation.
 *   <li>{@link dev.keelraft.host.internal.group.Forwarding} is the way of both to the leader.
 *   <li>{@link dev.keelraft.host.internal.group.LocalReads} lets reads wait for an index, and asks no other member.
 *   <li>{@link dev.keelraft.host.internal.group.Waiters} repeats queries until their results change, in the
 *       order of {@code WaiterQueue}.
 *   <li>{@link dev.keelraft.host.internal.group.HealthCheck} finds out whether this member is ready, or why not.
 *   <li>{@link dev.keelraft.host.internal.group.LeaderWork} runs a job in each term that this member leads.
 *   <li>{@link dev.keelraft.host.internal.group.Storing} has the Readys on their way to the disk.
 *   <li>{@link dev.keelraft.host.internal.group.Effects} does what a committed entry or a leader's snapshot demands.
 *   <li>{@link dev.keelraft.host.internal.group.SnapshotTransfers} sends a snapshot, and keeps the log after it.
 *   <li>{@link dev.keelraft.host.internal.group.MissingState} asks for one if the store of this member is behind its
 *       log.
 *   <li>{@link dev.keelraft.host.internal.group.Reports} has what the members have told the leader about themselves.
 *   <li>{@link dev.keelraft.host.internal.group.Reporter} tells it that.
 *   <li>{@link dev.keelraft.host.internal.group.DigestProbes} compares the digests of the members.
 *   <li>{@link dev.keelraft.host.internal.group.Versions} raises the version of a state machine.
 *   <li>{@link dev.keelraft.host.internal.group.GroupTime} chooses the time of commands.
 *   <li>{@link dev.keelraft.host.internal.group.Engines} chooses the SQLite and the time zone that execute them.
 *   <li>{@link dev.keelraft.host.internal.group.Overruns} decides about a command that exceeds a limit of this member.
 *   <li>{@link dev.keelraft.host.internal.group.Removal} decides when this member is removed.
 *   <li>{@link dev.keelraft.host.internal.group.MemberChanges} chooses the steps of a change of the members.
 *   <li>{@link dev.keelraft.host.internal.group.Members} lets the leader refuse a step after which the group would
 *       stop.
 *   <li>{@link dev.keelraft.host.internal.group.LeadershipTransfers} transfers the leadership. If that
 *       fails, {@link dev.keelraft.host.internal.group.Abdication} ends it.
 *   <li>{@link dev.keelraft.host.internal.member.Campaigns} elects a leader at once if the last one is gone.
 *   <li>{@link dev.keelraft.host.internal.group.PreferredLeader} claims the leadership for a higher priority.
 *   <li>{@link dev.keelraft.host.internal.group.Bootstrap} keeps founders without data from bootstrapping a group
 *       again.
 *   <li>{@link dev.keelraft.host.internal.group.Bootstrapper} asks and answers for it.
 *   <li>{@link dev.keelraft.host.internal.group.OtherHistories} keeps the messages of such a group from the kernel.
 * </ul>
 */
@NullMarked
package dev.keelraft.host.internal.group;

import org.jspecify.annotations.NullMarked;
