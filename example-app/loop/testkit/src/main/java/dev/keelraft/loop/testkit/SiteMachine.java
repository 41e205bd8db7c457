package dev.keelraft.loop.testkit;

import dev.keelraft.loop.Machine;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** Lets the loop call the simulator's state machine. A late capture does harm in few runs, so this class checks each one. */
final class SiteMachine implements Machine {
    private final StateMachine machine;
    private final int paddingBytes;
    private final Thread simulator = Thread.currentThread();
    private long stateIndex;
    private boolean isOnDisk;
    private boolean hasCaptured;

    /** Negative after a capture outside the loop's thread. */
    private volatile long capturedIndex;

    /** The snapshots end with so many bytes of padding. */
    SiteMachine(StateMachine machine, int paddingBytes) {
        this.machine = machine;
        this.paddingBytes = paddingBytes;
    }

    void isAt(long index) {
        stateIndex = index;
    }

    void runOnDisk(Runnable job) {
        isOnDisk = true;
        try {
            job.run();
        } finally {
            isOnDisk = false;
        }
    }

    /** Returns whether the loop has captured the state since the last call. */
    boolean takeHasCaptured() {
        boolean was = hasCaptured;
        hasCaptured = false;
        return was;
    }

    void checkCapturedAt(long index) {
        if (capturedIndex != index) {
            throw new IllegalStateException("the snapshot of index " + index + " was captured "
                    + (capturedIndex < 0 ? "outside the loop's thread" : "at index " + capturedIndex)
                    + ". A host must capture the state at the index of its snapshot, before it applies the next entry");
        }
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        return machine.apply(index, command);
    }

    @Override
    public void applyChange(ConfChange change, ConfState members) {
        machine.applyChange(stateIndex, change, members);
    }

    @Override
    public byte[] query(byte[] question) {
        return machine.query(question);
    }

    @Override
    public Capture capture() {
        capturedIndex = Thread.currentThread().equals(simulator) && !isOnDisk ? stateIndex : -1;
        hasCaptured = true;
        byte[] state = machine.snapshot();
        return out -> {
            new DataOutputStream(out).writeInt(state.length);
            out.write(state);
            out.write(new byte[paddingBytes]);
        };
    }

    /** Each process gets an empty state machine, whose restore replaces the whole state. */
    @Override
    public void clear() {}

    @Override
    public void restore(InputStream snapshot) throws IOException {
        machine.restore(snapshot.readNBytes(new DataInputStream(snapshot).readInt()));
    }
}
