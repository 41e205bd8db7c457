package dev.keelraft.example.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.keelraft.example.peer.wire.Hello;
import dev.keelraft.host.TransportHandler;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.net.URI;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Creates the hello of this member, and checks the hellos of its peers. Each side of a call sends a hello and checks the hello
 * of the other side, so that a member with the configuration or the data of another cluster is refused before it can vote.
 */
final class Handshake {
    static final Metadata.Key<byte[]> HELLO = Metadata.Key.of("keel-hello-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private static final Metadata.Key<byte[]> GREETING =
            Metadata.Key.of("keel-greeting-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** The versions of the protocol that this code speaks. */
    static final int MIN_VERSION = 1;

    static final int VERSION = 1;

    private final long clusterId;
    private final Peer self;
    private final TransportHandler host;
    private volatile Map<Long, Peer> others = Map.of();
    private volatile Set<Long> removed = Set.of();

    Handshake(long clusterId, Peer self, Collection<Peer> others, TransportHandler host) {
        this.host = host;
        this.clusterId = clusterId;
        this.self = self;
        others(others, Set.of());
    }

    /** Replaces the other members, and the removed members, which are refused. */
    final void others(Collection<Peer> peers, Set<Long> removedMembers) {
        Map<Long, Peer> byId = new TreeMap<>();
        peers.forEach(peer -> byId.put(peer.id(), peer));
        others = byId;
        removed = Set.copyOf(removedMembers);
    }

    /** Returns whether a member was removed, so that its calls are refused. */
    boolean hasRemoved(long member) {
        return removed.contains(member);
    }

    /** Returns whether an id is that of another member, as far as this member knows. */
    boolean isMember(long id) {
        return others.containsKey(id);
    }

    /** Returns this member. */
    Peer self() {
        return self;
    }

    /** Adds this member's hello, and the greeting of its host, to the headers for another member. */
    void greet(long to, Metadata headers) {
        headers.put(HELLO, hello(to));
        headers.put(GREETING, host.greeting());
    }

    /** Returns the greeting of the peer's host; empty if the headers have none. */
    static byte[] greetingIn(Metadata headers) {
        return Objects.requireNonNullElse(headers.get(GREETING), PeerMethods.NOTHING);
    }

    /** Lets the host refuse a peer whose ids fit: two deployments with the same flags have the same ids. */
    static void checkGreeting(TransportHandler host, long peer, byte[] greeting, boolean isIncoming)
            throws StatusException {
        try {
            host.checkGreeting(peer, greeting, isIncoming);
        } catch (IOException e) {
            throw mismatch(String.valueOf(e.getMessage()));
        }
    }

    private byte[] hello(long to) {
        return Hello.newBuilder()
                .setClusterId(clusterId)
                .setFrom(self.id())
                .setTo(to)
                .setMinVersion(MIN_VERSION)
                .setVersion(VERSION)
                .setName(self.name())
                .addAllPeerUrls(self.urls().stream().map(URI::toString).toList())
                .build()
                .toByteArray();
    }

    /**
     * Checks the hello of a caller.
     *
     * @return the caller
     * @throws StatusException if the hello is absent (UNAUTHENTICATED) or wrong (FAILED_PRECONDITION); the description says
     *     what is wrong
     */
    Peer checkCaller(Metadata headers) throws StatusException {
        return check(headers);
    }

    /**
     * Checks the hello in the answer to a call of this member.
     *
     * @throws StatusException if the hello is absent or wrong, as for {@link #checkCaller}
     */
    void checkAnswer(Metadata headers, Peer called) throws StatusException {
        Peer sender = check(headers);
        if (sender.id() != called.id()) {
            throw mismatch("member id differs: the call was to " + called.described() + " at " + called.urlsText()
                    + ", but " + sender.described() + " answered; compare the peer URLs in the configuration of "
                    + self.described() + " with the addresses where the members listen");
        }
        checkGreeting(host, called.id(), greetingIn(headers), false);
    }

    private Peer check(Metadata headers) throws StatusException {
        byte[] bytes = headers.get(HELLO);
        if (bytes == null) {
            throw Status.UNAUTHENTICATED
                    .withDescription("keel: no hello: calls must carry the metadata "
                            + HELLO.originalName()
                            + "; this is the port for members of the cluster, not for clients")
                    .asException();
        }
        Hello hello;
        try {
            hello = Hello.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw mismatch("malformed hello: " + bytes.length + " bytes in " + HELLO.originalName()
                    + " are not a Hello; check that the caller is a member with the same version");
        }
        return check(hello);
    }

    private Peer check(Hello hello) throws StatusException {
        // The versions are checked first, because the meaning of the other fields depends on the version.
        if (hello.getMinVersion() < 1
                || hello.getMinVersion() > hello.getVersion()
                || hello.getMinVersion() > VERSION
                || hello.getVersion() < MIN_VERSION) {
            throw mismatch("protocol versions do not overlap: " + described(hello) + " speaks "
                    + Integer.toUnsignedString(hello.getMinVersion()) + " to "
                    + Integer.toUnsignedString(hello.getVersion()) + ", " + self.described() + " speaks "
                    + MIN_VERSION + " to " + VERSION + "; upgrade the older of the two");
        }
        if (hello.getClusterId() != clusterId) {
            throw mismatch(
                    "cluster id differs: " + described(hello) + " belongs to " + Peer.hex(hello.getClusterId())
                            + ", " + self.described() + " to " + Peer.hex(clusterId)
                            + "; compare the initial clusters of both, and check whether one has the data of another cluster, or was restored with another file or --bump-revision");
        }
        Peer sender = others.get(hello.getFrom());
        if (removed.contains(hello.getFrom())) {
            throw mismatch("member " + described(hello) + " was removed from the cluster");
        }
        if (sender == null && hello.getPeerUrlsCount() > 0 && hello.getTo() == self.id()) {
            // The caller may have been added while this member was away: see Strangers.
            return stranger(hello);
        }
        if (sender == null) {
            throw mismatch("unknown member: " + described(hello) + " is neither " + self.described()
                    + " nor one of its peers, " + othersDescribed()
                    + "; compare the initial clusters of both");
        }
        if (hello.getTo() != self.id()) {
            throw mismatch("member id differs: " + described(hello) + " called member " + Peer.hex(hello.getTo())
                    + ", but this is " + self.described() + "; compare the peer URLs in the caller's configuration with"
                    + " the addresses where the members listen");
        }
        return sender;
    }

    private static Peer stranger(Hello hello) throws StatusException {
        try {
            return new Peer(
                    hello.getFrom(),
                    hello.getName(),
                    hello.getPeerUrlsList().stream().map(URI::create).toList());
        } catch (IllegalArgumentException e) {
            throw mismatch("malformed hello: " + e.getMessage());
        }
    }

    static StatusException mismatch(String text) {
        return Status.FAILED_PRECONDITION.withDescription("keel: " + text).asException();
    }

    /**
     * Returns the sender with its known name, or else with the name in its hello, without characters that could forge log
     * lines.
     */
    private String described(Hello hello) {
        Peer known = others.get(hello.getFrom());
        if (known != null) {
            return known.described();
        }
        String name = hello.getName();
        String shown =
                name.substring(0, Math.min(name.length(), Peer.MAX_NAME_LENGTH)).replaceAll("[^\\x20-\\x7e]", "?");
        return "\"" + shown + "\" (" + Peer.hex(hello.getFrom()) + ")";
    }

    private String othersDescribed() {
        return String.join(", ", others.values().stream().map(Peer::described).toList());
    }
}
