package dev.keelraft.multiraft.internal.runtime;

import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Proof;
import java.io.IOException;
import java.io.InputStream;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/** The way to the other processes. */
sealed interface PeerNetwork permits TcpNetwork, UserNetwork {
    void start();

    /** Returns the other processes that are known without a packet. */
    List<Long> peers();

    void meet(long process, String address);

    /** Queues a packet of about so many bytes, on the loop. */
    void send(Packet packet, long bytes);

    /** Replaces the connection to a process, on the loop. The user's network has its own rules for that. */
    default void reconnect(long process) {}

    Offer.Result stream(Offer offer, InputStream file) throws IOException;

    Proof exchangeTokens(long founder, Proof own) throws IOException;

    /** Returns the certificate that a new connection would get. This may block. */
    default Optional<X509Certificate> certificate() {
        return Optional.empty();
    }

    void close();
}
