package dev.keelraft.multiraft.internal.files;

import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.nio.file.Path;

/** Makes the small files of a process durable, which lie beside its log. */
public final class Directory {
    private Directory() {}

    /** Replaces a file, so that a crash leaves the old one or the new one. */
    public static void replace(Path file, byte[] content) throws IOException {
        FileNames.replace(file, content);
    }
}
