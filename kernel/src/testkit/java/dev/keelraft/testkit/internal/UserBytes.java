package dev.keelraft.testkit.internal;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32;

/** Describes the commands, answers and snapshots of a user's state machine, for the testkit and for keel-simulator. */
public final class UserBytes {
    private static final int MAX_SHOWN = 80;
    private static final int SHOWN_BEFORE_DIFFERENCE = 24;

    private UserBytes() {}

    /** Returns the beginning of a command or an answer, as text if it is one, and otherwise in hexadecimal. */
    public static String textOf(byte[] bytes) {
        return textOf(bytes, MAX_SHOWN);
    }

    /** Does the same with another limit for the characters. */
    public static String textOf(byte[] bytes, int maxShown) {
        return quote(render(bytes, isText(bytes)), 0, maxShown);
    }

    /** Returns the part of a value in which it first differs from another one. */
    public static String differenceOf(byte[] bytes, byte[] other) {
        boolean areTexts = isText(bytes) && isText(other);
        String text = render(bytes, areTexts);
        String otherText = render(other, areTexts);
        int equal = 0;
        while (equal < Math.min(text.length(), otherText.length()) && text.charAt(equal) == otherText.charAt(equal)) {
            equal++;
        }
        boolean fit = Math.max(text.length(), otherText.length()) <= MAX_SHOWN;
        // An even start keeps the two digits of a byte together.
        return quote(text, fit ? 0 : Math.max(0, equal - SHOWN_BEFORE_DIFFERENCE) & ~1, MAX_SHOWN);
    }

    private static boolean isText(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        return text.chars().noneMatch(c -> c == 0xfffd || (Character.isISOControl(c) && "\n\r\t".indexOf(c) < 0));
    }

    private static String render(byte[] bytes, boolean asText) {
        if (asText) {
            return new String(bytes, StandardCharsets.UTF_8)
                    .replace("\n", "\\n")
                    .replace("\r", "\\r")
                    .replace("\t", "\\t");
        }
        StringBuilder hex = new StringBuilder("0x");
        for (byte each : bytes) {
            hex.append(Character.forDigit(each >> 4 & 15, 16)).append(Character.forDigit(each & 15, 16));
        }
        return hex.toString();
    }

    private static String quote(String text, int from, int maxShown) {
        int to = from + Math.min(maxShown, text.length() - from);
        return (from > 0 ? "...\"" : "\"") + text.substring(from, to) + (to < text.length() ? "\"..." : "\"");
    }

    /** Returns a text that is equal for equal states. It ignores the order of the bytes, which a hash table may change. */
    public static String stateOf(byte[] snapshot) {
        byte[] sorted = snapshot.clone();
        Arrays.sort(sorted);
        return "a snapshot of " + sorted.length + " bytes, with the checksum " + Long.toHexString(checksum(sorted));
    }

    /** Returns the CRC-32 of some bytes. The playground's compiler lacks {@code CRC32C} and {@code HexFormat}. */
    public static long checksum(byte[] bytes) {
        CRC32 crc = new CRC32();
        crc.update(bytes);
        return crc.getValue();
    }
}
