/**
 * The other processes. {@code FailureDetector} says which ones run. {@code Messenger} carries requests to those that take
 * them, at most once. {@code Outbox} owns the way to each one:
 *
 * <pre>
 * sender    Line      what waits, in two FairQueues, and what is refused
 *           Channel   the packets, their receipts, and their repetition
 *           Window    how much may be in flight, from the measured delay
 * receiver  Sequencer the order of the items, and the pieces of large ones
 * </pre>
 *
 * <p>A fixed bound on the bytes in flight would be too large for a thin link, or too small for a long one. A queue in
 * the network delays the pings, and so deposes leaders. So each link is measured, and the queue stays in the process.
 * As in LEDBAT (RFC 6817), the delay of one direction reveals a queue, so the two clocks need not agree.
 */
@NullMarked
package dev.keelraft.multiraft.internal.peers;

import org.jspecify.annotations.NullMarked;
