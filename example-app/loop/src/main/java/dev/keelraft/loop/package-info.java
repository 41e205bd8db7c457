/**
 * One member of one group, on your threads and your transport. Begin with {@link dev.keelraft.loop.AsyncLoop}.
 *
 * <p>Inside, {@code Driver} handles the Readys, and {@code Writes} stores them. {@code Jobs} runs all work on the two executors.
 * {@code Requests} takes the calls, and {@code Proposals}, {@code Changes} and {@code Reads} follow them to their outcomes.
 * {@code Forwarder} sends requests to the leader's {@code Forwarded}. {@code Additions} asks the leader's {@code Promotions} for
 * each step of a new voter. {@code Leaders} reports the leadership, and {@code Vitals} the health.
 * {@code Applier} calls the machine. {@code Snapshots} captures and restores it, and {@code Releases} compacts the log.
 * {@code Healer} finds damaged entries, and gets them from the other members.
 *
 * <p>{@code Peers} checks the directories in each {@code Packet}, with {@code Founding} and {@code Marks}. {@code Links} sends the
 * packets to their {@code Addresses}, and large ones in {@code Pieces}. {@code SnapshotSender} and {@code SnapshotReceiver} move a snapshot in chunks.
 */
@NullMarked
package dev.keelraft.loop;

import org.jspecify.annotations.NullMarked;
