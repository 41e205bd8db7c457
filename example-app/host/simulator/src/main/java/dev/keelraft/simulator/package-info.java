/**
 * Tests a state machine by deterministic simulation, on real hosts in virtual time. Configure and run a
 * {@link dev.keelraft.simulator.GroupSimulation} in a unit test. A run that violates a rule throws a
 * {@link dev.keelraft.simulator.SimulationFailure}, with the seed that reproduces it.
 */
/*
 * A tour for readers of the source.
 *
 * - Story is what a seed stands for: commands and faults. It also finds the shortest story that fails.
 * - Run executes the steps of a story on three Members, and Clients retry each command until it has a result.
 * - Reference defines the correct results and states, and Watched compares each member with it.
 * - WatchedStore decides what a power loss leaves of a store: an Image of any moment since its last sync.
 * - FileChecks inspects the files for commits that are not atomic, and with PageCache for syncs that do nothing.
 * - Recorder creates the page of a failure.
 */
@NullMarked
package dev.keelraft.simulator;

import org.jspecify.annotations.NullMarked;
