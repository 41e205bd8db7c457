package dev.keelraft.sqlite;

import dev.keelraft.host.internal.state.TimedEntry;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The SQL of all versions in this member's code. It has run in memory, so a mistake shows at the start. */
final class Schema {
    /** The time for SQL that no entry has caused. A CHECK may refuse 1970. */
    static final Instant TRIAL_TIME = Instant.parse("2027-01-01T00:00:00Z");

    /** A process opens the same schema for each group and each snapshot. */
    private static volatile @Nullable Schema last;

    private final List<String> texts;
    private final long[] fingerprints;
    private final int oldVersions;
    private int newestFormat = Rule.NEWEST_FORMAT;
    private boolean needsTimeAtFirst;
    private boolean needsKeysOffAtFirst;

    /** Why the newest rules refuse this SQL. A group may have run it under earlier ones. */
    private final Optional<String> refusal;

    private Schema(List<String> texts) throws SQLException {
        this.texts = texts;
        this.fingerprints = new long[texts.size() + 1];
        for (int version = 1; version <= texts.size(); version++) {
            fingerprints[version] = fingerprint(fingerprints[version - 1], texts.get(version - 1));
        }
        this.oldVersions = OldRules.acceptedVersions(texts);
        try (Link memory = Link.inMemory()) {
            refusal = run(memory, Rule.NEWEST_FORMAT);
        }
        Optional<String> failure = refusal;
        while (failure.isPresent() && newestFormat > TimedEntry.FORMAT) {
            try (Link memory = Link.inMemory()) {
                failure = run(memory, --newestFormat);
            }
        }
        requireValid(failure);
    }

    /** Throws an {@link IllegalArgumentException} if the SQL fails on an empty database. */
    static Schema of(List<String> texts) throws IOException {
        if (texts.isEmpty()) {
            throw new IllegalArgumentException("the schema needs the SQL of version 1");
        }
        Schema known = last;
        try {
            known = known != null && known.texts.equals(texts) ? known : new Schema(texts);
        } catch (SQLException e) {
            throw new IOException("SQLite cannot try the schema: " + e.getMessage(), e);
        }
        last = known;
        return known;
    }

    /** Throws unless the newest rules accept all versions. */
    void checkNewGroup() {
        if (refusal.isPresent()) {
            throw new IllegalArgumentException("invalid SQL for a new group: " + refusal.get());
        }
    }

    /** Runs all versions on an empty database, under the newest rules that accept them. */
    void createIn(Link memory) throws SQLException {
        requireValid(run(memory, newestFormat));
    }

    private static void requireValid(Optional<String> failure) {
        if (failure.isPresent()) {
            throw new IllegalArgumentException("invalid SQL: " + failure.get());
        }
    }

    /* Under the oldest rules, a version that OldRules accepts may have run, and passes. */
    private Optional<String> run(Link memory, int format) throws SQLException {
        memory.run(StoreFile.TABLES);
        Writer writer = new Writer(memory, format, Budget.Limits.COMMAND, new OwnLimits(), () -> 0);
        writer.functions.useTime(Optional.of(TRIAL_TIME));
        for (int version = 1; version <= size(); version++) {
            Optional<String> failure = Migration.run(writer, version, between(version - 1, version))
                    .failure();
            if (failure.isPresent()) {
                return format == TimedEntry.FORMAT && isOld(version) ? Optional.empty() : failure;
            }
            needsTimeAtFirst |= version == 1 && writer.functions.hasUsedTime();
            needsKeysOffAtFirst |= version == 1
                    && Rule.NEW_FIRST_VERSION.holdsIn(format)
                    && memory.texts("PRAGMA foreign_keys").contains("0");
            memory.run("COMMIT; BEGIN");
        }
        return Optional.empty();
    }

    int size() {
        return texts.size();
    }

    /** Returns the SQL that leads from one version to another. */
    List<String> between(int from, int to) {
        return texts.subList(from, to);
    }

    /** Returns whether {@link OldRules} accepts the SQL up to a version. */
    boolean isOld(int version) {
        return version <= oldVersions;
    }

    /** Returns whether version 1 reads the clock, as for a row with a default. */
    boolean needsTimeAtFirst() {
        return needsTimeAtFirst;
    }

    /** Returns whether version 1 runs with foreign keys off, which {@link OldCommands} never does. */
    boolean needsKeysOffAtFirst() {
        return needsKeysOffAtFirst;
    }

    /** Returns the newest format whose rules accept all versions. */
    int newestFormat() {
        return newestFormat;
    }

    /** Returns the hash of the SQL up to a version. Comments and spaces do not count. */
    long fingerprint(int version) {
        return fingerprints[version];
    }

    static long fingerprint(long before, String text) {
        Hash hash = new Hash();
        hash.add(before);
        Sql.all(text).forEach(sql -> sql.addTo(hash));
        return hash.finish();
    }

    /** Throws if this code has a version, and other SQL than the group has run up to it. */
    void checkRan(int version, long fingerprint) {
        if (version <= size() && fingerprint != fingerprints[version]) {
            throw new IllegalStateException("the SQL up to version " + version + " of the schema differs from what the"
                    + " group has run: start this member with the original SQL, and append a version for each change");
        }
    }
}
