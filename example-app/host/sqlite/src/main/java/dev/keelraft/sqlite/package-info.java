/**
 * Replicates an SQLite database with keel-host. Extend {@link dev.keelraft.sqlite.SqliteStateMachine}, and start the
 * subclass with {@link dev.keelraft.host.RaftHost#groupOnDisk}.
 */
/*
 * For readers of the source:
 *
 *   a command     Database > Commands > CommandSession > the user's code > GuardedStatement > Statements > Judge.
 *                 Writer is their connection, with LocalFunctions for the time, and a Budget against runaway SQL.
 *                 The Journal brings back what SQLite rolls back with such SQL
 *   a query       Hooks > Readers > QuerySession > the user's code
 *   a migration   Schema > Plan, through the log > Database > Migration > Facts
 *   the files     StoreFile commits and syncs, Pages are the snapshots, and RowDigest compares the members
 *   the rules     Rule lists what has changed since the gate, and Builtins the native code that SQL may call.
 *                 TextFunction and Statistic replace the native code that can crash
 *   the old rules OldCommands, OldGuard, OldRules and Dump serve a group until its gate
 */
@NullMarked
package dev.keelraft.sqlite;

import org.jspecify.annotations.NullMarked;
