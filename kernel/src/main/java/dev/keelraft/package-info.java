/**
 * A Raft kernel that does no IO, starts no thread, reads no clock and takes no lock. The host does all of this, and
 * calls the kernel.
 *
 * <p>Start with {@link dev.keelraft.RawNode}, which shows the loop of a host in ten lines, and
 * {@link dev.keelraft.Ready}, which says what the host must do with each part. The repository has pages for users in
 * {@code kernel/docs}:
 *
 * <ul>
 *   <li>{@code host.md}: a whole host, and what it must do;
 *   <li>{@code errors.md}: results and failures, and what to do about them;
 *   <li>{@code etcd-differences.md}: where the behaviour differs from that of etcd's raft library, with the story,
 *       source and cost of each difference. {@code Deviation} has one constant for each of them.
 * </ul>
 *
 * <h2>How an append becomes a Ready</h2>
 *
 * <pre>
 *   bytes -&gt; MessageCodec -&gt; RawNode.step -&gt; Raft.step -&gt; Follower.step -&gt; RaftLog.appendIfMatching -&gt; Unstable
 *            (proto module)  for this node?  terms, votes  rules of a      match, conflict            the end of the log
 *                            from a member?                follower             |                     that is not durable
 *                                                                               +-&gt; Outbox: the acknowledgement, sent when
 *                                                                                   the entries are durable
 *   RawNode.ready() &lt;- Unstable (entries), Raft (hard state), Outbox (messages), RaftLog (committed entries)
 * </pre>
 *
 * <p>Before a message can change any state, {@code MessageValidator} checks its structure, and {@code CommittedPrefix}
 * and {@code Founders} compare it with the committed entries.
 *
 * <h2>Reading order</h2>
 *
 * <ol>
 *   <li>{@link dev.keelraft.RawNode} and {@link dev.keelraft.Ready};
 *   <li>{@code Raft}: what every node does, whatever its role: terms, votes, changes of role (paper, figure 2: "Rules
 *       for Servers");
 *   <li>{@code Follower}, {@code Candidate}, {@code Leader}: each follows one block of figure 2;
 *   <li>{@code RaftLog} and {@code Unstable}: the log, of which one part is durable and the other is in memory, and the
 *       indexes that mark its progress;
 *   <li>{@code Outbox}: which messages wait for the disk;
 *   <li>{@code tracker.Progress}: what a leader knows about a peer; {@code quorum}: what a majority has decided;
 *       {@code confchange.Changer}: how members change; {@code CatchUp} and {@code LeavingVoters}: when a new member
 *       may campaign, and when an old one may stop;
 *   <li>{@code Reads} and {@code LeaderReads}: linearizable reads; {@code LeaderSnapshots}: when a leader sends a
 *       snapshot.
 * </ol>
 *
 * <p>{@code kernel/README.md} has a table from each rule to its code and its tests. "The paper" is Ongaro and
 * Ousterhout, "In Search of an Understandable Consensus Algorithm", extended version; "the thesis" is Ongaro,
 * "Consensus: Bridging Theory and Practice".
 */
@NullMarked
package dev.keelraft;

import org.jspecify.annotations.NullMarked;
