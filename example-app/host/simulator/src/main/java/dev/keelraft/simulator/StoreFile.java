package dev.keelraft.simulator;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a file of an open store, even if the store has locked the file. */
/*
 * On Windows, a lock forbids reads through all other handles, also in the same process. MVStore locks its whole file.
 * RocksDB keeps an empty file that cannot even be opened. A lock does not apply to a mapping of the file (see
 * LockFileEx in the Windows API). But a mapped file cannot be deleted or truncated there, so the mapping must end at
 * once.
 */
final class StoreFile {
    private StoreFile() {}

    static byte[] read(Path file) throws IOException {
        try {
            return Files.readAllBytes(file);
        } catch (IOException maybeLocked) {
            return Files.size(file) == 0 ? new byte[0] : readMapped(file);
        }
    }

    private static byte[] readMapped(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file);
                Arena arena = Arena.ofConfined()) {
            return channel.map(MapMode.READ_ONLY, 0, channel.size(), arena).toArray(ValueLayout.JAVA_BYTE);
        }
    }
}
