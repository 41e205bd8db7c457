package dev.keelraft.host.internal.net;

import java.net.IDN;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares the names in a certificate with an address, as RFC 6125 describes it. The JDK does this only for the
 * certificate of a server, and refuses names with an underscore, which Docker Compose makes.
 */
public final class CertificateNames {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private static final Pattern COMMON_NAME = Pattern.compile("(?:^|[,+])CN=([^,+]+)");

    private CertificateNames() {}

    /** Returns whether a certificate is for the host of an address. No name is looked up. */
    public static boolean isFor(X509Certificate certificate, Address address) {
        return address.hasName()
                ? hostNames(certificate).stream().anyMatch(name -> isSameName(address.host(), name))
                : alternativeNames(certificate, IP_ADDRESS).stream().anyMatch(ip -> isSameAddress(address.host(), ip));
    }

    /** Returns all hosts that a certificate is for. */
    static List<String> hosts(X509Certificate certificate) {
        List<String> hosts = new ArrayList<>(hostNames(certificate));
        hosts.addAll(alternativeNames(certificate, IP_ADDRESS));
        return hosts;
    }

    /* As in the JDK, the common name counts only if there is no other name. */
    private static List<String> hostNames(X509Certificate certificate) {
        List<String> names = alternativeNames(certificate, DNS_NAME);
        if (!names.isEmpty()) {
            return names;
        }
        Matcher common = COMMON_NAME.matcher(
                certificate.getSubjectX500Principal().getName().replaceAll("\\\\.", "?"));
        return common.find() ? List.of(common.group(1)) : List.of();
    }

    private static List<String> alternativeNames(X509Certificate certificate, int kind) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream()
                            .filter(name -> name.get(0).equals(kind))
                            .map(name -> String.valueOf(name.get(1)))
                            .toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /** Compares names. A star in the first part of the certificate's name stands for any characters of that part. */
    private static boolean isSameName(String host, String pattern) {
        String name = inAscii(host).toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        String allowed = pattern.toLowerCase(Locale.ROOT);
        int star = allowed.indexOf('*');
        if (star < 0 || star > allowed.indexOf('.')) {
            return name.equals(allowed);
        }
        return name.matches("(?!\\.)" + Pattern.quote(allowed.substring(0, star)) + "[^.]*"
                + Pattern.quote(allowed.substring(star + 1)));
    }

    private static String inAscii(String host) {
        try {
            return IDN.toASCII(host);
        } catch (IllegalArgumentException e) {
            return host;
        }
    }

    private static boolean isSameAddress(String host, String other) {
        try {
            return InetAddress.getByName(host).equals(InetAddress.getByName(other));
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
