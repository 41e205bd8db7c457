/**
 * The command line tool for operators. It is no library, and uses internal packages of keel-host.
 *
 * <p>{@code RunningCommands} ask a member through a {@code Remote}, and {@code StoppedCommands} work on a directory.
 * {@code Terminal} has the tables, JSON, progress and confirmations. The commands for logs are those of keel-wal-tool.
 */
@NullMarked
package dev.keelraft.tool;

import org.jspecify.annotations.NullMarked;
