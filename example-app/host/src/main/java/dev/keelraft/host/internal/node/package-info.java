/**
 * One command line for all processes, without the wire. A {@code Node} finds out what its process is by sending a
 * {@code Query} to the initial members, which reply with their {@code Standing}. {@code Restart} decides for
 * a directory with a member, and {@code EmptyStart} for an empty one. Then {@code Joining} asks the leader's
 * {@code Admission} for a vote, and the {@code Beacon} calls empty processes and members that have moved.
 * {@code RaftNode} carries the queries over TCP.
 */
@NullMarked
package dev.keelraft.host.internal.node;

import org.jspecify.annotations.NullMarked;
