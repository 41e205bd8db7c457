/**
 * Where the voters are. {@code Placement} takes the requests. {@code Planner} turns them into goals, and {@code Mover} takes
 * each group to its goal. {@code MoveRequests} answers for one group, and {@code Census} with {@code Release} for a whole process. {@code Orders} has
 * the retired processes, {@code Roster} the silent ones, and {@code Redundancy} says whether this one may stop.
 *
 * <p>Orders have no consensus, so they decide nothing: a leader turns them into a goal, which is the context of each
 * change of the members, and a part of each snapshot. Each request has a stamp from a hybrid logical clock, and the
 * goal keeps the last stamp for each voter. So two opposite orders cannot move a member back and forth. No move ends
 * on a retired process, whatever its stamp.
 *
 * <p>A process may stop if each group has a majority without it among its present, outgoing and planned voters. A
 * ping from before the group's last change does not count.
 */
@NullMarked
package dev.keelraft.multiraft.internal.placement;

import org.jspecify.annotations.NullMarked;
