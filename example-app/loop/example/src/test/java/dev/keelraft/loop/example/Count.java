package dev.keelraft.loop.example;

import dev.keelraft.loop.Machine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/** The state of a feed, whose data is its log: it only counts the records. */
final class Count implements Machine {
    private long records;

    @Override
    public byte[] apply(long index, byte[] command) {
        records++;
        return Long.toString(index).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] query(byte[] question) {
        return Long.toString(records).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Capture capture() {
        long captured = records;
        return out -> new DataOutputStream(out).writeLong(captured);
    }

    @Override
    public void clear() {
        records = 0;
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
        records = new DataInputStream(snapshot).readLong();
    }
}
