package dev.keelraft.multiraft.internal.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * The file {@code STORE}. Its lines are: format, incarnation of the log, store, one {@code FOUNDER=TOKEN} for each token, and
 * the CRC-32C of these.
 */
record StoreFile(Path file, String incarnation) {
    private static final String FORMAT = "keel-groups store 2";

    /** STORE 1 has no checksum. A start rewrites it as 2. */
    private static final String UNCHECKED_FORMAT = "keel-groups store 1";

    record Content(long store, Map<Long, Long> tokens, boolean hasChecksum) {}

    /** Returns nothing if the file is missing, fails its checksum, or belongs to another log. */
    Optional<Content> read() throws IOException {
        List<String> lines = Files.exists(file) ? checkedLines() : List.of();
        if (lines.size() <= 2 || !lines.get(1).equals(incarnation)) {
            return Optional.empty();
        }
        try {
            Map<Long, Long> tokens = new TreeMap<>();
            for (String line : lines.subList(3, lines.size())) {
                String[] pair = line.split("=", 2);
                tokens.put(Long.parseLong(pair[0]), Long.parseLong(pair[pair.length - 1]));
            }
            return Optional.of(new Content(
                    Long.parseLong(lines.get(2)), tokens, lines.get(0).equals(FORMAT)));
        } catch (NumberFormatException e) {
            throw damaged();
        }
    }

    IOException damaged() {
        return new IOException(file + " is missing or damaged: treat this directory as lost");
    }

    /** Returns the lines before the checksum, or none if the file is damaged. */
    private List<String> checkedLines() throws IOException {
        String text = new String(Files.readAllBytes(file), UTF_8);
        List<String> lines = text.lines().toList();
        if (lines.isEmpty() || lines.get(0).equals(UNCHECKED_FORMAT)) {
            return lines;
        }
        List<String> content = lines.subList(0, lines.size() - 1);
        boolean isIntact = lines.get(0).equals(FORMAT) && text.equals(withChecksum(String.join("\n", content) + "\n"));
        return isIntact ? content : List.of();
    }

    private static String withChecksum(String content) {
        CRC32C checksum = new CRC32C();
        checksum.update(content.getBytes(UTF_8));
        return content + "crc32c " + checksum.getValue() + "\n";
    }

    void write(long store, Map<Long, Long> tokens) throws IOException {
        String pairs = tokens.entrySet().stream().map(pair -> pair + "\n").collect(Collectors.joining());
        FileNames.replace(
                file,
                withChecksum(String.join("\n", FORMAT, incarnation, Long.toString(store), pairs))
                        .getBytes(UTF_8));
    }
}
