/**
 * Gives the loop its threads, its clock and its network.
 *
 * <p>{@code ProcessRuntime} opens and closes a process from its {@code Settings}, and {@code SystemEnvironment} is the loop's
 * environment. {@code Threads} and {@code Worker} run the jobs. {@code Inbox} takes requests, and {@code Completer} runs their
 * callbacks. {@code Leaders} tells the listeners. A {@code PeerNetwork} is Keel's TCP or
 * the user's transport, and {@code Arrivals} and {@code Calls} handle what it carries. {@code DirectoryRescue} opens a stopped
 * directory. {@code RequestWatch}, {@code LoopWatch} and {@code DiskUsage} have the metrics that the loop cannot know.
 */
@NullMarked
package dev.keelraft.multiraft.internal.runtime;

import org.jspecify.annotations.NullMarked;
