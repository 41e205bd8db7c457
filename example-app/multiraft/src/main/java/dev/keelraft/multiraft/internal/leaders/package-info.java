/**
 * Which process leads. {@code Preference} chooses a voter for each group, and {@code Balancer} transfers the group there.
 * {@code Reporter} and {@code Health} decide whether this process is too slow to lead.
 *
 * <p>A failed transfer can block writes for an election timeout, so the pause between attempts doubles after each
 * failure. It also doubles if the preferred voter keeps losing the leadership. A process that stops or is slow
 * transfers all its groups, and says so in its pings, so that it gets none back.
 *
 * <p>Each latency is compared with the median of the peers, so equally slow processes change nothing. A process is
 * slow after three seconds with three times that median plus a margin: 50 ms for a sync, 2 ms for a command, and two
 * ticks for a round trip. It is healthy after ten seconds with at most twice the median plus half the margin. These
 * are real times, because a busy loop skips ticks.
 */
@NullMarked
package dev.keelraft.multiraft.internal.leaders;

import org.jspecify.annotations.NullMarked;
