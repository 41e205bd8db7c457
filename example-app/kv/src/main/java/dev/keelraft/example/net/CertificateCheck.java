package dev.keelraft.example.net;

import io.grpc.netty.shaded.io.netty.handler.ssl.ResumableX509ExtendedTrustManager;
import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the other side of a connection has an acceptable certificate. A resumed session is checked like a new one, because the
 * authorities or the revocations may have changed since its first connection.
 */
final class CertificateCheck extends X509ExtendedTrustManager implements ResumableX509ExtendedTrustManager {
    /** The name of the key exchange in TLS 1.3, which does not depend on the certificate. */
    private static final String ANY_EXCHANGE = "UNKNOWN";

    private record Trust(X509TrustManager authorities, Set<BigInteger> revoked) {}

    private final TlsLimits limits;
    private volatile @Nullable Trust trust;

    CertificateCheck(TlsLimits limits) {
        this.limits = limits;
    }

    /**
     * Replaces what is trusted.
     *
     * @param authorities empty for those of the JDK
     * @param revoked serial numbers
     */
    void update(List<X509Certificate> authorities, Set<BigInteger> revoked)
            throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate authority : authorities) {
            store.setCertificateEntry("authority " + store.size(), authority);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authorities.isEmpty() ? null : store);
        trust = new Trust((X509TrustManager) factory.getTrustManagers()[0], Set.copyOf(revoked));
    }

    private Trust trust() {
        return Objects.requireNonNull(trust);
    }

    private void checkLimits(X509Certificate[] chain) throws CertificateException {
        String whose = "the certificate of " + chain[0].getSubjectX500Principal();
        for (X509Certificate certificate : chain) {
            if (trust().revoked.contains(certificate.getSerialNumber())) {
                throw new CertificateException(whose + " is revoked");
            }
        }
        if (!limits.commonNames().isEmpty()
                && Collections.disjoint(limits.commonNames(), CertificateNames.commonNamesOf(chain[0]))) {
            throw new CertificateException(whose + " has none of the allowed common names " + limits.commonNames());
        }
        if (!limits.hosts().isEmpty()
                && limits.hosts().stream().noneMatch(host -> CertificateNames.names(chain[0], host))) {
            throw new CertificateException(whose + " is for none of the allowed hosts " + limits.hosts());
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
            throws CertificateException {
        trust().authorities.checkClientTrusted(chain, exchange);
        checkLimits(chain);
    }

    /* The JDK's own check of the host refuses names with an underscore. gRPC leaves the port in such a name. */
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
            throws CertificateException {
        trust().authorities.checkServerTrusted(chain, exchange);
        checkLimits(chain);
        String host = engine.getPeerHost().replaceFirst("^([^:]*):[0-9]+$", "$1");
        if (!CertificateNames.isFor(chain[0], host)) {
            throw new CertificateException(
                    "the certificate of " + chain[0].getSubjectX500Principal() + " is not for " + host);
        }
    }

    @Override
    public void resumeClientTrusted(X509Certificate[] chain, SSLEngine engine) throws CertificateException {
        checkClientTrusted(chain, ANY_EXCHANGE, engine);
    }

    @Override
    public void resumeServerTrusted(X509Certificate[] chain, SSLEngine engine) throws CertificateException {
        checkServerTrusted(chain, ANY_EXCHANGE, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }

    // Netty calls none of the following.

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String exchange) throws CertificateException {
        throw new CertificateException("needs an engine");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String exchange, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, exchange);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String exchange) throws CertificateException {
        checkClientTrusted(chain, exchange);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String exchange, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, exchange);
    }
}
