/**
 * The parts of a request that concern other processes. {@code Router} finds the leader of a forwarded request, {@code
 * SharedReads} confirms the reads of all groups with one question, {@code FollowerReads} and {@code ReadIndexes} do the
 * same for the reads at followers, and {@code Pacer} slows a leader for its followers' states.
 * {@code Deadlines} ends the requests of operators.
 */
@NullMarked
package dev.keelraft.multiraft.internal.requests;

import org.jspecify.annotations.NullMarked;
