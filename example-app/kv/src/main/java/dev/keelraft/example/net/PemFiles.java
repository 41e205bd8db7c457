package dev.keelraft.example.net;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads certificates, and lists of revoked ones. A file may also have a key and comments, or be in the DER format. */
final class PemFiles {
    private PemFiles() {}

    /**
     * Returns the certificates of a file, at least one.
     *
     * @throws IOException if the file cannot be used; the message names it
     */
    static List<X509Certificate> certificates(Path file) throws IOException {
        try {
            List<X509Certificate> found =
                    CertificateFactory.getInstance("X.509").generateCertificates(blocks(file, "CERTIFICATE")).stream()
                            .map(X509Certificate.class::cast)
                            .toList();
            if (!found.isEmpty()) {
                return found;
            }
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " has a damaged certificate: " + e.getMessage(), e);
        }
        throw new IOException(file + " has no certificate in the PEM format (-----BEGIN CERTIFICATE-----)");
    }

    /**
     * Returns the serial numbers in the lists of a file.
     *
     * @throws IOException if the file has no list; the message names it
     */
    static Set<BigInteger> revoked(Path file) throws IOException {
        Collection<? extends CRL> lists;
        try {
            lists = CertificateFactory.getInstance("X.509").generateCRLs(blocks(file, "X509 CRL"));
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " has a damaged certificate revocation list: " + e.getMessage(), e);
        }
        if (lists.isEmpty()) {
            throw new IOException(file + " has no certificate revocation list (-----BEGIN X509 CRL-----)");
        }
        Set<BigInteger> numbers = new HashSet<>();
        for (CRL list : lists) {
            Set<? extends X509CRLEntry> entries = ((X509CRL) list).getRevokedCertificates();
            if (entries != null) {
                entries.forEach(entry -> numbers.add(entry.getSerialNumber()));
            }
        }
        return numbers;
    }

    /** Returns only the blocks of one kind, or the whole file if it is not in the PEM format. */
    private static InputStream blocks(Path file, String kind) throws IOException {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        if (text.contains("-----BEGIN ")) {
            text = Pattern.compile("-----BEGIN " + kind + "-----[^-]*-----END " + kind + "-----")
                    .matcher(text)
                    .results()
                    .map(MatchResult::group)
                    .collect(Collectors.joining("\n"));
        }
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
