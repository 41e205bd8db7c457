/**
 * Building blocks for a custom {@link dev.keelraft.host.Transport}, independent of the wire protocol. Applications that
 * use the TCP transport do not need this package. The TCP transport and the gRPC transport of keel-kv are both built
 * from these classes. With them, a custom transport only has to connect, perform a handshake, and move bytes.
 *
 * <table class="striped">
 *   <caption>What a transport must do, and the class that does it</caption>
 *   <tr><th>Task<th>Class
 *   <tr><td>{@code members}: track the current and the removed members <td>{@link dev.keelraft.host.transport.Roster}
 *   <tr><td>refuse other clusters, also after the handshake <td>{@link dev.keelraft.host.transport.GreetingExchange}
 *   <tr><td>reconnect after a failure <td>{@link dev.keelraft.host.transport.Backoff}
 *   <tr><td>{@code send}: keep the order, limit the memory, and report a full queue once
 *       <td>{@link dev.keelraft.host.transport.SendQueue}
 *   <tr><td>validate incoming messages, and count all messages <td>{@link dev.keelraft.host.transport.Traffic}
 *   <tr><td>{@code propose}: always complete the future, and limit the pending proposals
 *       <td>{@link dev.keelraft.host.transport.ForwardedProposals}
 *   <tr><td>{@code sendSnapshot}: close the file, and report the outcome once
 *       <td>{@link dev.keelraft.host.transport.OutgoingSnapshot}
 *   <tr><td>validate an incoming snapshot, and close its sink once
 *       <td>{@link dev.keelraft.host.transport.IncomingSnapshot}
 *   <tr><td>abort a stalled snapshot transfer <td>{@link dev.keelraft.host.transport.Progress}
 *   <tr><td>keep snapshots from using all of the bandwidth <td>{@link dev.keelraft.host.transport.Throttle}
 * </table>
 *
 * <p>{@code TransportContract}, in the test jar of keel-host, tests any transport.
 */
@NullMarked
package dev.keelraft.host.transport;

import org.jspecify.annotations.NullMarked;
