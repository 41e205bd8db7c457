package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Dice;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** Counts its commands. Its snapshots end with random bytes, which a restore checks. */
@SuppressWarnings("NonAtomicVolatileUpdate") // The loop makes one call at a time.
class Tally implements Machine {
    volatile int commands;
    int paddingBytes;
    int captures;
    int restores;
    final List<List<Long>> voters = new ArrayList<>();

    Machine forLoop() {
        return this;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        commands++;
        return query(command);
    }

    @Override
    public void applyChange(ConfChange change, ConfState members) {
        voters.add(members.voters());
    }

    @Override
    public byte[] query(byte[] question) {
        return Integer.toString(commands).getBytes(UTF_8);
    }

    @Override
    public Capture capture() {
        captures++;
        int captured = commands;
        return out -> {
            new DataOutputStream(out).writeInt(captured);
            out.write(padding(captured, paddingBytes));
        };
    }

    private static byte[] padding(int seed, int bytes) {
        byte[] padding = new byte[bytes];
        new Dice(seed).nextBytes(padding);
        return padding;
    }

    @Override
    public void clear() {
        commands = 0;
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
        restores++;
        int stored = new DataInputStream(snapshot).readInt();
        commands += stored;
        assertThat(snapshot.readAllBytes()).isEqualTo(padding(stored, paddingBytes));
    }
}
