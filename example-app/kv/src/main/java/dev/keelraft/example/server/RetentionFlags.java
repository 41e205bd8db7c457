package dev.keelraft.example.server;

import dev.keelraft.example.etcd.Retention;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The flags of a server for the size of its data and for its past. */
final class RetentionFlags {
    private static final int MAX_DIGITS = 9;

    @Option(
            names = "--quota-backend-bytes",
            paramLabel = "BYTES",
            defaultValue = "0",
            description =
                    "Maximum size of the keys and their history (default: 60 %% of the heap, with at most 2 GiB of history).")
    private long quotaBytes;

    @Option(
            names = "--auto-compaction-mode",
            paramLabel = "periodic|revision",
            defaultValue = "periodic",
            description = "What --auto-compaction-retention counts (default: ${DEFAULT-VALUE}).")
    private String mode = "periodic";

    @Option(
            names = "--auto-compaction-retention",
            paramLabel = "TIME|COUNT",
            defaultValue = "0",
            description = {
                "How much history is kept: a time such as 10m, or hours without a unit; or a number of",
                "revisions (default: as much as fits)."
            })
    private String retention = "0";

    /** Returns the maximum size of the data, or 0. */
    long quotaBytes() {
        // For etcd a negative quota means none. Here the heap still sets one.
        return quotaBytes < 0 ? Long.MAX_VALUE : quotaBytes;
    }

    /**
     * Returns how much of the past is kept.
     *
     * @throws IllegalArgumentException if a flag is wrong; the message names it
     */
    Retention retention() {
        if (retention.isBlank()) {
            return Retention.UNLIMITED;
        }
        boolean isNumber = retention.matches("\\d{1," + MAX_DIGITS + "}");
        if (mode.equals("revision") && isNumber) {
            return new Retention(Duration.ZERO, Long.parseLong(retention));
        }
        if (mode.equals("periodic") && isNumber) {
            return new Retention(Duration.ofHours(Long.parseLong(retention)), 0);
        }
        Optional<Duration> time = GoDuration.parse(retention);
        if (mode.equals("periodic") && time.isPresent()) {
            return new Retention(time.get(), 0);
        }
        throw new IllegalArgumentException(
                "--auto-compaction-mode " + mode + " --auto-compaction-retention " + retention
                        + ": must be periodic and a time such as 10m or 1h30m, or revision and a number such as 1000");
    }
}
