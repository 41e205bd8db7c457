package dev.keelraft.example.net;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolNames;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.util.AdvancedTlsX509KeyManager;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encrypts the connections of one port, with certificates from files. When the files change, new connections use the new content, and open
 * connections go on.
 */
public final class Tls {
    private static final Logger LOG = LoggerFactory.getLogger(Tls.class);

    /** The largest curve whose signatures BoringSSL verifies. */
    private static final int MAX_CURVE_BITS = 384;

    /** A caller that offers both, such as curl or a probe, wants a page. Clients of gRPC offer only the second. */
    private static final ApplicationProtocolConfig PROTOCOLS = new ApplicationProtocolConfig(
            Protocol.ALPN,
            SelectorFailureBehavior.NO_ADVERTISE,
            SelectedListenerFailureBehavior.ACCEPT,
            ApplicationProtocolNames.HTTP_1_1,
            ApplicationProtocolNames.HTTP_2);

    private final TlsFiles files;
    private final boolean isForMembers;
    private final AdvancedTlsX509KeyManager own = new AdvancedTlsX509KeyManager();
    private final CertificateCheck others;
    private final SslContext server;
    private final SslContext caller;
    private List<FileTime> loaded = List.of();

    /**
     * Reads the files of a port for clients, or of a client.
     *
     * @throws IOException if one of them cannot be read or used; the message names it
     */
    public Tls(TlsFiles files) throws IOException {
        this(files, false);
    }

    private Tls(TlsFiles files, boolean isForMembers) throws IOException {
        this.files = files;
        this.isForMembers = isForMembers;
        this.others = new CertificateCheck(files.limits());
        try {
            load();
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
        server = build(GrpcSslContexts.configure(SslContextBuilder.forServer(own))
                .applicationProtocolConfig(PROTOCOLS)
                .clientAuth(files.authority().isPresent() ? ClientAuth.REQUIRE : ClientAuth.NONE));
        caller = build(GrpcSslContexts.forClient().keyManager(own));
    }

    /**
     * Reads the files for connections between members, whose keys other members must be able to verify.
     *
     * @throws IOException if one of them cannot be read or used; the message names it
     */
    public static Tls betweenMembers(TlsFiles files) throws IOException {
        return new Tls(files, true);
    }

    private SslContext build(SslContextBuilder builder) throws SSLException {
        if (!files.limits().versions().isEmpty()) {
            builder.protocols(files.limits().versions());
        }
        if (!files.limits().cipherSuites().isEmpty()) {
            // Netty leaves out TLS 1.3 unless the list has one of its suites.
            List<String> suites = new ArrayList<>(files.limits().cipherSuites());
            suites.addAll(List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"));
            builder.ciphers(suites);
        }
        return builder.trustManager(others).build();
    }

    private void load() throws IOException, GeneralSecurityException {
        List<FileTime> times = times();
        List<X509Certificate> chain = PemFiles.certificates(files.certificate());
        PrivateKey key = PemKey.read(files.key());
        // While a certificate is renewed, one of the files is new before the other.
        if (!PemKey.belongsTo(key, chain.get(0).getPublicKey())) {
            throw new IOException(files.key() + " is not the key of the certificate " + files.certificate());
        }
        if (isForMembers) {
            checkKind(chain.get(0).getPublicKey());
        }
        Optional<Path> list = files.limits().revoked();
        Set<BigInteger> revoked = list.isPresent() ? PemFiles.revoked(list.get()) : Set.of();
        others.update(
                files.authority().isPresent()
                        ? PemFiles.certificates(files.authority().get())
                        : List.of(),
                revoked);
        own.updateIdentityCredentials(chain.toArray(X509Certificate[]::new), key);
        loaded = times;
    }

    private void checkKind(PublicKey key) throws IOException {
        int bits =
                key instanceof ECPublicKey curve ? curve.getParams().getOrder().bitLength() : 0;
        if (!(key instanceof RSAPublicKey) && (bits == 0 || bits > MAX_CURVE_BITS)) {
            throw new IOException(files.key() + " is a key of the kind " + (bits == 0 ? "Ed25519" : "P-" + bits)
                    + ", which other members cannot verify. Use RSA, P-256 or P-384");
        }
    }

    private List<FileTime> times() throws IOException {
        List<Path> all = new ArrayList<>(List.of(files.certificate(), files.key()));
        files.authority().ifPresent(all::add);
        files.limits().revoked().ifPresent(all::add);
        List<FileTime> times = new ArrayList<>();
        for (Path file : all) {
            if (!Files.isReadable(file) || Files.isDirectory(file)) {
                throw new IOException(file + " is missing, is a directory, or may not be read by this user");
            }
            times.add(Files.getLastModifiedTime(file));
        }
        return times;
    }

    /** Reads the files again if they have changed. If that fails, the certificates from before stay, and the next call tries again. */
    public synchronized void refresh() {
        try {
            if (!times().equals(loaded)) {
                load();
                LOG.info("new connections use the new certificate {}", files.certificate());
            }
        } catch (IOException | GeneralSecurityException e) {
            LOG.warn("the changed certificates cannot be used yet: {}", e.getMessage());
        }
    }

    /** Returns the context of a server. With an authority, callers must have a certificate of it. */
    SslContext ofServer() {
        return server;
    }

    /** Returns the credentials of a caller, which checks that the certificate of the server is for the host that it has called. */
    public ChannelCredentials ofCaller() {
        return NettySslContextChannelCredentials.create(caller);
    }

    /** Returns the credentials of a caller with TLS, or without if there is none. */
    public static ChannelCredentials ofCaller(Optional<Tls> tls) {
        return tls.map(Tls::ofCaller).orElseGet(InsecureChannelCredentials::create);
    }
}
