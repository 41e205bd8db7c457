/**
 * A server on keel-multiraft, which you may copy. It uses only the promised API, {@code dev.keelraft.multiraft}.
 *
 * <ol>
 *   <li>{@code Numbers} is the state of a group, and {@code Api} turns the clients' lines into requests. Replace these two.
 *   <li>{@code Server} is one process with its HTTP port. {@code Main} runs it with the {@code Flags}, or runs the {@code RescueCommand}.
 *   <li>{@code Demo} causes faults, with its {@code Processes} and its {@code Client}. No other class needs these three.
 * </ol>
 */
@NullMarked
package dev.keelraft.groups;

import org.jspecify.annotations.NullMarked;
