/**
 * The tour of the library's inside. Nothing here is promised. Each layer uses only those with a higher
 * number. {@code ArchitectureTest} checks that.
 *
 * <pre>
 * 1   dev.keelraft.multiraft   MultiRaft: the calls. All layers may use the other types of the API
 * 2   .internal.runtime        threads, clock and network
 * 3   .internal.loop           runs all groups on one thread
 * 3   .internal.tcp            Keel's transport, which knows nothing of groups
 * 4   .internal.lifecycle      creates and removes groups
 * 5   .internal.catalog        runs and asks the library's own group, which lists each id
 * 6   .internal.requests       forwards requests, confirms reads, and paces writes
 * 6   .internal.watch          writes the lines and the metrics for operators
 * 7   .internal.placement      moves voters, and retires processes
 * 7   .internal.leaders        chooses the leaders
 * 7   .internal.snapshots      compacts the log, and sends copies
 * 7   .internal.state          calls the user's states, and bounds what waits for them
 * 7   .internal.rescue         forces groups after the loss of a majority
 * 8   .internal.group          one member: its node, its Readys, and the bound on open requests
 * 9   .internal.peers          the other processes
 * 9   .internal.disk           the log's writer, and the stored files
 * 10  .internal.wire           what processes send each other
 * 11  .internal.model          ids, members, goals, time, and the catalog's state
 * </pre>
 *
 * <p>Five subjects cross the layers:
 *
 * <ul>
 *   <li>Leaders. {@code LoopParts} lets the preferred voter of a new group campaign, and {@code Balancer} moves each later
 *       leadership.
 *   <li>Waiting commands. {@code Gateway.write} combines the bounds: {@code Admission} counts the open requests, {@code
 *       Workload} estimates the time of a database, and {@code State} limits the bytes that wait for it. A write then waits
 *       in {@code Requests} until it fits the lines ({@code WriteGate}) and the heap ({@code WriteWindow}).
 *   <li>The catalog. {@code Creations} and {@code Removals} write to it first. {@code Release} lets a machine go only if
 *       each listed group has a leader that does not need it. {@code CatalogRescue} restores a lost one.
 *   <li>Who may take part. {@code Founders} knows the cluster, and {@code Arrivals} asks it for each greeting and each packet.
 *       {@code Hellos} then compares the {@code Marks} of both directories. {@code Handshake} checks the certificate.
 *   <li>Stored formats. The table in {@code kernel/docs/compatibility.md} names each. Their code is in {@code disk},
 *       {@code model} and {@code rescue}.
 * </ul>
 *
 * <p>A write takes this way. The first column has the thread.
 *
 * <pre>
 * caller     MultiRaft.write, ProcessRuntime, Inbox
 * loop       Gateway.write, Requests.write, WriteGate, RawNode.propose
 * loop       GroupLoop.turn, Group.handle: queues the entry at LogWriter, and the appends at Outbox
 * log        LogWriter: one sync for all groups
 * network    PeerNetwork: one packet for each peer, and their answers
 * loop       Dispatcher, Quiescence.step, RawNode.step; then Group.apply, where HeapState applies the command
 * database   for a DiskState instead: StateJobs runs the batch that Applier has formed
 * loop       Requests.applied, Inbox
 * callbacks  Completer completes the future
 * </pre>
 *
 * <p>A forwarded write has one straight way to that leader and back. A receiver never forwards.
 *
 * <pre>
 * asked      Gateway.forwardWrite, Router, Messenger.ask, Line, PeerNetwork
 * leader     Arrivals, Dispatcher, Messenger.receive, Gateway.serve, and the write; then Messenger, Line, PeerNetwork
 * asked      Dispatcher, Messenger, Router.answered, Inbox, Completer
 * </pre>
 *
 * <p>A read at the leader needs no log, and wakes no group.
 *
 * <pre>
 * caller     MultiRaft.read, ProcessRuntime, Inbox
 * loop       Gateway.read, SharedReads: one question for each peer. A follower asks its leader through Requests.read
 * loop       a majority has answered: Requests.serveAt waits until the state has the index, and HeapState answers
 * database   for a DiskState instead: the query runs in the next job of its Applier
 * callbacks  Completer completes the future
 * </pre>
 */
@NullMarked
package dev.keelraft.multiraft.internal;

import org.jspecify.annotations.NullMarked;
