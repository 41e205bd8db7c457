package dev.keelraft.multiraft.internal.tcp;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The hosts for which a certificate is valid, as in RFC 2818, 3.1. The JDK applies these rules only to the server of a
 * connection, and has no call for them.
 */
record CertificateHosts(List<String> names, List<String> ips) {
    /* The types of a subject's alternative names (RFC 5280, 4.2.1.6). */
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private static final Pattern COMMON_NAME = Pattern.compile("(?:^|(?<!\\\\)[,+])CN=([^,+]+)");
    private static final Pattern IP = Pattern.compile("\\[.*]|\\d{1,3}(\\.\\d{1,3}){3}");

    static CertificateHosts of(X509Certificate certificate) throws CertificateParsingException {
        Collection<List<?>> all = Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of());
        List<String> names = ofType(all, DNS_NAME);
        List<String> common = COMMON_NAME
                .matcher(certificate.getSubjectX500Principal().getName())
                .results()
                .map(match -> match.group(1))
                .limit(1)
                .toList();
        return new CertificateHosts(names.isEmpty() ? common : names, ofType(all, IP_ADDRESS));
    }

    private static List<String> ofType(Collection<List<?>> all, int type) {
        return all.stream()
                .filter(name -> name.get(0).equals(type))
                .map(name -> name.get(1).toString())
                .toList();
    }

    boolean contains(String host) {
        return IP.matcher(host).matches()
                ? ips.stream().anyMatch(ip -> isSameIp(ip, host))
                : names.stream().anyMatch(name -> matches(name, host.replaceFirst("\\.$", "")));
    }

    private static boolean isSameIp(String one, String other) {
        try {
            return InetAddress.getByName(one).equals(InetAddress.getByName(other));
        } catch (UnknownHostException invalid) {
            return false;
        }
    }

    /** A wildcard stands for a part of one label, and needs a domain after it. */
    private static boolean matches(String name, String host) {
        return name.lastIndexOf('*') <= name.lastIndexOf('.')
                && Pattern.compile(Pattern.quote(name).replace("*", "\\E[^.]*\\Q"), Pattern.CASE_INSENSITIVE)
                        .matcher(host)
                        .matches();
    }

    @Override
    public String toString() {
        return "the names " + names + " and the addresses " + ips;
    }
}
