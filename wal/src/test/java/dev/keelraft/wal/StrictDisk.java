package dev.keelraft.wal;

import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.HostLog;
import dev.keelraft.testkit.SimulatedDisk;
import java.io.IOException;

/** Wraps the disk of keel-wal-testkit, which lets a host stop if it is full. The log and keel-host must continue. */
public record StrictDisk(SimulatedDisk disk) implements SimulatedDisk {
    @Override
    public boolean isToBlame(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof IOException
                    && String.valueOf(cause.getMessage()).startsWith("simulated ")) {
                return disk.isToBlame(cause);
            }
        }
        return false;
    }

    @Override
    public HostLog open() throws Exception {
        return disk.open();
    }

    @Override
    public void kill() {
        disk.kill();
    }

    @Override
    public void losePower(Dice dice) {
        disk.losePower(dice);
    }

    @Override
    public boolean losePowerAt(int operations, Dice dice) {
        return disk.losePowerAt(operations, dice);
    }

    @Override
    public boolean failAt(int operations, boolean reads, Dice dice) {
        return disk.failAt(operations, reads, dice);
    }

    @Override
    public boolean fill(boolean full) {
        return disk.fill(full);
    }

    @Override
    public boolean isOff() {
        return disk.isOff();
    }

    @Override
    public void heal() {
        disk.heal();
    }

    @Override
    public SimulatedDisk copy() {
        return new StrictDisk(disk.copy());
    }
}
