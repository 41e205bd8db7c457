package dev.keelraft.example.server;

import dev.keelraft.example.net.TlsFiles;
import dev.keelraft.example.net.TlsLimits;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Option;

/** The flags of a server for certificates. As in etcd, the file of an authority also makes others need a certificate. */
final class TlsFlags {
    private static final List<String> VERSIONS = List.of("TLS1.2", "TLS1.3");

    @Option(
            names = "--cert-file",
            paramLabel = "FILE",
            description = "Certificate for clients whose URLs begin with https.")
    private String certificate = "";

    @Option(names = "--key-file", paramLabel = "FILE", description = "Private key of --cert-file.")
    private String key = "";

    @Option(
            names = "--trusted-ca-file",
            paramLabel = "FILE",
            description =
                    "Certificate authorities that must have signed the certificates of clients (default: clients need none).")
    private String authority = "";

    @Option(
            names = "--client-cert-auth",
            arity = "0..1",
            fallbackValue = "true",
            converter = GoBoolean.class,
            description = "Clients need a certificate; requires --trusted-ca-file.")
    private boolean clientsNeedCertificate;

    @Option(names = "--client-crl-file", paramLabel = "FILE", description = "Revoked certificates of clients.")
    private String revoked = "";

    @Option(
            names = "--client-cert-allowed-cn",
            paramLabel = "NAMES",
            description = "Common names that clients may have (default: all).")
    private String commonNames = "";

    @Option(
            names = "--client-cert-allowed-hostname",
            paramLabel = "HOSTS",
            description = "Hosts that the certificates of clients may be for (default: all).")
    private String hosts = "";

    @Option(
            names = "--peer-cert-file",
            paramLabel = "FILE",
            description = "Certificate for the other members, when their URLs begin with https.")
    private String peerCertificate = "";

    @Option(names = "--peer-key-file", paramLabel = "FILE", description = "Private key of --peer-cert-file.")
    private String peerKey = "";

    @Option(
            names = "--peer-trusted-ca-file",
            paramLabel = "FILE",
            description = "Certificate authorities that must have signed the certificates of the other members.")
    private String peerAuthority = "";

    @Option(
            names = "--peer-client-cert-auth",
            arity = "0..1",
            fallbackValue = "true",
            converter = GoBoolean.class,
            description = "Members need a certificate; requires --peer-trusted-ca-file.")
    private boolean peersNeedCertificate;

    @Option(names = "--peer-crl-file", paramLabel = "FILE", description = "Revoked certificates of members.")
    private String peerRevoked = "";

    @Option(
            names = "--peer-cert-allowed-cn",
            paramLabel = "NAMES",
            description = "Common names that members may have (default: all).")
    private String peerCommonNames = "";

    @Option(
            names = "--peer-cert-allowed-hostname",
            paramLabel = "HOSTS",
            description = "Hosts that the certificates of members may be for (default: all).")
    private String peerHosts = "";

    @Option(
            names = "--tls-min-version",
            paramLabel = "TLS1.2|TLS1.3",
            description = "Oldest version of TLS (default: TLS1.2).")
    private String minVersion = "";

    @Option(
            names = "--tls-max-version",
            paramLabel = "TLS1.2|TLS1.3",
            description = "Newest version of TLS (default: TLS1.3).")
    private String maxVersion = "";

    @Option(
            names = "--cipher-suites",
            paramLabel = "NAMES",
            description = "Cipher suites for TLS 1.2 (default: those of HTTP/2).")
    private String cipherSuites = "";

    /** Returns whether any of these flags keeps somebody out. */
    boolean restricts() {
        return clientsNeedCertificate
                || peersNeedCertificate
                || !String.join("", authority, revoked, commonNames, hosts, minVersion, maxVersion, cipherSuites)
                        .isBlank()
                || !String.join("", peerAuthority, peerRevoked, peerCommonNames, peerHosts)
                        .isBlank();
    }

