package dev.keelraft.example.net;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads certificates, and lists of revoked ones. A file may also have a key and comments, or be in the DER format. */
final class PemFiles {
    private interface Decoder {
        Collection<?> decode(CertificateFactory factory, InputStream der) throws GeneralSecurityException;
    }

    private PemFiles() {}

    /**
     * Returns the certificates of a file, at least one.
     *
     * @throws IOException if the file cannot be used; the message names it
     */
    static List<X509Certificate> certificates(Path file) throws IOException {
        return read(file, "CERTIFICATE", "certificate", CertificateFactory::generateCertificates).stream()
                .map(X509Certificate.class::cast)
                .toList();
    }

    /**
     * Returns the serial numbers in the lists of a file.
     *
     * @throws IOException if the file cannot be used, or has no list; the message names it
     */
    static Set<BigInteger> revoked(Path file) throws IOException {
        Set<BigInteger> numbers = new HashSet<>();
        for (Object list : read(file, "X509 CRL", "certificate revocation list", CertificateFactory::generateCRLs)) {
            Set<? extends X509CRLEntry> entries = ((X509CRL) list).getRevokedCertificates();
            if (entries != null) {
                entries.forEach(entry -> numbers.add(entry.getSerialNumber()));
            }
        }
        return numbers;
    }

    /** Decodes the blocks of one kind, or the whole file if it is not in the PEM format. Returns at least one object. */
    private static List<Object> read(Path file, String kind, String noun, Decoder decoder) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        List<PemBlock> blocks = PemBlock.parse(file, bytes);
        List<Object> found = new ArrayList<>();
        if (blocks.isEmpty() && isSequence(bytes)) {
            found.addAll(decode(bytes, decoder, file + " is not in the PEM format, and is no " + noun + " in DER"));
        } else if (isSequence(bytes)) {
            throw new IOException(file + " has both DER and PEM: convert its first part to PEM");
        }
        for (PemBlock block : blocks) {
            if (block.kind().equals(kind)) {
                String damage = file + " has a damaged " + noun + " at line " + block.line();
                found.addAll(decode(block.content(), decoder, damage));
            } else if (block.kind().endsWith(kind) || block.kind().matches("PKCS.*7.*|CMS")) {
                throw new IOException(
                        block + " cannot be used: convert it to -----BEGIN " + kind + "----- with openssl");
            } else {
                block.reportUnused("a " + noun);
            }
        }
        if (found.isEmpty()) {
            throw new IOException(file + " has no " + noun + " in the PEM format (-----BEGIN " + kind + "-----)");
        }
        return found;
    }

    /** Returns whether bytes begin as a sequence of DER with more than 127 bytes. No text does. */
    private static boolean isSequence(byte[] bytes) {
        return bytes.length > 1 && bytes[0] == 0x30 && (bytes[1] & 0xf8) == 0x80;
    }

    private static Collection<?> decode(byte[] der, Decoder decoder, String problem) throws IOException {
        try {
            Collection<?> found =
                    decoder.decode(CertificateFactory.getInstance("X.509"), new ByteArrayInputStream(der));
            if (found.isEmpty()) {
                throw new IOException(problem);
            }
            return found;
        } catch (GeneralSecurityException e) {
            throw new IOException(problem + ": " + e.getMessage(), e);
        }
    }
}
