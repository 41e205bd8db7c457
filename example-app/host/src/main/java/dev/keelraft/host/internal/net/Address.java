package dev.keelraft.host.internal.net;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * An address of a process.
 *
 * @param host a host name, or an IP address without brackets
 * @param port the port
 */
public record Address(String host, int port) {
    private static final String EXPECTED = "expected host:port or [IPv6 address]:port, such as 10.0.0.4:7000";
    private static final int PORT_MAX = 65535;
    private static final Pattern SEPARATORS = Pattern.compile("[,\\s]+", Pattern.UNICODE_CHARACTER_CLASS);
    private static final Pattern IPV4 = Pattern.compile("[0-9.]+");

    /** What is left of a placeholder or an empty variable, and invisible characters. */
    private static final Pattern NEVER_A_HOST = Pattern.compile("[$(){}<>*\\[\\]\\p{Cf}]|^\\.|\\.\\.");

    /**
     * Returns the address at which this process listens.
     *
     * @param text {@code host:port} or {@code [v6]:port}; port 0 lets the system choose a free port
     * @throws IllegalArgumentException if the text has another form
     */
    public static Address toListenAt(String text) {
        Address address = parse(text.strip(), text, 0);
        // A node would wait for such a name forever. The addresses of others may be stored, and must stay readable.
        if (NEVER_A_HOST.matcher(address.host).find()) {
            throw invalid(text, "no host has such a name; look for an unset variable or an invisible character");
        }
        return address;
    }

    /**
     * Returns the addresses of another member.
     *
     * @param text one or more of {@code host:port} and {@code [v6]:port}, with commas or white space between them
     * @throws IllegalArgumentException if the text has another form
     */
    public static List<Address> ofMember(String text) {
        List<String> parts = split(List.of(text));
        if (parts.isEmpty()) {
            throw invalid(text, EXPECTED);
        }
        return parts.stream().map(one -> parse(one, text, 1)).toList();
    }

    /**
     * Returns the different addresses of a list, in their order. An element may have any number of addresses.
     *
     * @throws IllegalArgumentException if an address is malformed
     */
    public static List<Address> ofList(List<String> list) {
        return split(list).stream()
                .map(one -> parse(one.toLowerCase(Locale.ROOT), one, 1))
                .distinct()
                .toList();
    }

    /** Splits each element at commas and white space, and leaves out empty parts. */
    public static List<String> split(List<String> list) {
        return list.stream()
                .flatMap(text -> SEPARATORS.splitAsStream(Objects.requireNonNull(text, "an address")))
                .filter(part -> !part.isEmpty())
                .toList();
    }

    private static Address parse(String one, String whole, int portMin) {
        int colon = one.lastIndexOf(':');
        if (colon < 1) {
            throw invalid(whole, EXPECTED);
        }
        String host = one.substring(0, colon);
        if (host.chars().anyMatch(c -> c <= ' ' || "/,;=@\"'".indexOf(c) >= 0)) {
            throw invalid(whole, EXPECTED);
        }
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
            if (host.indexOf(':') < 0) {
                throw invalid(whole, "the brackets must contain an IPv6 address");
            }
        } else if (host.indexOf(':') >= 0) {
            throw invalid(whole, "an IPv6 address needs brackets: [" + host + "]:" + one.substring(colon + 1));
        }
        return new Address(host, port(one.substring(colon + 1), whole, portMin));
    }

    private static int port(String digits, String whole, int min) {
        int port = -1;
        if (!digits.isEmpty() && digits.length() <= 5 && digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
            port = Integer.parseInt(digits);
        }
        if (port < min || port > PORT_MAX) {
            throw invalid(whole, "the port must be a number from " + min + " to " + PORT_MAX);
        }
        return port;
    }

    private static IllegalArgumentException invalid(String text, String expected) {
        return new IllegalArgumentException("invalid address \"" + text + "\": " + expected);
    }

    /** Returns whether the host is a name, and not an IP address. */
    public boolean hasName() {
        return host.indexOf(':') < 0 && !IPV4.matcher(host).matches();
    }

    /** Returns the address in the form that {@link #ofMember} reads. */
    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
