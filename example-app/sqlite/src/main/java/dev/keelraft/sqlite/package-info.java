/**
 * Replicates an SQLite database with keel-host. Extend {@link dev.keelraft.sqlite.SqliteStateMachine}, and start the
 * subclass with {@link dev.keelraft.host.RaftHost#groupOnDisk}.
 */
/*
 * For readers of the source: Database manages the transactions, Guard and Rules stand between the user's code and the
 * connection, and Dump writes and reads snapshots.
 */
@NullMarked
package dev.keelraft.sqlite;

import org.jspecify.annotations.NullMarked;
