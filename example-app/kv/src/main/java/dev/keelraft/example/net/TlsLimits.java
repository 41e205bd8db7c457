package dev.keelraft.example.net;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What a connection needs beside a certificate of a trusted authority. An empty list allows all.
 *
 * @param revoked a file with lists of revoked certificates, in the PEM or DER format
 * @param commonNames one of which the certificate must have in its subject
 * @param hosts for one of which the certificate must be
 * @param versions of TLS, as the JDK names them
 * @param cipherSuites for TLS 1.2, as the JDK names them
 */
public record TlsLimits(
        Optional<Path> revoked,
        List<String> commonNames,
        List<String> hosts,
        List<String> versions,
        List<String> cipherSuites) {
    /** Allows all. */
    public static final TlsLimits NONE = new TlsLimits(Optional.empty(), List.of(), List.of(), List.of(), List.of());

    /** Copies the lists. */
    public TlsLimits {
        commonNames = List.copyOf(commonNames);
        hosts = List.copyOf(hosts);
        versions = List.copyOf(versions);
        cipherSuites = List.copyOf(cipherSuites);
    }
}
