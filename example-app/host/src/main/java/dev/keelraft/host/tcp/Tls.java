package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;

/** Adds TLS to connected sockets. The {@link SSLContext} is asked for each time, so that certificates can change. */
final class Tls {
    /** The first byte of a TLS handshake. */
    static final int HANDSHAKE = 0x16;
    /** The first byte of a TLS alert. */
    static final int ALERT = 0x15;

    private final Supplier<SSLContext> context;
    private final TcpOptions options;

    Tls(Supplier<SSLContext> context, TcpOptions options) {
        this.context = context;
        this.options = options;
    }

    /** Secures a connection that this process has opened, and checks that the certificate is for the address. */
    Socket client(Socket raw, Address address) throws IOException {
        SSLSocket socket =
                (SSLSocket) context().getSocketFactory().createSocket(raw, address.host(), address.port(), true);
        shakeHands(socket);
        checkHost(socket, List.of(address));
        return socket;
    }

    /**
     * Secures a connection that another process has opened.
     *
     * @param firstByte the first byte of the connection, which has been read already
     */
    Socket server(Socket raw, int firstByte) throws IOException {
        ByteArrayInputStream consumed = new ByteArrayInputStream(new byte[] {(byte) firstByte});
        SSLSocket socket = (SSLSocket) context().getSocketFactory().createSocket(raw, consumed, true);
        socket.setNeedClientAuth(options.clientCertificates);
        return shakeHands(socket);
    }

    private SSLContext context() throws IOException {
        try {
            return requireNonNull(context.get(), "it has returned null");
        } catch (Throwable thrown) {
            throw new RefusedException("the supplier of the SSLContext has failed: " + thrown);
        }
    }

    private static Socket shakeHands(SSLSocket socket) throws IOException {
        try {
            socket.startHandshake();
        } catch (SSLException e) {
            throw new RefusedException("the TLS handshake has failed: " + e.getMessage()
                    + "; both processes must use TLS, and trust each other's certificates");
        }
        return socket;
    }

    /** Checks that the certificate of the other process is for one of the addresses of its member. */
    void checkHost(Socket socket, List<Address> addresses) throws RefusedException {
        boolean hasCertificate = options.clientCertificates || ((SSLSocket) socket).getUseClientMode();
        if (!options.hostNameCheck || !hasCertificate || addresses.isEmpty()) {
            return;
        }
        X509Certificate certificate = certificateOf(socket);
        if (addresses.stream().noneMatch(address -> CertificateNames.isFor(certificate, address))) {
            throw new RefusedException("the certificate is for " + CertificateNames.hosts(certificate)
                    + ", and the member has the addresses " + addresses
                    + "; add the host to the certificate, or use certificateCheck and turn hostNameCheck off");
        }
    }

    private static X509Certificate certificateOf(Socket socket) throws RefusedException {
        try {
            return (X509Certificate) ((SSLSocket) socket).getSession().getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            throw new RefusedException("the other process has presented no certificate");
        }
    }

    /** Checks that the certificate of the other process belongs to the member that it pretends to be. */
    void checkMember(Socket socket, long member) throws RefusedException {
        if (options.certificateCheck == null) {
            return;
        }
        X509Certificate certificate = certificateOf(socket);
        boolean belongs;
        try {
            belongs = options.certificateCheck.test(member, certificate);
        } catch (Throwable thrown) {
            throw new RefusedException("certificateCheck has failed for member " + Hello.name(member) + ": " + thrown);
        }
        if (!belongs) {
            throw new RefusedException("the certificate of \""
                    + certificate.getSubjectX500Principal().getName() + "\" does not belong to member "
                    + Hello.name(member));
        }
    }
}
