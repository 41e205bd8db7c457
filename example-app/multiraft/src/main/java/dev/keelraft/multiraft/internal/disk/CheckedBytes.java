package dev.keelraft.multiraft.internal.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/** The frame of a small file: its version, its content, and the CRC-32C of both. The two numbers have four bytes. */
public final class CheckedBytes {
    private static final int FRAME_BYTES = 2 * Integer.BYTES;

    private CheckedBytes() {}

    public static byte[] seal(int version, byte[] content) {
        ByteBuffer out = ByteBuffer.allocate(FRAME_BYTES + content.length)
                .putInt(version)
                .put(content);
        return out.putInt(checksumOf(out)).array();
    }

    /** Returns the content, or nothing if the file is missing, damaged, or of another version. */
    public static Optional<ByteBuffer> read(Path file, int version) {
        try {
            ByteBuffer in = ByteBuffer.wrap(Files.readAllBytes(file));
            return in.limit() >= FRAME_BYTES
                            && in.getInt() == version
                            && in.getInt(in.limit() - Integer.BYTES) == checksumOf(in)
                    ? Optional.of(in.limit(in.limit() - Integer.BYTES))
                    : Optional.empty();
        } catch (IOException missing) {
            return Optional.empty();
        }
    }

    private static int checksumOf(ByteBuffer file) {
        CRC32C checksum = new CRC32C();
        checksum.update(file.slice(0, file.limit() - Integer.BYTES));
        return (int) checksum.getValue();
    }
}
