/**
 * Connects members and clients over TCP, with or without TLS, using only the JDK.
 *
 * <ul>
 *   <li>{@link dev.keelraft.host.tcp.RaftNode} runs a host with one group, and is the simplest way to start.
 *   <li>{@link dev.keelraft.host.tcp.TcpTransport} connects the members of a {@link dev.keelraft.host.RaftHost} that
 *       you open yourself.
 *   <li>{@link dev.keelraft.host.tcp.ClientPort} serves groups to other processes, which use a
 *       {@link dev.keelraft.host.tcp.RaftClient} and its {@link dev.keelraft.host.tcp.RemoteGroup}s. Clients use the
 *       same framing and TLS as members.
 *   <li>{@link dev.keelraft.host.tcp.TcpOptions} holds the TLS settings, the timeouts and the limits.
 * </ul>
 *
 * <h2>How members communicate</h2>
 *
 * <p><b>One connection for each pair of processes</b> carries the messages and proposals of all groups, in both
 * directions. Both processes try to connect, so it is enough that one of them knows the current address of the other.
 * Host names are resolved at each connection attempt, but the JVM may cache an old result: see the security property
 * {@code networkaddress.cache.ttl}.
 *
 * <p><b>Heartbeat latency.</b> Messages of one group keep their order, but groups take turns, and small messages overtake the large messages
 * of other groups. So a heartbeat waits at most for the large message that is being written, for the socket buffer, and
 * for the appends of its own group, which tell a follower as much as a heartbeat does. While a large frame is arriving,
 * the host is notified: see {@link dev.keelraft.host.TransportHandler#receiving}.
 *
 * <p><b>Failure detection.</b> If the other side closes a connection, the transport reconnects immediately. If that
 * fails too, it notifies the host that the member is {@linkplain dev.keelraft.host.TransportHandler#gone gone}.
 *
 * <p><b>Snapshots</b> use a separate connection for each transfer. The receiver confirms that bytes arrive. If the connection breaks or falls silent, the receiver keeps the
 * incomplete file for {@link dev.keelraft.host.tcp.TcpOptions.Builder#snapshotTimeout}, and the sender resumes where it
 * stopped. If the receiver has restarted, the sender starts over. The sender aborts the transfer when it makes no
 * progress for that timeout.
 *
 * <p><b>Threads.</b> All threads are daemon threads named {@code keel-tcp-...}. A transport has two permanent threads,
 * regardless of the number of members: a selector thread, which reads and writes all connections for messages, with or
 * without TLS, and a timer. Blocking work gets a temporary thread: each connection attempt, with its name lookup, TLS
 * handshake and first frames, and each snapshot that is being sent or received. As a shortcut, the loop thread writes a
 * small message itself if the connection is idle and its last message belonged to the same group; the loop thread never
 * blocks on the socket. A client port has two threads of its own, so clients cannot delay the messages of members. All
 * clients of a process that have the same thread factory share two threads.
 *
 * <p><b>A slow group</b> does not delay the selector thread, which only hands messages to the host. If a handler, a
 * logger or a dependent stage blocks nevertheless, a new thread takes over the selector after 100 to 200 ms, and only
 * the connection that caused the call is not read.
 *
 * <p><b>Memory.</b> A connection holds buffers only while it has incomplete or unsent frames. The queues for all
 * members together hold at most twice {@link dev.keelraft.host.tcp.TcpOptions.Builder#queueBytes}. In addition, each
 * member may have one message that waits in an otherwise empty queue, one that is being written, and one that is being
 * read.
 *
 * <p><b>Security.</b> Without TLS, the handshake rejects misconfigured processes, such as a member of another cluster,
 * but not attackers. With TLS, the certificate of a known member must match one of its addresses, in both directions.
 * But a process with any trusted certificate can present an id that this member does not know, and is accepted, because
 * that is how a member that was down learns of new members. To bind certificates to ids, use
 * {@link dev.keelraft.host.tcp.TcpOptions.Builder#certificateCheck}, or a certificate authority that signs only the
 * certificates of members.
 */
/*
 * A tour for readers of the source.
 *
 *  host               this process                     the other process                host
 *  send, propose ───► SendQueue ─► Network ─► [ TCP ] ─► Network ──────────► TransportHandler.received, propose
 *  sendSnapshot  ───► SnapshotSender ───────► [ TCP ] ─► SnapshotReceiver ─► SnapshotSink
 *
 * Read TcpTransport first, then Link, FrameOutput and Frame, FrameChannel and Network, Acceptor, and the two ends of a
 * snapshot. A few SnapshotSenders run at a time. If two processes connect at once, the member with the smaller id
 * decides which connection is used; Link explains how. What does not depend on TCP is in dev.keelraft.host.transport.
 */
@NullMarked
package dev.keelraft.host.tcp;

import org.jspecify.annotations.NullMarked;
