package dev.keelraft.host.internal.admin;

import dev.keelraft.host.internal.disk.OwnerOnly;
import dev.keelraft.host.internal.state.BackupFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * A secret in a member's directory, which only its owner can read. Each user of the machine reaches an admin port without
 * TLS, so the tool must prove there that it has read the secret.
 */
public final class AdminToken {
    private static final String NAME = "admin-token";
    private static final int BYTES = 32;

    private final Path file;

    public AdminToken(Path directory) {
        this.file = directory.toAbsolutePath().resolve(NAME);
    }

    /** Returns the file. Writes it first if it is missing, or if a crash or a full disk has left only a part. */
    public synchronized Path file() throws IOException {
        if (!Files.exists(file) || Files.size(file) != BYTES) {
            byte[] secret = new byte[BYTES];
            new SecureRandom().nextBytes(secret);
            Files.deleteIfExists(file);
            try (FileChannel out = OwnerOnly.createFile(file)) {
                out.write(ByteBuffer.wrap(secret));
                out.force(true);
            }
        }
        return file;
    }

    /**
     * Returns the answer to a challenge. It is of no use at another port, so a false port cannot pass it on.
     *
     * @param port where the admin port listens
     * @throws IOException if the file is no token, or cannot be read
     */
    public static String proof(Path file, String challenge, InetSocketAddress port) throws IOException {
        if (!file.endsWith(NAME)) {
            throw new IOException("its name is not " + NAME);
        }
        MessageDigest hash = BackupFile.sha256();
        hash.update((challenge + " " + port.getPort() + " ").getBytes(StandardCharsets.UTF_8));
        hash.update(port.getAddress().getAddress());
        try (InputStream in = Files.newInputStream(file)) {
            byte[] secret = in.readNBytes(BYTES);
            if (secret.length < BYTES) {
                throw new IOException("it is too short");
            }
            return HexFormat.of().formatHex(hash.digest(secret));
        }
    }
}
