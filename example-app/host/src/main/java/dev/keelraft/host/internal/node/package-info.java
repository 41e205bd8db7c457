/**
 * One command line for all processes, without the wire. A {@code Node} finds out what its process is by sending a
 * {@code Query} to the initial members, which reply with their {@code Standing}. The leader's {@code Admission} adds a
 * process that asks to join, and the {@code Beacon} of each member calls empty processes. {@code RaftNode} carries the
 * queries over TCP.
 */
@NullMarked
package dev.keelraft.host.internal.node;

import org.jspecify.annotations.NullMarked;
