/**
 * A host for thousands of groups, written to be read and copied. Read it in this order:
 *
 * <ol>
 *   <li>{@code Host}: the inputs and the turn. {@code Environment} is all that it needs from outside.
 *   <li>{@code Group} and {@code Requests}: the Readys, writes and reads of one group.
 *   <li>{@code LogWriter}, {@code Outbox} and {@code Packet}: one sync, and one packet for each peer.
 *   <li>{@code FailureDetector} and {@code Quiescence}: idle groups cost nothing.
 *   <li>{@code CatchUpBudget}, {@code Compactor}, {@code SnapshotFiles}, {@code Groups} and {@code LeaderBalancer}.
 *   <li>{@code Server}, {@code Worker}, {@code Api} and {@code Numbers}: threads, HTTP and the state machine. Replace
 *       them with your own.
 *   <li>{@code Main} runs one process, or the {@code Demo} with its {@code Processes} and its {@code Client}.
 * </ol>
 */
package dev.keelraft.groups;
