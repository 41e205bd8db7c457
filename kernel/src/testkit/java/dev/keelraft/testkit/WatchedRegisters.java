package dev.keelraft.testkit;

import java.util.Arrays;

/** Watches the registers of a user's host, which may answer repeated commands from a cache of its own. */
final class WatchedRegisters implements StateMachine {
    private final Registers plain;
    private final WatchedMachine watched;
    private long lastIndex;
    private byte[] lastCommand = {};

    WatchedRegisters(Registers plain, WatchedMachine watched) {
        this.plain = plain;
        this.watched = watched;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        // Members with different caches leave out different repetitions. An entry that is applied again is still
        // reported.
        if (!watched.restoredAfter(index)
                && plain.isRepetition(command)
                && (index > lastIndex || (index == lastIndex && !Arrays.equals(command, lastCommand)))) {
            return plain.apply(index, command);
        }
        lastIndex = index;
        lastCommand = command.clone();
        return watched.apply(index, command);
    }

    @Override
    public byte[] query(byte[] question) {
        return watched.query(question);
    }

    @Override
    public byte[] snapshot() {
        return watched.snapshot();
    }

    @Override
    public void restore(byte[] snapshot) {
        watched.restore(snapshot);
    }
}
