package dev.keelraft.example.demo;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The text that the demo writes.
 *
 * @param name of the file that it is from
 * @param lines at least one, each at most {@link #MAX_LINE_BYTES} long
 */
record Text(String name, List<String> lines) {
    /** The longest text. It is kept in memory. A short text is enough, because the demo repeats it. */
    static final int MAX_BYTES = 64 * 1024 * 1024;

    /** The longest line: about a twentieth of the limit for a request. */
    static final int MAX_LINE_BYTES = 64 * 1024;

    private static final String README = "README.md";

    /** Used if the jar was built without the README. */
    private static final String BUILT_IN = """
            The leader appends each write to its log, and sends it to the other members.
            A write is committed when a majority has it on disk. Then all members apply it, in the same order.
            If the leader fails, the others elect a leader whose log has all committed writes.
            A client that gets no answer repeats its write. The condition of the write prevents a second execution.
            """;

    Text {
        lines = List.copyOf(lines);
    }

    /**
     * Returns the text of a file.
     *
     * @throws IOException if the file cannot be read, is empty, is not UTF-8, or is too long or has a line that is too
     *     long; the message names the file and the problem
     */
    static Text read(Path file) throws IOException {
        if (!Files.exists(file)) {
            throw new IOException(file + ": there is no such file");
        }
        if (!Files.isRegularFile(file)) {
            throw new IOException(file + ": not a file");
        }
        if (!Files.isReadable(file)) {
            throw new IOException(file + ": not readable");
        }
        if (Files.size(file) > MAX_BYTES) {
            throw new IOException(file + ": longer than " + MAX_BYTES + " bytes");
        }
        return of(file.toString(), Files.readAllBytes(file));
    }

    /**
     * Returns the README in the directory, or the one in the jar if there is none.
     *
     * @throws IOException if {@link #read} refuses the README in the directory
     */
    static Text readme(Path directory) throws IOException {
        Path file = directory.resolve(README);
        if (Files.isRegularFile(file)) {
            Text text = read(file);
            return new Text(README, text.lines);
        }
        try (InputStream in = Text.class.getResourceAsStream(README)) {
            return in == null ? builtIn() : of(README + " of the jar", in.readAllBytes());
        }
    }

    /** Returns a few lines that need no file. */
    static Text builtIn() {
        return new Text("built-in text", BUILT_IN.lines().toList());
    }

    private static Text of(String name, byte[] bytes) throws IOException {
        String text;
        try {
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IOException(name + ": not a text in UTF-8", e);
        }
        List<String> lines = text.lines().toList();
        if (lines.stream().allMatch(String::isBlank)) {
            throw new IOException(name + ": empty, there is nothing to write");
        }
        for (int i = 0; i < lines.size(); i++) {
            int length = lines.get(i).getBytes(StandardCharsets.UTF_8).length;
            if (length > MAX_LINE_BYTES) {
                throw new IOException(
                        name + ": line " + (i + 1) + " has " + length + " bytes, the limit is " + MAX_LINE_BYTES);
            }
        }
        return new Text(name, lines);
    }
}
