package dev.keelraft.sqlite;

import dev.keelraft.host.internal.state.ReplicatedState;

/**
 * A rule that changes what a member answers or sends. All members must begin it at one index, and must replay earlier
 * entries without it. So each rule has the number of the host's format with which it begins.
 */
enum Rule {
    /** No command or migration leaves anything in the connection that a restart would lose. */
    FRESH_CONNECTION(6),
    /** Only the functions that {@link Builtins} lists can run. */
    LISTED_FUNCTIONS(6),
    /** SQLite also parses the statements that it does not execute. */
    PARSED_STATEMENTS(6),
    /** Foreign keys act at each statement of a migration: see {@link DeferredKeys}. */
    IMMEDIATE_KEYS(6),
    /** The gate of a new group creates version 1 again if {@link OldCommands} gives it other rows. */
    NEW_FIRST_VERSION(6),
    /** The {@link Budget} covers short statements and temporary files. */
    WHOLE_BUDGET(6),
    /** A command cannot read a value over {@link Cells#MAX_READ_BYTES}. */
    BOUNDED_VALUES(6),
    /** A statement has only the generated key of its last execution, and none after a batch. */
    OWN_KEYS(6),
    /** A snapshot can leave out the free pages. */
    SPARSE_SNAPSHOTS(6),
    /** {@link Builtins#replace} makes the driver's functions safe, so only harmful calls are refused. */
    SAFE_FUNCTIONS(7),
    /** See {@link LocaleValues}. */
    HIDDEN_LOCALES(7),
    /** A mistake in a statement that is not executed counts only if it may hide another statement. */
    HARMLESS_MISTAKES(7),
    /** A version may violate foreign keys until its end, unless it then loses {@link References}. */
    LATE_KEYS(7),
    /** The group decides about SQL that exceeds the {@link OwnLimits} of a member. */
    AGREED_LIMITS(8);

    /** The format that has all rules that need no group. A store without a host follows it. */
    static final int NEWEST_FORMAT = ReplicatedState.SQL_FORMAT;

    private final int firstFormat;

    Rule(int firstFormat) {
        this.firstFormat = firstFormat;
    }

    int firstFormat() {
        return firstFormat;
    }

    boolean holdsIn(int format) {
        return format >= firstFormat;
    }
}
