package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.sqlite.Delegate.Refusal;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * Replaces a text function of the driver whose native code overruns its buffer for some arguments. The texts in this
 * class have one char for each byte of UTF-8, because SQLite also stores invalid UTF-8.
 */
final class TextFunction extends Function {
    /** Each has two arguments. */
    static final List<String> NAMES = List.of("padc", "padl", "padr", "replicate", "rightstr", "strfilter");

    private final Link link;
    private final String name;

    TextFunction(Link link, String name) {
        this.link = link;
        this.name = name;
    }

    @Override
    protected void xFunc() throws SQLException {
        boolean needsSecond = name.equals("rightstr") || name.equals("strfilter");
        if (value_type(0) == Codes.SQLITE_NULL || (needsSecond && value_type(1) == Codes.SQLITE_NULL)) {
            return;
        }
        try {
            result(
                    name.equals("strfilter")
                            ? filtered(text(0), decoded(text(1)))
                            : decoded(resized(text(0), value_long(1))));
        } catch (VirtualMachineError | SQLException e) {
            link.hasFailedFunction |= !(e instanceof Refusal);
            throw e;
        }
    }

    /* For the driver, a text ends at its first zero. */
    private String text(int position) throws SQLException {
        Cells.checkArgument(link.connection.getDatabase(), this, position);
        byte[] bytes = value_blob(position);
        String text = bytes == null ? "" : new String(bytes, ISO_8859_1);
        int end = text.indexOf(0);
        return end < 0 ? text : text.substring(0, end);
    }

    private static String filtered(String text, String filter) {
        BitSet allowed = new BitSet();
        filter.codePoints().forEach(allowed::set);
        StringBuilder kept = new StringBuilder();
        new String(text.getBytes(ISO_8859_1), UTF_8)
                .codePoints()
                .filter(allowed::get)
                .forEach(kept::appendCodePoint);
        return kept.toString();
    }

    private String resized(String text, long length) throws Refusal {
        if (length < 0) {
            throw new Refusal(name + " is not allowed with the negative length " + length);
        }
        if (name.equals("replicate")) {
            return repeated(text, length);
        }
        if (name.equals("rightstr")) {
            int start = text.length();
            for (long left = length; left > 0 && start > 0; ) {
                left -= beginsCharacter(text.charAt(--start)) ? 1 : 0;
            }
            return text.substring(start);
        }
        long characters = text.chars().filter(TextFunction::beginsCharacter).count();
        String spaces = repeated(" ", Math.max(0, length - characters));
        int before = name.equals("padl") ? spaces.length() : name.equals("padc") ? spaces.length() / 2 : 0;
        return spaces.substring(0, before) + text + spaces.substring(before);
    }

    private static boolean beginsCharacter(int octet) {
        return (octet & 0xc0) != 0x80;
    }

    private String repeated(String unit, long count) throws Refusal {
        if (unit.isEmpty()) {
            return unit;
        }
        if (count > Cells.MAX_READ_BYTES / unit.length()) {
            throw new Refusal(
                    name + " is not allowed with a result of over " + Cells.MAX_READ_BYTES + " bytes: use printf");
        }
        return unit.repeat((int) count);
    }

    /* The driver takes a result only as a String, which would change invalid bytes. */
    private String decoded(String text) throws Refusal {
        byte[] bytes = text.getBytes(ISO_8859_1);
        String decoded = new String(bytes, UTF_8);
        if (!Arrays.equals(decoded.getBytes(UTF_8), bytes)) {
            throw new Refusal(name + " is not allowed with invalid UTF-8: use substr, printf or replace");
        }
        return decoded;
    }
}
