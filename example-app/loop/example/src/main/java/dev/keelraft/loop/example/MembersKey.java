package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The secret of the members. They send a <i>proof</i> in its place: an HMAC of a subject and the length of a body, and a
 * second one that also covers the body. The first lets a member refuse a stranger before it reads the body.
 */
final class MembersKey {
    private final String secret;

    /** Members whose directories are in one folder share the file. The first one creates it, for its owner alone. */
    MembersKey(Path file) throws IOException {
        if (Files.notExists(file)) {
            Path drawn = Files.writeString(Files.createTempFile(file.getParent(), "key", ""), UUID.randomUUID() + "\n");
            try {
                Files.createLink(file, drawn);
            } catch (FileAlreadyExistsException anotherWasFirst) {
                // Its key counts.
            }
            Files.delete(drawn);
        }
        // Some editors begin a file with the byte order mark of UTF-8.
        secret = Files.readString(file, ISO_8859_1)
                .replaceFirst("^\u00EF\u00BB\u00BF", "")
                .strip();
        String rule = file + " must have one word of at least 16 characters of ASCII, but has ";
        secret.chars().forEach(c -> Flags.require(c > ' ' && c <= '~', rule + "the byte 0x%02X".formatted(c)));
        Flags.require(secret.length() >= 16, rule + secret.length());
    }

    String prove(String subject, byte[] body) {
        String head = subject + "\n" + body.length;
        return sign(head, new byte[0]) + " " + sign(head + "\n", body);
    }

    /** Returns whether a member has made the proof for this subject, and for a body of this length. */
    boolean hasMade(String proof, String subject, String length) {
        return isEqual(sign(subject + "\n" + length, new byte[0]), proof.split(" ", 2)[0]);
    }

    private String sign(String head, byte[] body) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret.getBytes(UTF_8), mac.getAlgorithm()));
            mac.update(head.getBytes(UTF_8));
            return HexFormat.of().formatHex(mac.doFinal(body));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Takes the same time wherever the texts differ. */
    static boolean isEqual(String expected, String given) {
        return MessageDigest.isEqual(expected.getBytes(UTF_8), given.getBytes(UTF_8));
    }
}
