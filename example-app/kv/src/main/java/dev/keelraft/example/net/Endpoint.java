package dev.keelraft.example.net;

import java.net.IDN;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The address of a server, taken from a URL {@code http://HOST:PORT} or {@code https://HOST:PORT}.
 *
 * <p>{@link URI} alone is not enough: it finds no host if the name has an underscore, which is common in names of
 * containers.
 *
 * @param host a name in ASCII, an IPv4 address, or an IPv6 address in brackets; upper and lower case are kept
 * @param port 0 to 65535
 * @param isSecure whether the URL begins with {@code https}
 */
public record Endpoint(String host, int port, boolean isSecure) {
    private static final int MAX_PORT = 65_535;
    private static final int MAX_HOST_CHARACTERS = 253;
    private static final String EXAMPLE = "; write, for example, http://127.0.0.1:2379";

    private static final Pattern LABELS = Pattern.compile(
            "[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*\\.?");

    /** A host that ends with a number is an address, not a name. */
    private static final Pattern ENDS_WITH_NUMBER = Pattern.compile("(.*\\.)?[0-9]+\\.?");

    private static final String BYTE = "0*(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(BYTE + "(\\." + BYTE + "){3}");
    private static final Pattern ZONE = Pattern.compile("%[A-Za-z0-9_]+");

    /** Creates the endpoint of a URL that begins with {@code http}. */
    public Endpoint(String host, int port) {
        this(host, port, false);
    }

    /**
     * Parses a URL as people write it: ignores spaces around it, upper case in {@code http}, and a slash at the end.
     * Converts a host name with characters outside ASCII to the form that name servers use.
     *
     * @throws IllegalArgumentException if the text is neither {@code http://HOST:PORT} nor {@code https://HOST:PORT}. The message says what is wrong and
     *     gives a correct example; it does not repeat the text
     */
    public static Endpoint parse(String text) {
        String url = text.strip();
        if (url.isEmpty()) {
            throw wrong("the address is empty");
        }
        if (url.chars().anyMatch(Character::isWhitespace)) {
            throw wrong("not a URL, because it contains a space; separate several URLs with commas");
        }
        int colon = url.indexOf("://");
        if (colon < 0) {
            throw wrong("must begin with http://");
        }
        String scheme = url.substring(0, colon).toLowerCase(Locale.ROOT);
        if (!scheme.equals("http") && !scheme.equals("https")) {
            throw wrong("must be http://HOST:PORT");
        }
        String rest = url.substring(colon + "://".length());
        String authority = rest.endsWith("/") ? rest.substring(0, rest.length() - 1) : rest;
        if (authority.matches(".*[/?#@].*")) {
            throw wrong("only scheme, host and port are allowed");
        }
        int portColon = authority.lastIndexOf(':');
        if (portColon <= authority.lastIndexOf(']')) {
            throw wrong("the port is missing");
        }
        return new Endpoint(
                host(authority.substring(0, portColon)),
                port(authority.substring(portColon + 1)),
                scheme.equals("https"));
    }

    /** Returns the endpoint of a URL that {@link #parse} has accepted before. */
    public static Endpoint of(URI url) {
        return parse(url.toString());
    }

    private static String host(String text) {
        if (text.isEmpty()) {
            throw wrong("the host is missing; 0.0.0.0 means all addresses of this machine");
        }
        if (text.startsWith("[")) {
            return ipv6(text);
        }
        if (text.indexOf(':') >= 0) {
            throw new IllegalArgumentException(
                    "an IPv6 address must be in brackets; write, for example, http://[::1]:2379");
        }
        String host = ascii(text);
        boolean valid = ENDS_WITH_NUMBER.matcher(host).matches()
                ? IPV4.matcher(host).matches()
                : host.length() <= MAX_HOST_CHARACTERS && LABELS.matcher(host).matches();
        if (!valid) {
            throw wrong("not a URL, because \"" + text + "\" is neither a host name nor an address");
        }
        return host;
    }

    /* Does not check the zone: it names a network interface of this machine, which can be missing at a later start. */
    private static String ipv6(String text) {
        try {
            // Because of the brackets, getByName never looks up a name.
            if (text.endsWith("]")
                    && !InetAddress.getByName(ZONE.matcher(text).replaceFirst(""))
                            .getHostAddress()
                            .isEmpty()) {
                return text;
            }
        } catch (UnknownHostException e) {
            // Reported below.
        }
        throw new IllegalArgumentException(
                "not a URL, because " + text + " is not an IPv6 address; write, for example, http://[::1]:2379");
    }

    private static String ascii(String text) {
        try {
            return IDN.toASCII(text);
        } catch (IllegalArgumentException e) {
            return text;
        }
    }

    private static int port(String text) {
        int port = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : MAX_PORT + 1;
        if (port > MAX_PORT) {
            throw wrong(text.isEmpty() ? "the port is missing" : "\"" + text + "\" is not a port from 0 to 65535");
        }
        return port;
    }

    private static IllegalArgumentException wrong(String what) {
        return new IllegalArgumentException(what + EXAMPLE);
    }

    /** Returns the URL, always in the same form. */
    public URI url() {
        return URI.create((isSecure ? "https://" : "http://") + this);
    }

    /** Returns {@code HOST:PORT}. */
    @Override
    public String toString() {
        return host + ":" + port;
    }
}
