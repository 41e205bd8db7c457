package dev.keelraft.testkit.internal;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32;

/** Describes the commands, answers and snapshots of a user's state machine, for the testkit and for keel-simulator. */
public final class UserBytes {
    private static final int MAX_SHOWN = 80;

    private UserBytes() {}

    /** Returns a command or an answer as text if it is one, and otherwise in hexadecimal. */
    public static String textOf(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        if (text.chars().anyMatch(c -> Character.isISOControl(c) || c == 0xfffd)) {
            StringBuilder hex = new StringBuilder("0x");
            for (int i = 0; i < Math.min(bytes.length, MAX_SHOWN); i++) {
                hex.append(Character.forDigit(bytes[i] >> 4 & 15, 16)).append(Character.forDigit(bytes[i] & 15, 16));
            }
            text = hex.toString();
        }
        return text.length() > MAX_SHOWN ? '"' + text.substring(0, MAX_SHOWN) + "\"..." : '"' + text + '"';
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
