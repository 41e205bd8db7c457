package dev.keelraft.example.net;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;

/** The hosts for which a certificate is. */
public final class CertificateNames {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;
    private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|\\[.*]|.*:.*");

    private CertificateNames() {}

    /** Returns whether a certificate is for a host. If it lists no hosts, its common name counts. */
    public static boolean isFor(X509Certificate certificate, String host) {
        return names(certificate, host)
                || (listedBy(certificate).stream().noneMatch(name -> name.get(0).equals(DNS_NAME))
                        && !ADDRESS.matcher(host).matches()
                        && commonNamesOf(certificate).stream().anyMatch(name -> isSameName(host, name)));
    }

    /** Returns the common names in the subject of a certificate. */
    static List<String> commonNamesOf(X509Certificate certificate) {
        try {
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().stream()
                            .filter(part -> part.getType().equalsIgnoreCase("CN"))
                            .map(part -> String.valueOf(part.getValue()))
                            .toList();
        } catch (InvalidNameException e) {
            return List.of();
        }
    }

    private static Collection<List<?>> listedBy(X509Certificate certificate) {
        try {
            return Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of());
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /** Returns whether a host is among those that a certificate lists. */
    static boolean names(X509Certificate certificate, String host) {
        boolean isAddress = ADDRESS.matcher(host).matches();
        return listedBy(certificate).stream()
                .anyMatch(name -> name.get(0).equals(isAddress ? IP_ADDRESS : DNS_NAME)
                        && (isAddress
                                ? isSameAddress(host, String.valueOf(name.get(1)))
                                : isSameName(host, String.valueOf(name.get(1)))));
    }

    /* Neither text is looked up, because both are addresses. */
    private static boolean isSameAddress(String host, String other) {
        try {
            return InetAddress.getByName(host).equals(InetAddress.getByName(other));
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Compares names. The first part of the name in a certificate can be a star. */
    private static boolean isSameName(String host, String pattern) {
        String name = host.toLowerCase(Locale.ROOT);
        String allowed = pattern.toLowerCase(Locale.ROOT);
        return name.equals(allowed)
                || (allowed.startsWith("*.")
                        && name.indexOf('.') > 0
                        && name.substring(name.indexOf('.')).equals(allowed.substring(1)));
    }
}
