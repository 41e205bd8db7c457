package dev.keelraft.example.net;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads private keys as the usual tools write them. Java reads only one of the three forms, PKCS 8, in which the algorithm is named. The
 * other two, {@code RSA PRIVATE KEY} and {@code EC PRIVATE KEY}, are the inner part of it.
 */
final class PemKey {
    private static final byte[] VERSION = {0x02, 0x01, 0x00};
    private static final byte[] RSA = {
        0x06, 0x09, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 1, 1, 1, 5, 0
    };
    private static final byte[] ELLIPTIC_CURVE = {0x06, 0x07, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 2, 1};

    private static final byte SEQUENCE = 0x30;
    private static final byte OCTETS = 0x04;
    private static final byte PARAMETERS = (byte) 0xa0;
    private static final int LONG_FORM = 0x80;

    private PemKey() {}

    /**
     * Reads the only private key of a file.
     *
     * @throws IOException if the file cannot be read, or has no key that can be used. The message says why, and never has a part of the key
     */
    static PrivateKey read(Path file) throws IOException {
        PemBlock block = onlyKey(file);
        if (block.kind().startsWith("ENCRYPTED") || block.body().contains("Proc-Type: 4,ENCRYPTED")) {
            throw new IOException(file + " is encrypted: decrypt it, for example with openssl pkey");
        }
        byte[] key = block.content();
        try {
            return switch (block.kind()) {
                case "PRIVATE KEY" -> of(key);
                case "RSA PRIVATE KEY" -> of(sequence(VERSION, sequence(RSA), value(OCTETS, key)));
                case "EC PRIVATE KEY" ->
                    of(sequence(VERSION, sequence(ELLIPTIC_CURVE, curveOf(key)), value(OCTETS, key)));
                default -> throw new IOException(file + " has a key of an unknown kind: " + block.kind());
            };
        } catch (IllegalArgumentException | BufferUnderflowException | NoSuchAlgorithmException e) {
            throw new IOException(file + " has a damaged private key", e);
        }
    }

    private static PemBlock onlyKey(Path file) throws IOException {
        List<PemBlock> keys = new ArrayList<>();
        for (PemBlock block : PemBlock.parse(file, Files.readAllBytes(file))) {
            if (block.kind().endsWith("PRIVATE KEY")) {
                keys.add(block);
            } else {
                block.reportUnused("a private key");
            }
        }
        if (keys.isEmpty()) {
            throw new IOException(file + " has no private key in the PEM format (-----BEGIN PRIVATE KEY-----)");
        } else if (keys.size() > 1) {
            throw new IOException(file + " has " + keys.size() + " private keys, at the lines "
                    + keys.stream().map(PemBlock::line).toList() + ": keep only the key of the certificate");
        }
        return keys.getFirst();
    }

    private static PrivateKey of(byte[] pkcs8) throws NoSuchAlgorithmException {
        for (String algorithm : List.of("RSA", "EC", "Ed25519")) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (InvalidKeySpecException e) {
                // It is one for another algorithm.
            }
        }
        throw new IllegalArgumentException("not a key");
    }

    /** Returns whether a private key is the one of a public key: what the one has signed, the other confirms. */
    static boolean belongsTo(PrivateKey key, PublicKey other) throws GeneralSecurityException {
        String algorithm = switch (key.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> key.getAlgorithm();
        };
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(key);
        signature.update(VERSION);
        byte[] signed = signature.sign();
        try {
            signature.initVerify(other);
            signature.update(VERSION);
            return signature.verify(signed);
        } catch (InvalidKeyException | SignatureException e) {
            return false; // a key of another kind or size
        }
    }

    /** Returns the name of the curve, which follows the version and the number in the key. */
    private static byte[] curveOf(byte[] key) {
        ByteBuffer parts = content(ByteBuffer.wrap(key));
        while (parts.hasRemaining()) {
            boolean isCurve = parts.get(parts.position()) == PARAMETERS;
            ByteBuffer part = content(parts);
            if (isCurve) {
                byte[] curve = new byte[part.remaining()];
                part.get(curve);
                return curve;
            }
        }
        throw new IllegalArgumentException("no curve");
    }

    /** Reads the tag and the length of the next value, and returns its content. */
    private static ByteBuffer content(ByteBuffer from) {
        from.get();
        int length = Byte.toUnsignedInt(from.get());
        if (length >= LONG_FORM) {
            int bytes = length - LONG_FORM;
            length = 0;
            for (int i = 0; i < bytes; i++) {
                length = length << Byte.SIZE | Byte.toUnsignedInt(from.get());
            }
        }
        ByteBuffer content = from.slice().limit(length);
        from.position(from.position() + length);
        return content;
    }

    private static byte[] sequence(byte[]... parts) {
        return value(SEQUENCE, parts);
    }

    private static byte[] value(byte tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        value.write(tag);
        if (content.size() >= 1 << Byte.SIZE) {
            value.write(LONG_FORM + 2);
            value.write(content.size() >> Byte.SIZE);
        } else if (content.size() >= LONG_FORM) {
            value.write(LONG_FORM + 1);
        }
        value.write(content.size());
        value.writeBytes(content.toByteArray());
        return value.toByteArray();
    }
}
