package dev.keelraft.map;

import static dev.keelraft.map.Refusal.require;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.zip.CRC32C;

/** The format of commands, snapshots and packets: a list of byte arrays, each with its length and its checksum. */
public final class Parts {
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private Parts() {}

    /** Encodes the parts. */
    public static byte[] join(Collection<byte[]> parts) {
        int size = parts.stream().mapToInt(Parts::size).sum();
        ByteBuffer out = ByteBuffer.allocate(size);
        parts.forEach(part -> out.put(header(part)).put(part));
        return out.array();
    }

    /** Returns the bytes that precede a part. */
    static byte[] header(byte[] part) {
        return ByteBuffer.allocate(HEADER_BYTES)
                .putInt(part.length)
                .putInt(checksum(part))
                .array();
    }

    static int size(byte[] part) {
        return HEADER_BYTES + part.length;
    }

    /** Decodes the parts, or throws {@link IllegalArgumentException}. */
    public static List<byte[]> split(byte[] bytes) {
        List<byte[]> parts = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        while (in.hasRemaining()) {
            require(in.remaining() >= HEADER_BYTES, "damaged data: incomplete header");
            int length = in.getInt();
            int checksum = in.getInt();
            require(length >= 0 && length <= in.remaining(), "damaged data: invalid length");
            byte[] part = new byte[length];
            in.get(part);
            require(checksum == checksum(part), "damaged data: wrong checksum");
            parts.add(part);
        }
        return parts;
    }

    /** Returns the CRC-32C. */
    public static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
