/**
 * The transport between members: gRPC, with one stream of raft messages and one of forwarded proposals to each
 * peer, and one call for each snapshot, which another call resumes if the connection breaks.
 *
 * <pre>{@code
 *  kernel thread                    PeerLink, one per peer                         the peer's PeerService
 *  send(message) ─► SendQueue ─► drained while the call is ready ─► [network] ─► codec, checks ─► TransportHandler.received
 *  propose ───────────────────── Proposals, a stream ─────────────► [network] ─► TransportHandler.propose
 *  sendSnapshot ─► SnapshotSender, chunk by chunk, while ready ───► [network] ─► SnapshotReceiver ─► SnapshotSink
 * }</pre>
 *
 * <p>The rules:
 *
 * <ol>
 *   <li>The transport never blocks its callers. Work that takes time happens on the transport's own threads.
 *   <li>Nothing grows without limit. gRPC keeps all data that it is given until the network accepts the data. So the transport
 *       gives gRPC nothing while the call is not ready, and messages wait in a queue that is limited in messages and in bytes.
 *   <li>No peer delays another peer. Each peer has its own queue, call and state; the shared threads never wait for a peer or a
 *       disk.
 *   <li>Messages may be lost, as raft allows, but each lost message is counted.
 *   <li>Each call between members begins with a handshake: cluster, sender, receiver and versions must fit, and the host must
 *       accept the greeting. A caller that is no member cannot propose, and is heard only while the members have no leader.
 *   <li>Each attempt to reach a peer looks up the peer's name again, and uses the next of its URLs if the last one did not
 *       answer. When a peer calls, this member calls back at once, because the peer may have moved.
 *   <li>Messages of a peer arrive in the order in which the peer has sent them, also after the peer has connected again.
 * </ol>
 *
 * <p>A heartbeat may have to wait for appends, because the queue to one peer is first in, first out. The wait is the number of
 * bytes before the heartbeat, divided by the speed of the network. These bytes are at most the kernel's {@code
 * maxInflightBytes} of appends, because the kernel sends no more to a peer that has not acknowledged as much, and never more
 * than {@link dev.keelraft.example.peer.PeerOptions#queueBytes}. If these limits are higher than what the network carries
 * within an election time-out, the group loses its leader under load. Snapshots and proposals have their own streams, which
 * HTTP/2 serves in turn.
 *
 * <p>With {@code https} URLs the connections use TLS, and a trusted authority makes members check each other's certificates. With
 * {@code http} URLs the handshake protects against mistakes, not against attackers.
 *
 * <p>Read {@link dev.keelraft.example.peer.PeerTransport} first, {@code keel_peer.proto}, then {@code Handshake}, {@code
 * PeerLink}, {@code PeerService} and {@code IncomingStreams}, and the two ends of a snapshot. What does not depend on gRPC is in
 * {@link dev.keelraft.host.transport}.
 */
@NullMarked
package dev.keelraft.example.peer;

import org.jspecify.annotations.NullMarked;
