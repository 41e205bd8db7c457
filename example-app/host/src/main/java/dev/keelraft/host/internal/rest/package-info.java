/**
 * Groups without work rest: they get no ticks and send no heartbeats. Other libraries call this quiescence.
 *
 * <ul>
 *   <li>{@link dev.keelraft.host.internal.rest.RestingGroups} decides <b>when a group rests</b>, and when it wakes. Read it first.
 *   <li>{@link dev.keelraft.host.internal.rest.RestableGroup} is the state of one group's rest.
 *   <li>{@link dev.keelraft.host.internal.rest.Agreements} lets the members of a group agree on a rest.
 *   <li>{@link dev.keelraft.host.internal.rest.Neighbours} watches the other processes, once for all groups.
 *   <li>{@link dev.keelraft.host.internal.rest.Orphans} chooses who campaigns in the groups that have lost their leader.
 *   <li>{@link dev.keelraft.host.internal.rest.Recoveries} limits how many groups wake at a time.
 * </ul>
 */
@NullMarked
package dev.keelraft.host.internal.rest;

import org.jspecify.annotations.NullMarked;
