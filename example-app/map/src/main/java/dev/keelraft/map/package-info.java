/**
 * A replicated map that embeds Keel's kernel, written to be read and copied. Read it in this order:
 *
 * <ol>
 *   <li>{@code Replica}: the Ready loop, restarts and snapshots. It has no thread, clock or socket, so a test can drive it.
 *   <li>{@code Requests}: when a write is acknowledged, and when a read is linearizable.
 *   <li>{@code Member}: the thread, the inbox and the clock.
 *   <li>{@code Store}, {@code Network} and {@code Packet}: the state machine and the sockets. Replace them with your own.
 *   <li>{@code Main}: three members, a failover and a restart.
 * </ol>
 */
package dev.keelraft.map;
