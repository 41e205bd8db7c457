/**
 * A key-value store whose keys are spread over many Raft groups, on {@link dev.keelraft.host}.
 *
 * <p>There is a fixed number of {@linkplain dev.keelraft.example.shards.Shards shards}, and each key belongs to one. A group of its own, the
 * {@linkplain dev.keelraft.example.shards.Controller controller}, says which group serves which shard, in configurations that it counts. All
 * other groups are {@linkplain dev.keelraft.example.shards.ShardStore stores}. They adopt one configuration after the other, and a shard
 * moves in four steps, each an entry in a log:
 *
 * <ol>
 *   <li>The old owner adopts the configuration. From then on it refuses requests for the shard, and keeps the data as a parcel.
 *   <li>The new owner copies the parcel, page by page. With the last page it serves the shard. The answers to the clients' last writes come
 *       along, so a write that is repeated at the new owner is not executed again.
 *   <li>The new owner tells the old one, which deletes the parcel.
 *   <li>The new owner notes that this is done.
 * </ol>
 *
 * <p>A group that has left, and whose parcels have all arrived elsewhere, tells the controller. The controller takes it off the list of groups,
 * and then each node deletes what it has of it. Its id is never used again, so an old member can never meet a new group.
 *
 * <p>Each step can be repeated, and may be attempted by several members at once. {@link dev.keelraft.example.shards.Mover} finds the next
 * steps of a group. All this is free of IO, threads and clocks, and is tested in a simulation; {@link
 * dev.keelraft.example.shards.ShardNode} runs it.
 */
@NullMarked
package dev.keelraft.example.shards;

import org.jspecify.annotations.NullMarked;
