/**
 * Clients in other processes, without the wire. {@code Calls} is the client: it numbers commands, chooses a member, and
 * repeats. {@code Service} is the member. A {@code Request} goes one way, and an {@code Answer} the other.
 * {@code RaftClient} and {@code ClientPort} carry them over TCP. Reads that wait for a change are in {@code Waits} and
 * {@code ServedWaits}.
 */
@NullMarked
package dev.keelraft.host.internal.client;

import org.jspecify.annotations.NullMarked;
