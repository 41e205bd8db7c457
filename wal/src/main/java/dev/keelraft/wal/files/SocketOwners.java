package dev.keelraft.wal.files;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds out whether both ends of a TCP connection on the loopback belong to the same user. Keel's hosts ask this for each
 * connection between members that has no TLS. Linux has the owner of each socket in {@code /proc/net/tcp} and {@code tcp6}.
 *
 * <p>A check reads these tables, which takes milliseconds, so do not call it on a thread that serves Raft. Thread-safe.
 */
public final class SocketOwners {
    /** Reads the tables of this process's network. The JVM's sockets are mostly in the first one, also for IPv4. */
    public static final SocketOwners SYSTEM =
            new SocketOwners(List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp")));

    /** A read can miss a row while other sockets come and go. */
    private static final int MAX_READS = 5;

    /* The states of a socket, as in Linux's include/net/tcp_states.h. */
    private static final int ESTABLISHED = 1;
    private static final int SYN_RECEIVED = 3;
    private static final int LISTEN = 10;

    private static final String END = "((?:\\p{XDigit}{8}){1,4}):(\\p{XDigit}{4})";

    /** Has the local end, the remote end, the state, three fields of queues and timers, the user, a count, and the inode. */
    private static final Pattern ROW =
            Pattern.compile(" *\\d+: " + END + " " + END + " (\\p{XDigit}{2})(?: +\\S+){3} +(\\d+) +\\S+ +(\\d+)");

    private static final String REMEDY =
            ". Run all members as one user, without a proxy between them. Or give them TLS,"
                    + " or plaintext() (a server's --plaintext) if you trust each user of this machine";

    /** One end of a connection. The IP address is in hexadecimal digits, and an IPv4 address is never mapped to IPv6. */
    public record End(String ip, int port) {
        /** Returns the end with an IP address of 4 or 16 bytes, in the order of the network. */
        public static End of(byte[] ip, int port) {
            return new End(HexFormat.of().formatHex(ip).replaceFirst("^0{20}ffff", ""), port);
        }

        private boolean isWildcard() {
            return ip.matches("0+");
        }

        private boolean isLoopback() {
            return ip.matches("7f.{6}|0{31}1");
        }
    }

    /** A socket that is closed, or not accepted yet, has no inode. It is then not owned, and its user may be a false 0. */
    private record Row(End local, End remote, int state, String user, boolean isOwned) {
        static final Row NONE = new Row(new End("", 0), new End("", 0), 0, "", false);
    }

    private final List<Path> tables;

    SocketOwners(List<Path> tables) {
        this.tables = tables;
    }

    /**
     * Returns why a connection must be refused, with the remedies. The text is the same for all connections of a user.
     * Returns empty if the other end belongs to this process's user, if the connection is not on the loopback, or if the
     * system does not list its sockets.
     *
     * @param isAccepted whether this process has accepted the connection, and not opened it
     * @throws IOException if the connection has ended, or a table cannot be read now. Close the connection, and accuse no user
     */
    public Optional<String> refusal(End own, End other, boolean isAccepted) throws IOException {
        if (own.isWildcard()) { // A closed java.net.Socket has this address.
            throw new IOException("this process has closed the connection");
        } else if (!own.isLoopback()) {
            return Optional.empty();
        }
        boolean isListed = false;
        for (int read = 1; ; read++) {
            Listing listing = new Listing(own, other, isAccepted);
            for (Path table : tables) {
                listing.read(table);
            }
            isListed |= !listing.isEmpty();
            if (listing.isConclusive() || (isListed && read == MAX_READS)) {
                return listing.refusal();
            } else if (read == MAX_READS) {
                return Optional.empty();
            }
        }
    }

    /** What one read of the tables shows of a connection. */
    private static final class Listing {
        private final End own;
        private final End other;
        private final boolean isAccepted;
        private final End server;
        private final List<Row> listeners = new ArrayList<>();
        private Row near = Row.NONE;
        private Row far = Row.NONE;

        Listing(End own, End other, boolean isAccepted) {
            this.own = own;
            this.other = other;
            this.isAccepted = isAccepted;
            server = isAccepted ? own : other;
        }

        /** Skips a table that the system lacks or hides. Other failures count: a stranger can use up the file descriptors. */
        void read(Path table) throws IOException {
            if (hasBothOwners() || !Files.isReadable(table)) {
                return;
            }
            String port = ":" + HexFormat.of().withUpperCase().toHexDigits((short) server.port) + " ";
            try (BufferedReader lines = Files.newBufferedReader(table, StandardCharsets.ISO_8859_1)) {
                for (String line = lines.readLine(); line != null && !hasBothOwners(); line = lines.readLine()) {
                    if (line.contains(port)) {
                        parse(line).ifPresent(this::add);
                    }
                }
            }
        }

        private void add(Row row) {
            if (row.state == LISTEN) {
                listeners.add(row);
            } else if (!near.isOwned && row.local.equals(own) && row.remote.equals(other)) {
                near = row;
            } else if (!far.isOwned && row.local.equals(other) && row.remote.equals(own)) {
                far = row;
            }
        }

        /** A reset takes both ends from the table, but the bytes before it can still be read. So the listener counts too. */
        boolean isEmpty() {
            return near.equals(Row.NONE) && far.equals(Row.NONE) && listener().equals(Row.NONE);
        }

        /** Returns whether a missed row cannot change the result. It can hide the true listener behind another user's. */
        boolean isConclusive() {
            return hasBothOwners()
                    || (near.isOwned && !far.equals(Row.NONE) && owner().user.equals(near.user));
        }

        private boolean hasBothOwners() {
            return near.isOwned && far.isOwned;
        }

        Optional<String> refusal() throws IOException {
            Row owner = owner();
            if (near.isOwned && owner.isOwned) {
                return owner.user.equals(near.user)
                        ? Optional.empty()
                        : Optional.of("the ends of the connection belong to different users: uid " + near.user
                                + " does not trust uid " + owner.user + REMEDY);
            } else if (near.state == ESTABLISHED && far.equals(Row.NONE)) {
                return Optional.of("the system names no user for the other end of the connection, as after a"
                        + " translation of addresses" + REMEDY);
            }
            throw new IOException("the other process has closed the connection");
        }

        /** Until a server has accepted a connection, its end belongs to the listener. */
        private Row owner() {
            boolean awaitsAccept = !isAccepted
                    && !far.isOwned
                    && near.state == ESTABLISHED
                    && (far.equals(Row.NONE) || far.state == SYN_RECEIVED || far.state == ESTABLISHED);
            return awaitsAccept ? listener() : far;
        }

        /** Linux prefers the listener with the exact address, then the wildcard of its family, then that of IPv6. */
        private Row listener() {
            return Stream.of(server.ip, "0".repeat(server.ip.length()), "0".repeat(32))
                    .map(ip -> new End(ip, server.port))
                    .flatMap(end -> listeners.stream().filter(row -> row.isOwned && row.local.equals(end)))
                    .findFirst()
                    .orElse(Row.NONE);
        }
    }

    private static Optional<Row> parse(String line) {
        Matcher row = ROW.matcher(line);
        return row.lookingAt()
                ? Optional.of(new Row(
                        parseEnd(row.group(1), row.group(2)),
                        parseEnd(row.group(3), row.group(4)),
                        HexFormat.fromHexDigits(row.group(5)),
                        row.group(6),
                        !row.group(7).equals("0")))
                : Optional.empty();
    }

    /** Linux prints each four bytes of an address as a number in the byte order of the machine. */
    private static End parseEnd(String ip, String port) {
        ByteBuffer bytes = ByteBuffer.allocate(ip.length() / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < ip.length(); at += 8) {
            bytes.putInt(HexFormat.fromHexDigits(ip, at, at + 8));
        }
        return End.of(bytes.array(), HexFormat.fromHexDigits(port));
    }
}
