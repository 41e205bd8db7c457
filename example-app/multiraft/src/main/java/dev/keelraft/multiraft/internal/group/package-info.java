/**
 * One member of one group. {@code Group} handles the Readys of its node, and {@code Requests} its writes and reads, within
 * the bounds of {@code Admission} and {@code WriteGate}. {@code State} is its view of the user's code. {@code Groups} starts and deletes members,
 * {@code Quiescence} gives ticks only to those that need them, and {@code Inventory} finds those that were removed.
 *
 * <p>A member must never run after it has forgotten its votes and entries. These rules ensure that:
 *
 * <ol>
 *   <li>A store is a directory, whose id comes from the log's incarnation. So a wiped directory is another store,
 *       which has no members. An address is no identity.
 *   <li>A member's id has its store and a serial, which grows with each learner of the group. So no id is used twice.
 *       It also has a lineage, a hash of the group's first stores, which keeps apart two groups that got one id
 *       without a catalog.
 *   <li>Each member has its own key in the log, so a removed key is a tombstone for one member.
 *   <li>A message starts its receiver if the id has this store, and the log has neither the member nor its tombstone.
 *       Such a member has promised nothing. This is unsafe without the first rule.
 *   <li>A leader answers that a member is gone only if it has applied its changes, the lineage is its own, and it has
 *       seen that serial.
 * </ol>
 */
@NullMarked
package dev.keelraft.multiraft.internal.group;

import org.jspecify.annotations.NullMarked;
