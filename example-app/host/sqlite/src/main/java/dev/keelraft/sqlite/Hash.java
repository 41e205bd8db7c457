package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The first 64 bits of the SHA-256 of some numbers, texts and bytes. */
final class Hash {
    private final MessageDigest digest;
    private final byte[] number = new byte[Long.BYTES];

    Hash() {
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("each JDK has SHA-256", e);
        }
    }

    void add(long value) {
        ByteBuffer.wrap(number).putLong(value);
        digest.update(number);
    }

    void add(String text) {
        add(text.getBytes(UTF_8));
    }

    void add(byte[] bytes) {
        add(bytes.length);
        digest.update(bytes);
    }

    /** Adds some bytes without their length, and returns how many they are. */
    int addPart(ByteBuffer bytes) {
        int count = bytes.remaining();
        digest.update(bytes);
        return count;
    }

    long finish() {
        return ByteBuffer.wrap(digest.digest()).getLong();
    }
}