    /**
     * Returns the files.
     *
     * @throws IllegalArgumentException if a flag is wrong, or would have no effect without another one; the message names them
     */
    TlsOptions security() {
        need("--trusted-ca-file", authority, "--client-cert-auth", clientsNeedCertificate ? "true" : "");
        need("--trusted-ca-file", authority, "--client-crl-file", revoked);
        need("--trusted-ca-file", authority, "--client-cert-allowed-cn", commonNames);
        need("--trusted-ca-file", authority, "--client-cert-allowed-hostname", hosts);
        need("--peer-trusted-ca-file", peerAuthority, "--peer-client-cert-auth", peersNeedCertificate ? "true" : "");
        need("--peer-trusted-ca-file", peerAuthority, "--peer-crl-file", peerRevoked);
        need("--peer-trusted-ca-file", peerAuthority, "--peer-cert-allowed-cn", peerCommonNames);
        need("--peer-trusted-ca-file", peerAuthority, "--peer-cert-allowed-hostname", peerHosts);
        return new TlsOptions(
                files("--", certificate, key, authority, limits(revoked, commonNames, hosts)),
                files(
                        "--peer-",
                        peerCertificate,
                        peerKey,
                        peerAuthority,
                        limits(peerRevoked, peerCommonNames, peerHosts)));
    }

    private static void need(String needed, String neededValue, String flag, String value) {
        if (!value.isBlank() && neededValue.isBlank()) {
            throw new IllegalArgumentException(flag + " requires " + needed);
        }
    }

    private static Optional<TlsFiles> files(
            String prefix, String certificate, String key, String authority, TlsLimits limits) {
        if (certificate.isBlank() != key.isBlank()) {
            throw new IllegalArgumentException(prefix + "cert-file and " + prefix + "key-file must be used together");
        }
        need(prefix + "cert-file", certificate, prefix + "trusted-ca-file", authority);
        return pathOf(certificate).map(file -> new TlsFiles(file, Path.of(key), pathOf(authority), limits));
    }

    private static Optional<Path> pathOf(String text) {
        return text.isBlank() ? Optional.empty() : Optional.of(Path.of(text));
    }

    private TlsLimits limits(String revokedFile, String allowedNames, String allowedHosts) {
        return new TlsLimits(pathOf(revokedFile), listOf(allowedNames), listOf(allowedHosts), versions(), suites());
    }

    private static List<String> listOf(String text) {
        return text.isBlank()
                ? List.of()
                : Stream.of(text.split(",", -1)).map(String::strip).toList();
    }

    private List<String> versions() {
        int min = placeOf("--tls-min-version", minVersion, 0);
        int max = placeOf("--tls-max-version", maxVersion, VERSIONS.size() - 1);
        if (min > max) {
            throw new IllegalArgumentException(
                    "--tls-min-version " + minVersion + " is above --tls-max-version " + maxVersion);
        }
        List<String> allowed = VERSIONS.subList(min, max + 1);
        return allowed.equals(VERSIONS)
                ? List.of()
                : allowed.stream().map(name -> name.replace("TLS", "TLSv")).toList();
    }

    private static int placeOf(String flag, String version, int standard) {
        int place = version.isBlank() ? standard : VERSIONS.indexOf(version.strip());
        if (place < 0) {
            throw new IllegalArgumentException(flag + " " + version + ": must be TLS1.2 or TLS1.3");
        }
        return place;
    }

    /* Go also has shorter names for two suites. */
    private List<String> suites() {
        List<String> suites = listOf(cipherSuites).stream()
                .map(name -> name.endsWith("_POLY1305") ? name + "_SHA256" : name)
                .toList();
        try {
            for (String suite : suites) {
                if (!List.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites())
                        .contains(suite)) {
                    throw new IllegalArgumentException("--cipher-suites: " + suite
                            + " is unknown or not safe; write, for example, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
                }
            }
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalArgumentException("--cipher-suites: this JVM has no TLS", e);
        }
        return suites;
    }
}
