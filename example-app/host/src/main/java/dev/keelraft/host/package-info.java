/**
 * Runs replicated state machines on Keel's Raft kernel, and provides the threads, the durable log, the snapshots and
 * the network around it.
 *
 * <p>A <i>group</i> is a set of <i>members</i> that replicate one state machine. Each member is a process that runs a
 * <i>host</i>, and one host can run many groups. All hosts that work together form a <i>cluster</i>.
 *
 * <h2>A first service</h2>
 *
 * <ol>
 *   <li>Implement {@link dev.keelraft.host.StateMachine}: how to execute a command, and how to write and read a
 *       snapshot.
 *   <li>Start it. {@link dev.keelraft.host.tcp.RaftNode} runs one group, and finds out by itself whether to bootstrap,
 *       restart or join. For several groups or full control, open a {@link dev.keelraft.host.RaftHost} with a
 *       {@link dev.keelraft.host.tcp.TcpTransport} and {@link dev.keelraft.host.HostOptions}.
 *   <li>Propose commands and run reads through the {@link dev.keelraft.host.RaftGroup}. A request that fails reports a
 *       {@link dev.keelraft.host.RequestFailure}.
 * </ol>
 *
 * <h2>Further tasks</h2>
 *
 * <table class="striped">
 *   <caption>Which type to use for which task</caption>
 *   <tr><th>Task<th>Types
 *   <tr><td>serve clients in other processes
 *       <td>{@link dev.keelraft.host.tcp.ClientPort}, {@link dev.keelraft.host.tcp.RaftClient}
 *   <tr><td>keep the state in a database <td>{@link dev.keelraft.host.DiskStateMachine}
 *   <tr><td>change behaviour in a rolling upgrade <td>{@link dev.keelraft.host.VersionedStateMachine}
 *   <tr><td>detect states that diverge <td>{@link dev.keelraft.host.DigestingStateMachine}
 *   <tr><td>run a job only on the leader <td>{@link dev.keelraft.host.LeaderJob}
 *   <tr><td>monitor and operate a host
 *       <td>{@link dev.keelraft.host.Health}, {@link dev.keelraft.host.HostListener},
 *       {@link dev.keelraft.host.AdminPort}
 *   <tr><td>restore a backup, or recover from a lost majority
 *       <td>{@link dev.keelraft.host.Restore}, {@link dev.keelraft.host.Rescue}
 *   <tr><td>shard the state <td>{@link dev.keelraft.host.SplittableStateMachine}, {@link dev.keelraft.host.Placement}
 *   <tr><td>keep existing formats of commands and snapshots
 *       <td>{@link dev.keelraft.host.Application}, {@link dev.keelraft.host.GroupClient}
 *   <tr><td>use another network protocol <td>{@link dev.keelraft.host.Transport}, {@link dev.keelraft.host.transport}
 * </table>
 *
 * <p>The API consists of this package, {@code tcp} and {@code transport}.
 */
