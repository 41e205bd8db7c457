/**
 * Gives the host of {@code dev.keelraft.groups.host} its threads, its clock and its network. Nothing here is promised.
 *
 * <ol>
 *   <li>{@code Engine} opens and closes a process, from its {@code Settings}.
 *   <li>{@code Threads} and {@code Worker} run the jobs. {@code Inbox} takes requests, and {@code Completer} ends them.
 *   <li>A {@code Wire} is Keel's transport or the user's. {@code Arrivals} and {@code Calls} handle what it carries.
 * </ol>
 */
@NullMarked
package dev.keelraft.multiraft.internal;

import org.jspecify.annotations.NullMarked;
