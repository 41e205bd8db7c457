package dev.keelraft.example.server;

import dev.keelraft.example.net.Endpoint;
import dev.keelraft.example.net.Tls;
import dev.keelraft.example.net.TlsFiles;
import dev.keelraft.example.server.ServerFailure.Kind;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificates that a member uses.
 *
 * @param clients for connections of clients and monitors, if their URLs begin with {@code https}
 * @param peers for connections between members, if their URLs begin with {@code https}
 */
record Certificates(Optional<Tls> clients, Optional<Tls> peers) {
    private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);

    /** The time between two calls of {@link #refresh}. */
    static final Duration PAUSE = Duration.ofSeconds(5);

    /**
     * Reads the files that the URLs need.
     *
     * @throws ServerFailure if a file is missing or cannot be used, or does not fit the URLs
     */
    static Certificates of(ServerOptions options) throws ServerFailure {
        boolean hasPlainPeer = options.listenPeerUrls().stream().anyMatch(url -> !isSecure(url));
        if (hasPlainPeer && options.listenPeerUrls().stream().anyMatch(Certificates::isSecure)) {
            throw new ServerFailure(
                    Kind.USAGE, "--listen-peer-urls: all URLs must begin with https, or all with http", null);
        }
        TlsOptions files = options.security();
        checkPlain("--listen-client-urls", options.listenClientUrls(), files.clients(), "--");
        checkPlain("--listen-peer-urls", options.listenPeerUrls(), files.peers(), "--peer-");
        List<URI> ofClients = Stream.concat(options.listenClientUrls().stream(), options.listenMetricsUrls().stream())
                .toList();
        return new Certificates(
                read(ofClients, files.clients(), "--", Tls::new),
                read(options.listenPeerUrls(), files.peers(), "--peer-", Tls::betweenMembers));
    }

    private static boolean isSecure(URI url) {
        return Endpoint.of(url).isSecure();
    }

    /* A URL for the local machine beside one with TLS is common, and may be meant. */
    private static void checkPlain(String flag, List<URI> urls, Optional<TlsFiles> files, String prefix)
            throws ServerFailure {
        List<URI> plain = urls.stream().filter(url -> !isSecure(url)).toList();
        if (files.isEmpty() || plain.isEmpty()) {
            return;
        }
        if (plain.size() == urls.size() && files.get().authority().isPresent()) {
            throw new ServerFailure(
                    Kind.USAGE,
                    prefix + "trusted-ca-file and " + prefix + "client-cert-auth would not restrict access, because "
                            + flag + " " + urls + " begins with http. Write https",
                    null);
        }
        LOG.warn(
                "{} {} is open to all, and not encrypted: {}cert-file is only for URLs that begin with https",
                flag,
                plain,
                prefix);
    }

    private interface Reader {
        Tls read(TlsFiles files) throws IOException;
    }

    private static Optional<Tls> read(List<URI> urls, Optional<TlsFiles> files, String prefix, Reader reader)
            throws ServerFailure {
        Optional<URI> secure = urls.stream().filter(Certificates::isSecure).findFirst();
        if (secure.isEmpty()) {
            return Optional.empty();
        }
        if (files.isEmpty()) {
            throw new ServerFailure(
                    Kind.USAGE,
                    secure.get() + ": https needs " + prefix + "cert-file and " + prefix + "key-file",
                    null);
        }
        try {
            return Optional.of(reader.read(files.get()));
        } catch (IOException e) {
            throw new ServerFailure(Kind.USAGE, prefix + "cert-file and the files with it: " + e.getMessage(), e);
        }
    }

    /** Reads the files again that have changed. */
    void refresh() {
        clients.ifPresent(Tls::refresh);
        peers.ifPresent(Tls::refresh);
    }
}
