package dev.keelraft.loop;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/** A small file beside the log: a checksum, a version, and the content. A crash leaves the old content or the new one. */
record StoredFile(Path path, byte version) {
    static Path beside(Wal wal, String name) {
        return wal.snapshotDirectory().resolve("../../" + name).normalize();
    }

    /** Returns the content, or nothing if there is no file. The exception for damage begins with its consequence. */
    Optional<ByteBuffer> load(String consequence) throws IOException {
        if (Files.notExists(path)) {
            return Optional.empty();
        }
        ByteBuffer in = Packet.unseal(Files.readAllBytes(path), consequence + ", because " + path);
        if (in.get() != version) {
            throw new IOException("a newer release has written " + path);
        }
        return Optional.of(in);
    }

    void save(byte[] content) throws IOException {
        Path next = path.resolveSibling(path.getFileName() + ".next");
        ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + 1 + content.length);
        Files.write(next, Packet.seal(out.putInt(0).put(version).put(content).array()));
        try (FileChannel written = FileChannel.open(next, StandardOpenOption.WRITE)) {
            written.force(true);
        }
        FileNames.rename(next, path);
        FileNames.sync(path.resolveSibling(""));
    }
}
