/**
 * Tests the state machine of a user on real hosts in virtual time. {@link dev.keelraft.simulator.GroupSimulation} and {@link
 * dev.keelraft.simulator.SimulationFailure} are the API. The rest of this page is for those who read the source.
 *
 * <ul>
 *   <li>{@code Story} is what a seed stands for: commands and faults. It also finds the shortest story that fails.
 *   <li>{@code Run} takes the steps of a story on three {@code Member}s, and {@code Clients} repeat each command until it has an answer.
 *   <li>{@code Reference} says <b>what is right</b>, and {@code Watched} compares each member with it.
 *   <li>{@code WatchedStore} decides <b>what a loss of power leaves</b> of a store: an {@code Image} of any moment since its last sync.
 *   <li>{@code FileChecks} looks at the files for commits that are not atomic, and with {@code PageCache} for syncs that do nothing.
 *   <li>{@code Recorder} makes the page of a failure.
 * </ul>
 */
@NullMarked
package dev.keelraft.simulator;

import org.jspecify.annotations.NullMarked;
