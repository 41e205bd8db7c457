package dev.keelraft.map;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The state machine: a map of bytes. A command is a key with its value; a snapshot is the last command of each key. */
final class Store implements Machine {
    /** The limit of a snapshot, which is sent from memory. */
    static final int MAX_BYTES = 16 << 20;

    private final Map<byte[], byte[]> commands = new TreeMap<>(Arrays::compare);
    private int bytes;

    static byte[] command(byte[] key, byte[] value) {
        return Parts.join(List.of(key, value));
    }

    /** Returns no bytes, or the reason why the command has changed nothing. */
    @Override
    public byte[] apply(long index, byte[] command) {
        byte[] key = Parts.split(command).get(0);
        byte[] old = commands.get(key);
        int growth = Parts.size(command) - (old == null ? 0 : Parts.size(old));
        if (bytes + growth > MAX_BYTES) {
            return ("the map is full: its limit is " + MAX_BYTES + " bytes. Shorten other values").getBytes(UTF_8);
        }
        commands.put(key, command);
        bytes += growth;
        return new byte[0];
    }

    /** Returns the value of a key, or no bytes. */
    @Override
    public byte[] query(byte[] key) {
        byte[] command = commands.get(key);
        return command == null ? new byte[0] : Parts.split(command).get(1);
    }

    @Override
    public byte[] snapshot() {
        return Parts.join(commands.values());
    }

    @Override
    public void restore(byte[] snapshot) {
        commands.clear();
        bytes = 0;
        Parts.split(snapshot).forEach(command -> apply(0, command));
    }
}
