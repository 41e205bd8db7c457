package dev.keelraft.map;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The state machine: a map of bytes. A command is a key with its value; a snapshot is the last command of each key. */
final class Store {
    /** The limit of a snapshot, which is sent from memory. */
    static final int MAX_BYTES = 16 << 20;

    private final Map<byte[], byte[]> commands = new TreeMap<>(Arrays::compare);
    private int bytes;

    static byte[] command(byte[] key, byte[] value) {
        return Parts.join(List.of(key, value));
    }

    /** Applies a command, or returns false if the map is full. All members must decide alike. */
    boolean apply(byte[] command) {
        byte[] key = Parts.split(command).get(0);
        byte[] old = commands.get(key);
        int growth = Parts.size(command) - (old == null ? 0 : Parts.size(old));
        if (bytes + growth > MAX_BYTES) {
            return false;
        }
        commands.put(key, command);
        bytes += growth;
        return true;
    }

    Optional<byte[]> get(byte[] key) {
        return Optional.ofNullable(commands.get(key)).map(Parts::split).map(parts -> parts.get(1));
    }

    byte[] snapshot() {
        return Parts.join(commands.values());
    }

    void restore(byte[] snapshot) {
        commands.clear();
        bytes = 0;
        Parts.split(snapshot).forEach(this::apply);
    }
}
