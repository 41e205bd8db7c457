package dev.keelraft.host.internal.protocol;

import dev.keelraft.model.Message;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a member says about itself to another one.
 *
 * @param highestVersion the highest version of the state machine that its code knows
 * @param highestFormat the highest format of the host's entries that its code reads
 * @param holdsFormatsBack whether its operator wants no new format to begin
 * @param raisesVersionOnRequest whether its operator wants the version to rise only on request
 * @param fingerprints the hashes of its migrations up to its present version, and up to each later one
 * @param engine what computes its rows; 0 without keel-sqlite
 * @param askedNanos from the {@link ReportRequest} that this answers at once; otherwise 0
 * @param epochMillis its wall clock
 */
public record Report(
        long from,
        long to,
        Condition condition,
        long appliedIndex,
        int highestVersion,
        int highestFormat,
        boolean holdsFormatsBack,
        int priority,
        boolean raisesVersionOnRequest,
        List<Long> fingerprints,
        long engine,
        long askedNanos,
        long epochMillis)
        implements HostMessage {
    /** The highest format of entries that this release reads: see {@code docs/reference/compatibility.md}. */
    public static final int HIGHEST_FORMAT = 8;

    /** A release that reads this format also tells its clock. */
    public static final int CLOCK_FORMAT = 8;

    /** Whether the member can serve the group. */
    public enum Condition {
        SOUND(0),
        /** It has its log, and has lost its state. */
        NO_STATE(1),
        /** Its disk is full, or completes no writes. */
        BAD_DISK(2),
        /** The group has ended on it. A condition of a later release counts as this one. */
        STOPPED(3),
        /** Its digest differs from that of the majority. */
        DIFFERS(4);

        private final int number;

        Condition(int number) {
            this.number = number;
        }
    }

    /** Returns whether a format may begin, as far as this member is concerned. */
    public boolean agreesToFormat(int format) {
        return highestFormat >= format && !holdsFormatsBack;
    }

    /** Returns the fingerprint of a version; empty if the member lacks that version, or is past it. */
    public Optional<Long> fingerprint(int version) {
        long position = fingerprints.size() - 1L - highestVersion + version;
        return position >= 0 && position < fingerprints.size()
                ? Optional.of(fingerprints.get((int) position))
                : Optional.empty();
    }

    public Message encode() {
        long[] fields = {
            condition.number,
            appliedIndex,
            highestVersion,
            highestFormat,
            holdsFormatsBack ? 1 : 0,
            priority,
            raisesVersionOnRequest ? 1 : 0,
            engine,
            askedNanos,
            epochMillis
        };
        return new Envelope(from, to, Envelope.REPORT, fields, fingerprints).encode();
    }

    static Report of(Envelope in) {
        Condition condition = Stream.of(Condition.values())
                .filter(known -> known.number == in.field(0))
                .findFirst()
                .orElse(Condition.STOPPED);
        return new Report(
                in.from(),
                in.to(),
                condition,
                in.field(1),
                (int) in.field(2),
                (int) in.field(3),
                in.field(4) != 0,
                (int) in.field(5),
                in.field(6) != 0,
                in.list(),
                in.field(7),
                in.field(8),
                in.field(9));
    }
}