/*
 * A tour for readers of the source.
 *
 * THE LAYERS
 *
 * Each layer uses only those below it, which ArchitectureTest enforces. The packages in internal are not exported, and
 * may change with any release. Each has a package-info that names its classes.
 *
 * tcp.ClientPort, tcp.RaftClient, tcp.RaftNode
 * internal.node        whether a process bootstraps, restarts or joins: Node
 * internal.client      clients in other processes: why their commands run once (Calls)
 * RaftHost, RaftGroup, GroupClient, Restore, Rescue, Placement, AdminPort
 * internal.admin       the requests of keel-tool
 * internal.loop        the loop threads, on which groups run
 * internal.group       one group: the driver of its kernel, requests, changes of the members
 * internal.guard       against mistakes in the code of users
 * internal.quiescence  when a group gets no ticks: Quiescence
 * internal.member      what a member knows: the leader, the members, their addresses
 * internal.state       ReplicatedState; why a command runs once: SessionTable; when a snapshot is taken: Snapshots
 * internal.disk        the log (group commit) and the files of snapshots; what a full disk does: DiskSpace
 * internal.protocol    the messages between hosts, and their bytes
 * internal.placement   which members and leaders should move
 * the other types of this package
 * internal.net         addresses and certificates, the same for all ports
 * internal.threads     threads, their inboxes, the clock
 *
 * THE PATH OF ONE COMMAND, PROPOSED AT THE LEADER
 *
 * thread
 * caller    RaftGroup.propose > GroupHandle.propose > ScheduledGroup.submit > Tray; the first one also > Inbox
 * loop      Writes.add; for all commands together: Writes.flush > Batch; Forwarding.propose > RawNode.propose
 * loop      LoopThread.turn > GroupDriver.handle > Transport.send, and Storing.store > GroupLog.persist
 * log       LogThread: append, then one sync for all groups > Inbox
 * loop      GroupDriver.persisted > RawNode.persisted
 * network   meanwhile a follower's transport, loop, log, loop and transport; then InboundHandler.received > Inbox
 * loop      ScheduledGroup.receive > GroupDriver.step > RawNode.step: the entry is committed
 * loop      GroupDriver.handle > Applier.run > MachineState.execute (SessionTable) > StateMachine.apply
 * loop      Effects.apply > Writes.applied > the caller's future
 *
 * On another member, Forwarding calls Transport.propose, and the leader's InboundHandler proposes. If the commands of a
 * group are slow, Applier executes them on a thread of their own.
 *
 * THE PATH OF ONE LINEARIZABLE READ, ON ANY MEMBER
 *
 * thread
 * caller    RaftGroup.read > GroupHandle.read > ScheduledGroup.submit > Inbox
 * loop      Reads.add; at the end of the turn, for all reads together: Reads.ask > RawNode.readIndex
 * network   the leader hears from a majority that it still leads; then InboundHandler.received > Inbox
 * loop      GroupDriver.handle > Reads.confirmed, with the commit index of the leader
 * loop      when that index is applied: ReplicatedState.commit; Reads.applied > the query > the caller's future
 *
 * A read that waits for a change begins in the same way, and then stays in Waiters, which repeats its query after later
 * entries. For a client in another process: Waits > Calls > Service > ServedWaits > GroupHandle.awaitChange.
 *
 * THE PATH OF ONE SNAPSHOT
 *
 * thread
 * loop        Effects.takeSnapshotIfDue > Snapshots.takeIfDue > ReplicatedState.checkpoint > StateMachine.snapshot
 * snapshots   SnapshotFiles.write > the user's SnapshotWriter
 * log         LogThread: the log refers to the file, and releases old entries > Inbox
 * loop        later a follower lacks such an entry: ReplicatedState.send > SnapshotTransfers > Transport.sendSnapshot
 * on the follower
 * network     InboundHandler.receiveSnapshot > ReceivedSnapshot: stores the file > ReplicatedState.read > Inbox
 * loop        Storing.offer > RawNode.step; GroupDriver.handle > Storing.store
 * log         LogThread: the log refers to the file; sync > Inbox
 * loop        GroupDriver.persisted > Effects.install: the new state replaces the old one
 *
 * The checkpoint of a DiskState is only a small file, which is written when its store has synced. SnapshotTransfers
 * writes a snapshot when a follower needs one, and DiskStates restores it there into a new directory.
 *
 * THE PATH OF A REMOVAL
 *
 * leader    MemberChanges > Members: proposes the change if the remaining voters can serve
 * each      AppliedState notes the id in the MemberHistory, which snapshots and stores keep
 * removed   Removal ends the group. At its next start: Restart finds the proof > FormerData > EmptyStart
 *
 * WHICH PROCESSES A HOST TALKS TO
 *
 * transport Greetings compares the identities; Copies keeps a second process of one member out
 * loop      Claims holds back a sole founder that an older group calls; MovedMembers tries new addresses
 *
 * THE PATH OF A NODE THAT JOINS
 *
 * process
 * new       RaftNode > NodeProcess > Node > EmptyStart > Round > Queries: asks the initial members how they stand
 * member    Queries > Node > RunningMember: its Standing shows a cluster that runs
 * new       starts its host under a drawn id; Joining asks to be added until it votes
 * member    Admission asks the MemberHistory, and decides whether it replaces a member > MemberChanges
 * leader    Members adds a learner, which gets the log or a snapshot; it votes when Reports show that it has caught up
 *
 * THE PATH OF ONE FAILOVER, AT A FOLLOWER
 *
 * thread
 * network   Link: the leader has closed its connection, and refuses the next one > InboundHandler > Inbox
 * loop      Quiescence > GroupDriver.gone > Campaigns: RawNode.forgetLeader, and at this member's turn RawNode.campaign
 * loop      the kernels exchange pre-votes and votes, and resolve a split vote without a timeout (Rivals)
 * loop      GroupDriver.handle sees the new leader > Writes.leaderChanged: the waiting commands are sent again
 *
 * A silent leader takes an election timeout longer: Campaigns.tick. Quiescent groups wait in LeaderlessGroups.
 */
@NullMarked
package dev.keelraft.host;

import org.jspecify.annotations.NullMarked;
