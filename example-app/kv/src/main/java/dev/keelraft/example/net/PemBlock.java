package dev.keelraft.example.net;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a PEM file from a BEGIN line to its END line (RFC 7468). White space of any kind may be anywhere in it.
 * Text between the blocks is a comment, and so is a byte order mark.
 *
 * @param line the number of the BEGIN line, from 1
 * @param kind the label of that line, such as {@code CERTIFICATE}
 */
record PemBlock(Path file, long line, String kind, String body) {
    private static final Logger LOG = LoggerFactory.getLogger(PemBlock.class);

    private static final Pattern BOUNDARY = Pattern.compile("-----(BEGIN|END) ([A-Z0-9][A-Z0-9 .#]*)-----");

    /** What remains of a boundary that was cut, or whose dashes an editor has replaced. */
    private static final Pattern DAMAGED_BOUNDARY = Pattern.compile("(?<!\\p{Alnum})[\\p{Pd}\\uFFFD](BEGIN|END)\\b");

    private static final Pattern WHITE_SPACE = Pattern.compile("[\\h\\v]");
    private static final Pattern NOT_BASE64 = Pattern.compile("[^A-Za-z0-9+/=\\h\\v]");

    /** One file may serve as the certificate and as the key. */
    private static final Pattern USUAL_KINDS = Pattern.compile("CERTIFICATE|.*PRIVATE KEY|EC PARAMETERS");

    /**
     * Returns the blocks of a file's bytes: none if it is not in the PEM format.
     *
     * @throws IOException if a block is incomplete, or the file is in UTF-16; the message names the file and the cause
     */
    static List<PemBlock> parse(Path file, byte[] bytes) throws IOException {
        String text = new String(bytes, StandardCharsets.UTF_8);
        if (text.contains("B\0E\0G\0I\0N")) {
            throw new IOException(file + " has text in UTF-16: save it as UTF-8");
        }
        String rest = BOUNDARY.matcher(text).replaceAll(" ");
        Matcher damaged = DAMAGED_BOUNDARY.matcher(rest);
        if (damaged.find()) {
            throw new IOException(file + " has a damaged " + damaged.group(1) + " line: line "
                    + lineAt(rest, damaged.start())
                    + " must have the form -----" + damaged.group(1) + " KIND-----");
        }
        List<MatchResult> boundaries = BOUNDARY.matcher(text).results().toList();
        List<PemBlock> blocks = new ArrayList<>();
        for (int i = 0; i < boundaries.size(); i += 2) {
            MatchResult begin = boundaries.get(i);
            long line = lineAt(text, begin.start());
            String kind = begin.group(2);
            if (begin.group(1).equals("END")) {
                throw new IOException(file + " lacks the line -----BEGIN " + kind + "----- before line " + line);
            }
            String end = "-----END " + kind + "-----";
            if (i + 1 == boundaries.size() || !boundaries.get(i + 1).group().equals(end)) {
                throw new IOException(file + " lacks the line " + end + " for the block at line " + line);
            }
            blocks.add(new PemBlock(
                    file,
                    line,
                    kind,
                    text.substring(begin.end(), boundaries.get(i + 1).start())));
        }
        return blocks;
    }

    /** Returns the number of the line, from 1, that has the character at an index. */
    private static long lineAt(String text, int index) {
        return text.substring(0, index + 1).lines().count();
    }

    /**
     * Returns the decoded bytes.
     *
     * @throws IOException if the body is not Base64. The message has no part of a key
     */
    byte[] content() throws IOException {
        Matcher invalid = NOT_BASE64.matcher(body);
        if (invalid.find()) {
            int character = body.codePointAt(invalid.start());
            throw new IOException("%s has the invalid character U+%04X (%s) in line %d"
                    .formatted(
                            file, character, Character.getName(character), line - 1 + lineAt(body, invalid.start())));
        }
        try {
            return Base64.getDecoder().decode(WHITE_SPACE.matcher(body).replaceAll(""));
        } catch (IllegalArgumentException e) {
            throw new IOException(this + " is damaged: its Base64 text has lost or gained characters", e);
        }
    }

    /** Logs that the reader of the file has no use for this block, unless such a block is usual in any file. */
    void reportUnused(String wanted) {
        if (!USUAL_KINDS.matcher(kind).matches()) {
            LOG.warn("{} is ignored where this file is read for {}", this, wanted);
        }
    }

    /** Names the block, without its body. */
    @Override
    public String toString() {
        return "the " + kind + " at line " + line + " of " + file;
    }
}
