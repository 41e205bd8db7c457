package dev.keelraft.host;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** Counts commands. A test decides what else its methods do. */
final class Scripted implements StateMachine {
    /** What all state machines of a group do on one member. */
    static final class Script {
        volatile Runnable inApply = () -> {};
        volatile SnapshotWriter afterWriting = out -> {};
        volatile Runnable inRestore = () -> {};

        Scripted machine() {
            return new Scripted(this);
        }
    }

    private final Script script;
    private int count;

    private Scripted(Script script) {
        this.script = script;
    }

    int count() {
        return count;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        script.inApply.run();
        return new byte[] {(byte) ++count};
    }

    @Override
    public SnapshotWriter snapshot() {
        int copy = count;
        return out -> {
            new DataOutputStream(out).writeInt(copy);
            script.afterWriting.writeTo(out);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        script.inRestore.run();
        count = new DataInputStream(in).readInt();
    }
}
