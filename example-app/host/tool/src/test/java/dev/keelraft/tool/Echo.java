package dev.keelraft.tool;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.SplittableStateMachine;
import java.io.InputStream;
import java.util.Optional;

/** Has no state, so all growth is that of Keel. */
final class Echo implements SplittableStateMachine<Echo> {
    static final int RESULT_BYTES = 1024;

    @Override
    public byte[] apply(long index, byte[] command) {
        return new byte[RESULT_BYTES];
    }

    @Override
    public Optional<Echo> split(byte[] part) {
        return part.length == 0 ? Optional.of(new Echo()) : Optional.empty();
    }

    @Override
    public SnapshotWriter snapshot() {
        return out -> {};
    }

    @Override
    public void restore(InputStream in) {}
}
