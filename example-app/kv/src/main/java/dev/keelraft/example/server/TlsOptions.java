package dev.keelraft.example.server;

import dev.keelraft.example.net.TlsFiles;
import java.util.Optional;

/**
 * The certificates of a member, for URLs that begin with {@code https}.
 *
 * @param clients for connections of clients
 * @param peers for connections between members
 */
public record TlsOptions(Optional<TlsFiles> clients, Optional<TlsFiles> peers) {
    /** No certificates. */
    public static final TlsOptions NONE = new TlsOptions(Optional.empty(), Optional.empty());
}
