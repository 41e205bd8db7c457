package dev.keelraft.map;

import static dev.keelraft.map.Refusal.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The secret that all members share. A member never sends it, but a <i>proof</i> with each request and each answer: the
 * SHA-256 of the body, and an HMAC of that hash and of a subject. So a proof is also a checksum.
 */
final class ClusterKey {
    private static final int HASH_DIGITS = 64;

    /** The founders, as {@link Flags#cluster} has them. */
    final String cluster;

    private final String secret;

    ClusterKey(String cluster, String secret) {
        this.cluster = cluster;
        this.secret = secret;
    }

    /** Reads the file of --key, or else members.key beside the directory. Throws {@link IllegalArgumentException}. */
    static ClusterKey load(Flags flags) {
        Path file = flags.key().orElse(flags.data().toAbsolutePath().normalize().resolveSibling("members.key"));
        String remedy = ". Give --key a file with 32 or more letters and digits, the same on all members";
        try {
            if (flags.key().isEmpty()) {
                createIfMissing(file);
                require(
                        isPrivate(file),
                        "other users have access to " + file + ": chmod 600 it, or name it with --key");
            }
            // Some editors begin a file with the byte order mark of UTF-8.
            String secret = Files.readString(file, ISO_8859_1)
                    .replaceFirst("^\u00EF\u00BB\u00BF", "")
                    .strip();
            String invalid = "invalid key in " + file + ": it has ";
            secret.chars()
                    .forEach(c -> require(
                            c > ' ' && c <= '~',
                            invalid + "the byte 0x%02X, which is no visible character of ASCII".formatted(c) + remedy));
            require(secret.length() >= 32, invalid + secret.length() + " characters" + remedy);
            return new ClusterKey(flags.cluster(), secret);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot use the key file " + file + ": " + e + remedy, e);
        }
    }

    /** Members may start at the same time. A link appears with its whole content, and replaces no file. */
    private static void createIfMissing(Path file) throws IOException {
        if (Files.notExists(file)) {
            byte[] random = new byte[32];
            new SecureRandom().nextBytes(random);
            Path draft = Files.createTempFile(file.getParent(), "members", ".tmp"); // only its owner can read it
            try {
                Files.createLink(file, Files.writeString(draft, HexFormat.of().formatHex(random) + "\n", WRITE, SYNC));
            } catch (FileAlreadyExistsException e) {
                // Another member was first.
            } finally {
                Files.delete(draft);
            }
        }
    }

    private static boolean isPrivate(Path file) throws IOException {
        return !file.getFileSystem().supportedFileAttributeViews().contains("posix")
                || PosixFilePermissions.fromString("rwx------").containsAll(Files.getPosixFilePermissions(file));
    }

    /** Returns whether an operator has sent the key. */
    boolean is(String text) {
        return isEqual(secret, text);
    }

    /** Returns the proof of a body. */
    String prove(String subject, List<byte[]> body) {
        return sign(subject, hash(body));
    }

    /** Returns whether a member has made the proof for this subject. This needs no body, so a stranger's stays unread. */
    boolean hasMade(String proof, String subject) {
        return proof.length() > HASH_DIGITS && isEqual(sign(subject, proof.substring(0, HASH_DIGITS)), proof);
    }

    /** Returns whether the body is the one of the proof. */
    static boolean fits(String proof, byte[] body) {
        return proof.startsWith(hash(List.of(body)));
    }

    private String sign(String subject, String hash) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret.getBytes(UTF_8), mac.getAlgorithm()));
            return hash
                    + HexFormat.of().formatHex(mac.doFinal((cluster + "\n" + subject + "\n" + hash).getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String hash(List<byte[]> body) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            body.forEach(digest::update);
            return HexFormat.of().formatHex(digest.digest());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Takes the same time wherever the texts differ. */
    private static boolean isEqual(String expected, String given) {
        return MessageDigest.isEqual(expected.getBytes(UTF_8), given.getBytes(UTF_8));
    }
}
