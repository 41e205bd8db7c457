package dev.keelraft.testsupport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;

/** Damages a log as a bad disk would, also while its member runs. */
public final class Rot {
    private Rot() {}

    /**
     * Changes a bit at the first place where a segment has a text, and returns that file.
     *
     * @param raft the directory {@code raft} of the log
     */
    public static Path inText(Path raft, String text) {
        try (Stream<Path> files = Files.list(raft.resolve("wal"))) {
            for (Path file : files.filter(each -> each.toString().endsWith(".wal"))
                    .sorted()
                    .toList()) {
                int offset = new String(Files.readAllBytes(file), ISO_8859_1).indexOf(text);
                if (offset >= 0) {
                    return flip(file, offset);
                }
            }
            throw new AssertionError("no segment has " + text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Changes the lowest bit of a byte, and returns the file. */
    public static Path flip(Path file, long offset) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            channel.read(one, offset);
            channel.write(one.put(0, (byte) (one.get(0) ^ 1)).rewind(), offset);
            channel.force(false);
            return file;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
