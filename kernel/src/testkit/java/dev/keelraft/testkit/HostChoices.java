package dev.keelraft.testkit;

import java.util.List;

/**
 * Choices that the documentation of the kernel leaves to the host. Each of them is allowed, and all hosts of a run make
 * the same ones. To test a host with all choices, let it follow {@link Site#choices()}.
 *
 * @param snapshotAfterChange whether the host saves a snapshot directly after each membership change, not only after
 *     enough applied entries
 * @param snapshotMillis how long the host writes the file of a snapshot; it continues to apply entries meanwhile
 * @param keptIntervals how many {@link Site#snapshotEntries()} the log keeps at most before the applied index, even if
 *     a member still needs more; {@link #NO_LIMIT} for a host that only compacts up to {@code safeCompactIndex()}.
 *     Small limits test the kernel; a real host needs a limit in bytes
 * @param compactsBetweenSnapshots whether the host also compacts its log whenever {@code safeCompactIndex()} has grown,
 *     up to the newest snapshot
 * @param batchMillis how long the host collects messages, ticks and calls before it handles the next Ready
 * @param sendsAfterSync whether the host sends all messages after the sync, also those that need not wait
 * @param readsSlowly whether the log sometimes needs time before it can return entries or a snapshot
 * @param reports when a leader's host calls {@code reportSnapshot}
 * @param unpackMillis how long a host unpacks the file of a snapshot before it steps the message that came with the
 *     file
 * @param reportsUnreachable whether hosts tell the kernel which peers cannot be reached
 * @param stopsWhenRemoved whether the process of a removed member stops as soon as the documentation allows that
 * @param repeatsTransfers whether an operator who wants another leader repeats the request, for one voter after the
 *     other
 * @param ticksInStep whether the clocks of all members tick at the same moments
 * @param equalSeeds whether hosts seed a node's random numbers with the time, so that members which start together draw
 *     equal numbers
 */
public record HostChoices(
        boolean snapshotAfterChange,
        int snapshotMillis,
        int keptIntervals,
        boolean compactsBetweenSnapshots,
        int batchMillis,
        boolean sendsAfterSync,
        boolean readsSlowly,
        Reports reports,
        int unpackMillis,
        boolean reportsUnreachable,
        boolean stopsWhenRemoved,
        boolean repeatsTransfers,
        boolean ticksInStep,
        boolean equalSeeds) {

    /** For {@link #keptIntervals}: the log keeps all entries that a member still needs. */
    public static final int NO_LIMIT = Integer.MAX_VALUE;

    /**
     * A host that does more than required: it saves early snapshots for new members, and handles each input at once.
     */
    public static final HostChoices CAREFUL =
            new HostChoices(true, 0, 4, false, 0, false, false, Reports.SOON, 0, true, false, false, false, false);

    /** When the host of a leader reports whether a snapshot arrived. */
    public enum Reports {
        /** When the file has arrived; the receiver may still unpack it. */
        EARLY,
        /** Soon after the message was stepped or lost. Sometimes the host forgets it. */
        SOON,
        /** Seconds after that. */
        LATE,
        /** Not at all. */
        NEVER
    }

    /** Returns whether messages that need not wait for the disk are sent as soon as the node has created them. */
    boolean sendsAtOnce() {
        return batchMillis == 0 && !sendsAfterSync;
    }

    /** Draws choices for a run: a few, many or nearly all differ from {@link #CAREFUL}. */
    static HostChoices draw(Dice dice) {
        int share = dice.of(List.of(0, 250, 500, 900));
        return new HostChoices(
                !dice.chance(share),
                dice.chance(share) ? dice.of(List.of(5, 100, 2_000)) : 0,
                dice.chance(share) ? dice.of(List.of(0, NO_LIMIT)) : 4,
                dice.chance(share),
                dice.chance(share) ? dice.of(List.of(1, 5, 40)) : 0,
                dice.chance(share),
                dice.chance(share),
                dice.chance(share) ? dice.of(List.of(Reports.EARLY, Reports.LATE, Reports.NEVER)) : Reports.SOON,
                dice.chance(share) ? dice.of(List.of(50, 1_000, 3_000)) : 0,
                !dice.chance(share),
                dice.chance(share),
                dice.chance(share),
                dice.chance(share),
                dice.chance(share));
    }
}
