package dev.keelraft.map;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The state machine: a map of strings. A command is one key with its value; a snapshot is a sequence of commands. */
final class Store {
    // These limits keep a snapshot below Packet.MAX_BYTES.
    static final int MAX_KEYS = 8000;
    static final int MAX_COMMAND_CHARS = 1000;

    private final Map<String, String> values = new TreeMap<>();

    static byte[] command(String key, String value) {
        int chars = key.length() + value.length();
        if (chars > MAX_COMMAND_CHARS) {
            throw new IllegalArgumentException("key and value have " + chars + " chars, over " + MAX_COMMAND_CHARS);
        }
        ByteBuffer bytes = ByteBuffer.allocate(Character.BYTES * (2 + chars));
        bytes.asCharBuffer()
                .put((char) key.length())
                .put(key)
                .put((char) value.length())
                .put(value);
        return bytes.array();
    }

    /** Applies a command, or returns false if the map is full. All members must decide alike. */
    boolean apply(byte[] command) {
        CharBuffer in = ByteBuffer.wrap(command).asCharBuffer();
        String key = readString(in);
        boolean fits = values.size() < MAX_KEYS || values.containsKey(key);
        if (fits) {
            values.put(key, readString(in));
        }
        return fits;
    }

    Optional<String> get(String key) {
        return Optional.ofNullable(values.get(key));
    }

    byte[] snapshot() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        values.forEach((key, value) -> out.writeBytes(command(key, value)));
        return out.toByteArray();
    }

    void restore(byte[] snapshot) {
        values.clear();
        CharBuffer in = ByteBuffer.wrap(snapshot).asCharBuffer();
        while (in.hasRemaining()) {
            values.put(readString(in), readString(in));
        }
    }

    private static String readString(CharBuffer in) {
        char[] chars = new char[in.get()];
        in.get(chars);
        return new String(chars);
    }
}
