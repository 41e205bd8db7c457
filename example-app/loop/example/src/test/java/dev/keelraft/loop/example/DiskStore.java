package dev.keelraft.loop.example;

import dev.keelraft.Applied;
import dev.keelraft.model.ConfState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** The database of a {@link DiskMember}: a sum, the applied index and the voters. A crash undoes all after {@link #flush}. */
final class DiskStore {
    private final Path directory;
    private final Path current;
    private final Path staged;
    private Applied applied = Applied.NOTHING;
    private long sum;

    DiskStore(Path directory) throws IOException {
        this.directory = directory;
        current = directory.resolve("state");
        staged = directory.resolve("staged");
        sync(directory); // A killed process may have left a rename that is not durable.
        if (Files.exists(current)) {
            load();
        }
    }

    Applied applied() {
        return applied;
    }

    long sum() {
        return sum;
    }

    void add(long amount, Applied now) {
        sum += amount;
        applied = now;
    }

    /** Returns a copy of the present state. */
    byte[] export() {
        List<Long> voters = applied.confState().voters();
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * (2 + voters.size()));
        bytes.putLong(sum).putLong(applied.index());
        voters.forEach(bytes::putLong);
        return bytes.array();
    }

    /** Makes the present state durable. */
    void flush() throws IOException {
        Path next = Files.write(directory.resolve("next"), export());
        sync(next);
        replaceBy(next);
    }

    /** Makes another member's copy durable, and leaves the present state unchanged. */
    void stage(byte[] state) throws IOException {
        sync(Files.write(staged, state));
        sync(directory);
    }

    /** Replaces the state by the staged copy, atomically and durably. */
    void installStaged() throws IOException {
        replaceBy(staged);
        load();
    }

    void deleteStaged() throws IOException {
        Files.deleteIfExists(staged);
    }

    private void replaceBy(Path file) throws IOException {
        Files.move(file, current, StandardCopyOption.ATOMIC_MOVE);
        sync(directory);
    }

    private void load() throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(current));
        sum = bytes.getLong();
        long index = bytes.getLong();
        List<Long> voters = new ArrayList<>();
        while (bytes.hasRemaining()) {
            voters.add(bytes.getLong());
        }
        applied = new Applied(index, ConfState.of(voters));
    }

    private static void sync(Path path) throws IOException {
        try (FileChannel channel =
                FileChannel.open(path, Files.isDirectory(path) ? StandardOpenOption.READ : StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }
}
