/**
 * Quiescence: a group without work gets no ticks and sends no heartbeats.
 *
 * <ul>
 *   <li>{@link dev.keelraft.host.internal.quiescence.Quiescence} decides <b>when a group is quiescent</b>, and when it
 *       wakes. Read it first.
 *   <li>{@link dev.keelraft.host.internal.quiescence.QuiescibleGroup} is the state of one group's quiescence.
 *   <li>{@link dev.keelraft.host.internal.quiescence.Agreements} lets the members of a group agree on quiescence.
 *   <li>{@link dev.keelraft.host.internal.quiescence.PeerMonitor} watches the other processes, once for all groups.
 *   <li>{@link dev.keelraft.host.internal.quiescence.LeaderlessGroups} chooses who campaigns in the groups that have
 *       lost their leader.
 *   <li>{@link dev.keelraft.host.internal.quiescence.Recoveries} limits how many groups wake at a time.
 * </ul>
 *
 * <h2>The rules</h2>
 *
 * <p>With 16 groups or more, a leader that has been idle for three ticks asks the other members to quiesce. With more
 * than 256 groups awake on a thread, it asks as soon as its work is done. The processes exchange one message at each
 * tick, which stands for all groups. A dead member keeps no group awake.
 *
 * <p>When a process fails, one member of each group that it led campaigns. A thread runs up to 128 elections at a time,
 * and a group for which a client of any member waits skips the queue. While the process serves clients, a thread starts
 * 16 elections or catch-ups every 10 ms, or ten times a tick if that is more often. A thread with 32 or more waiting
 * requests starts only 16 elections in a tick. One election timeout after the last request, these limits end.
 *
 * <p>A member that is cut off from the leader campaigns. The other followers ask the leader's process whether it still
 * leads, and do not vote. If only the direction from the leader fails, its groups stay awake until the link works.
 */
@NullMarked
package dev.keelraft.host.internal.quiescence;

import org.jspecify.annotations.NullMarked;
