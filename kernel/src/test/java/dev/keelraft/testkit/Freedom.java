package dev.keelraft.testkit;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;

/** What the manual allows a host or a log to do. {@link FreedomsTest} fails if a constant never occurs. */
enum Freedom {
    SENT_BEFORE_WRITE,
    SENT_DURING_WRITE,
    SENT_AFTER_WRITE,
    READS_BEFORE_WRITE,
    READS_AFTER_CONFIRMATION,
    SEVERAL_READYS_OUT,
    APPLIED_BEFORE_PERSISTED,
    APPLIED_AFTER_PERSISTED,
    APPLIED_WITHOUT_ENTRIES,
    APPLIED_BEFORE_SYNC,
    NOT_PERSISTED,
    PERSISTED_OUT_OF_ORDER,
    SNAPSHOT_OVER_WAITING_ENTRIES,
    VISIBLE_EARLY,
    FEWER_ENTRIES,
    FEWER_ENTRIES_AT_START,
    ENTRIES_PENDING,
    NO_SNAPSHOT_NOW,
    SNAPSHOT_ON_DEMAND,
    SNAPSHOT_OLDER_THAN_MEMBER,
    NO_SAVED_SNAPSHOT,
    SETTINGS_DIFFER,
    SETTINGS_CHANGED,
    COMMIT_LOST,
    COMMIT_OF_BATCH_LOST,
    FIRST_COMMIT_LOST_TWICE,
    COMMIT_LOST_BEFORE_SNAPSHOT,
    /** Only with a log that ignores {@code mustSync} for a commit index. Only safety is promised then. */
    COMMIT_OF_TWO_CHANGES_LOST;

    /** Counts how often runs have used each freedom. */
    static final class Counts {
        private final Map<Freedom, Long> counts = new EnumMap<>(Freedom.class);

        /** Counts a freedom if it is used, and returns whether it is. */
        boolean count(Freedom freedom, boolean isUsed) {
            if (isUsed) {
                counts.merge(freedom, 1L, Long::sum);
            }
            return isUsed;
        }

        Set<Freedom> used() {
            return counts.keySet();
        }

        @Override
        public String toString() {
            return counts.toString();
        }
    }
}
