package dev.keelraft.map;

import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.util.Random;

/** A disk in memory for a log and its snapshot files. */
final class VolatileDisk {
    private final Dice dice;
    private final WalDisk disk;

    VolatileDisk(long member, Random random) {
        dice = new Dice(random.nextLong());
        disk = new WalDisk(member, dice, WalOptions.defaults());
    }

    /** Opens the log, or creates it. */
    Wal open() {
        return WalDisk.walOf(disk.open());
    }

    /** Loses power at the n-th changing operation from now. */
    void powerOffIn(int operations) {
        disk.losePowerAt(operations, dice);
    }

    boolean isOff() {
        return disk.isOff();
    }

    /** Loses or tears a random part of what was not synced, and turns the power on again. */
    void crash() {
        disk.losePower(dice);
        disk.heal();
    }
}
