package dev.keelraft.wal;

import java.nio.file.Path;

/**
 * Upgrades a log to the oldest version of the format that has everything the log needs. There is nothing to upgrade so
 * far: this library writes versions 1.0 to 1.2, and a log changes to a later one by itself when it needs that version.
 * So this class reports the version, and whether this library can read the log, and writes nothing.
 */
public final class WalUpgrade {
    private final WalInspection inspection;

    WalUpgrade(WalInspection inspection) {
        this.inspection = inspection;
    }

    /**
     * Returns an upgrade of the log in a directory.
     *
     * @param directory the directory that {@link Wal#create} was given
     */
    public static WalUpgrade of(Path directory) {
        return new WalUpgrade(WalInspection.of(directory));
    }

    /** Returns a copy of this upgrade that reports its progress. */
    public WalUpgrade withProgress(WalProgress observer) {
        return new WalUpgrade(inspection.withProgress(observer));
    }

    /**
     * The result of an upgrade.
     *
     * @param major the major version of the format that the log has now; 0 if it cannot be read
     * @param minor the minor version of the format; 0 if it cannot be read
     * @param changed whether the upgrade has changed the version
     * @param report the log after the upgrade. Only a log that can be opened is upgraded
     */
    public record Outcome(int major, int minor, boolean changed, WalReport report) {}

    /**
     * Upgrades the log. Each readable major version that is not the newest has a step here that leads to the next
     * version.
     *
     * @throws WalNotFound if there is no log
     */
    public Outcome run() {
        WalReport report = inspection.read();
        return report.identity()
                .map(identity -> new Outcome(identity.major(), identity.minor(), false, report))
                .orElseGet(() -> new Outcome(0, 0, false, report));
    }
}
