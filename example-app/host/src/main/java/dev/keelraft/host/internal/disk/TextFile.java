package dev.keelraft.host.internal.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.wal.files.DiskFiles;
import dev.keelraft.wal.files.OwnedFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Reads and writes the small files next to the log. */
final class TextFile {
    private TextFile() {}

    /** Returns the lines that are not blank; none if the file is missing. An editor may have saved the file. */
    static List<String> read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readAllBytes(), UTF_8)
                    .replace("\uFEFF", "")
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
        }
    }

    /** Replaces a file atomically and durably. A rescue may run as root, so the file keeps its owner and mode. */
    static void write(Path directory, String name, String text) throws IOException {
        Path unfinished = directory.resolve(name + ".tmp");
        Files.deleteIfExists(unfinished);
        try (FileChannel out = FileChannel.open(unfinished, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            Channels.newOutputStream(out).write(text.getBytes(UTF_8));
            Path old = directory.resolve(name);
            OwnedFiles.copyAccess(
                    Files.exists(old)
                            ? old
                            : directory.resolve(DataDirectory.LOG).resolve(DataDirectory.IDENTITY),
                    unfinished);
            out.force(true);
        }
        new DiskFiles().rename(unfinished, directory.resolve(name));
        StoreDirectories.sync(directory);
    }
}
