package dev.keelraft.loop;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A small file of the loop: a checksum, a version, and the content. A crash leaves the old content or the new one. */
record StoredFile(Path path) {
    private static final byte VERSION = 1;

    /** Returns a file in the log's folder {@code raft}, which may be the only one that survives a restart. */
    static StoredFile of(Wal wal, String name) {
        return new StoredFile(wal.snapshotDirectory().resolveSibling(name));
    }

    /** Returns this file's first place, outside the folder {@code raft}. */
    StoredFile outside() {
        return new StoredFile(path.resolveSibling("../" + path.getFileName()).normalize());
    }

    /** Returns the content, or nothing if there is no file. The exception for damage begins with its consequence. */
    Optional<ByteBuffer> load(String consequence) throws IOException {
        if (Files.notExists(path)) {
            return Optional.empty();
        }
        ByteBuffer in = PacketCodec.unseal(Files.readAllBytes(path), consequence + ", because " + path);
        if (in.get() != VERSION) {
            throw new IOException("a newer release has written " + path);
        }
        return Optional.of(in);
    }

    void save(byte[] content) throws IOException {
        ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + 1 + content.length);
        FileNames.replace(
                path, PacketCodec.seal(out.putInt(0).put(VERSION).put(content).array()));
    }

    void delete() throws IOException {
        if (Files.deleteIfExists(path)) {
            FileNames.sync(path.resolveSibling(""));
        }
    }
}
