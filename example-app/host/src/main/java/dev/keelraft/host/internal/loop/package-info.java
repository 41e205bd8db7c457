/**
 * The threads on which groups run, and the ways by which work reaches a group.
 *
 * <ul>
 *   <li>{@link dev.keelraft.host.internal.loop.LoopThread} is one such thread. In each turn it takes tasks, ticks, and
 *       lets groups work.
 *   <li>{@link dev.keelraft.host.internal.loop.LoopThreads} spreads the groups over these threads.
 *   <li>{@link dev.keelraft.host.internal.loop.ScheduledGroup} is a group on its thread. A group that fails ends there,
 *       alone.
 *   <li>{@link dev.keelraft.host.internal.loop.GroupHandle} takes the requests of this process.
 *   <li>{@link dev.keelraft.host.internal.loop.InboundHandler} takes what the transport brings.
 *   <li>{@link dev.keelraft.host.internal.loop.Groups} starts and deletes groups.
 *   <li>{@link dev.keelraft.host.internal.loop.PendingBootstraps} has the groups that are not bootstrapped yet.
 *   <li>{@link dev.keelraft.host.internal.loop.Backups} takes the state of a group between two commands, and writes it
 *       on another thread.
 *   <li>{@link dev.keelraft.host.internal.loop.AbsentGroups} handles the messages for groups that do not run here.
 *   <li>{@link dev.keelraft.host.internal.loop.OldSegments} bounds the log of all groups together.
 * </ul>
 */
@NullMarked
package dev.keelraft.host.internal.loop;

import org.jspecify.annotations.NullMarked;
