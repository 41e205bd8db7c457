package dev.keelraft.testkit.internal;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/** Describes the commands, answers and snapshots of a user's state machine, for the testkit and for keel-simulator. */
public final class UserBytes {
    private static final int MAX_SHOWN = 80;

    private UserBytes() {}

    /** Returns a command or an answer as text if it is one, and otherwise in hexadecimal. */
    public static String textOf(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        if (text.chars().anyMatch(c -> Character.isISOControl(c) || c == 0xfffd)) {
            text = "0x" + HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, MAX_SHOWN));
        }
        return text.length() > MAX_SHOWN ? '"' + text.substring(0, MAX_SHOWN) + "\"..." : '"' + text + '"';
    }

    /** Returns a text that is equal for equal states. It ignores the order of the bytes, which a hash table may change. */
    public static String stateOf(byte[] snapshot) {
        byte[] sorted = snapshot.clone();
        Arrays.sort(sorted);
        return "a snapshot of " + sorted.length + " bytes, with the checksum " + Long.toHexString(checksum(sorted));
    }

    /** Returns the CRC-32C of some bytes. */
    public static long checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return crc.getValue();
    }
}
