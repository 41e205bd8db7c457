package dev.keelraft.loop.simulation;

import dev.keelraft.testkit.Dice;
import java.util.ArrayList;
import java.util.List;

/** The database of a member's machine. It outlives each process and each directory, and never syncs. */
final class Store {
    /** The count in the middle of a restore. */
    static final int TORN = -1;

    record Version(int count, byte[] position) {}

    private final List<Version> versions = new ArrayList<>(List.of(new Version(0, new byte[0])));

    Version last() {
        return versions.getLast();
    }

    void write(int count, byte[] position) {
        versions.add(new Version(count, position));
    }

    /** Undoes a few of the newest writes, or any number. */
    void loseEnd(Dice dice) {
        int lost = dice.nextInt(Math.min(versions.size(), dice.chance(700) ? 5 : Integer.MAX_VALUE));
        versions.subList(versions.size() - lost, versions.size()).clear();
    }
}
