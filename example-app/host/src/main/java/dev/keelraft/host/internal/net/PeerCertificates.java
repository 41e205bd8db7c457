package dev.keelraft.host.internal.net;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** Checks what a TLS handshake leaves open about the certificate of the other process, and explains failures. */
public final class PeerCertificates {
    /** The JDK names an alert only in the message of its exception. */
    private static final Pattern ABOUT_CERTIFICATES =
            Pattern.compile("(?i)certificate|unknown_ca|cert chain|authentication scheme|trustAnchors");

    private PeerCertificates() {}

    /**
     * Checks that no certificate of the other process has expired since the trust manager accepted it. The JDK does
     * not ask the trust manager when it resumes a session, so call this after each handshake.
     */
    public static void checkDates(SSLSession session, Instant now) throws SSLPeerUnverifiedException {
        Certificate[] chain;
        try {
            chain = session.getPeerCertificates();
        } catch (SSLPeerUnverifiedException e) {
            return; // the port asks for no certificate
        }
        Instant accepted = Instant.ofEpochMilli(session.getCreationTime());
        for (Certificate link : chain) {
            X509Certificate certificate = (X509Certificate) link;
            Instant end = certificate.getNotAfter().toInstant();
            // A trust manager may accept an expired certificate, as the JDK's does with one in its trust store.
            if (end.isBefore(now) && !end.isBefore(accepted)) {
                session.invalidate();
                throw new SSLPeerUnverifiedException("the certificate of \""
                        + certificate.getSubjectX500Principal().getName() + "\" has expired at " + end);
            }
        }
    }

    /** Checks that the certificate of the other process is for the host of one of its addresses. */
    public static void checkHost(SSLSession session, List<Address> addresses) throws SSLPeerUnverifiedException {
        X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
        if (addresses.stream().noneMatch(address -> CertificateNames.isFor(certificate, address))) {
            throw new SSLPeerUnverifiedException("the certificate is for " + CertificateNames.hosts(certificate)
                    + ", and the member has the addresses " + addresses + "; add the host to the certificate");
        }
    }

    /** Returns whether TLS has failed only because the connection was closed or too slow, as behind a proxy. */
    public static boolean isBrokenConnection(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof SSLException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause instanceof EOFException
                || cause instanceof SocketException
                || cause instanceof InterruptedIOException
                || cause instanceof ClosedChannelException
                || cause.getClass() == IOException.class // a broken pipe
                || String.valueOf(cause.getMessage()).contains("close_notify");
    }

    /** Returns whether TLS has failed because one of the processes has refused a certificate, or lacks one. */
    public static boolean isRefusal(Throwable failure) {
        return failure instanceof SSLException
                && (failure.getCause() instanceof CertificateException
                        || ABOUT_CERTIFICATES
                                .matcher(String.valueOf(failure.getMessage()))
                                .find());
    }
}
