/**
 * The user's states. {@code HeapState} calls a state machine on the loop. {@code DiskState} has the checkpoints and copies of
 * a state in the {@code SharedDatabase}, and its {@code Applier} orders its calls, which {@code StateJobs} runs on other threads.
 * {@code Workload} has the rule for overload: how many commands and queries may wait.
 *
 * <p>A node counts an entry as applied before a database has it. So answers, reads and snapshots wait for the state's
 * index, and not for the node's.
 */
@NullMarked
package dev.keelraft.multiraft.internal.state;

import org.jspecify.annotations.NullMarked;
