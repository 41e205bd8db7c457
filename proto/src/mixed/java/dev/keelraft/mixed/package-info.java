/**
 * Tests groups in which some members run etcd's raft library and some run Keel. The tests play the network, the clocks, the clients
 * and the operators; a program in Go, {@code src/mixed/go}, runs the nodes of etcd's library. Everything is drawn from a seed, which a
 * failure prints. {@code -Dtest=Mixed*Test -Dkeel.mixed.seeds=1 -Dkeel.mixed.seed=N} repeats it.
 *
 * <p>{@link dev.keelraft.mixed.MixedReplicationTest} and {@link dev.keelraft.mixed.MixedMembershipTest} have the scenes. To write one,
 * start from {@link dev.keelraft.mixed.Group}. Each {@link dev.keelraft.mixed.Member} has a {@link dev.keelraft.mixed.Node} of one of
 * the libraries and the same host around it, and the {@link dev.keelraft.mixed.Journal} compares all that the members apply.
 */
@NullMarked
package dev.keelraft.mixed;

import org.jspecify.annotations.NullMarked;
