package dev.keelraft.groups.compare;

import dev.keelraft.multiraft.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** The state machine of all sides. It counts commands, and answers each request with that count. */
final class Counter implements StateMachine {
    private long commands;

    static long countIn(byte[] answer) {
        return ByteBuffer.wrap(answer).getLong();
    }

    private byte[] count() {
        return ByteBuffer.allocate(Long.BYTES).putLong(commands).array();
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        commands++;
        return count();
    }

    @Override
    public byte[] query(byte[] question) {
        return count();
    }

    @Override
    public Capture capture() {
        byte[] state = count();
        return out -> out.write(state);
    }

    @Override
    public Staged stage(InputStream in) throws IOException {
        long staged = new DataInputStream(in).readLong();
        return () -> commands = staged;
    }
}
