package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.PeerCertificates;
import dev.keelraft.host.internal.net.Resumption;
import dev.keelraft.host.tcp.RefusedException.Kind;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Adds TLS to connected sockets. The {@link SSLContext} is asked for each time, so that certificates can change. */
final class Tls {
    /** The first byte of a TLS handshake. */
    static final int HANDSHAKE = 0x16;
    /** The first byte of a TLS alert. */
    static final int ALERT = 0x15;

    private final Supplier<SSLContext> context;
    private final TcpOptions options;
    private final Buffers buffers;

    Tls(Supplier<SSLContext> context, TcpOptions options, Buffers buffers) {
        this.context = context;
        this.options = options;
        this.buffers = buffers;
    }

    /** Secures a connection that this process has opened, and checks that the certificate is for the address. */
    TlsChannel client(Wire wire, Address address) throws IOException {
        TlsRecords records = new TlsRecords(wire, wire.channel.socket(), buffers);
        SSLSocket socket = (SSLSocket) factory().createSocket(records, address.host(), address.port(), false);
        TlsChannel channel = shakeHands(socket, records, wire);
        checkHost(channel, List.of(address));
        return channel;
    }

    /** Secures a connection that another process has opened. */
    TlsChannel server(Wire wire) throws IOException {
        TlsRecords records = new TlsRecords(wire, wire.channel.socket(), buffers);
        SSLSocket socket = (SSLSocket) factory().createSocket(records, null, false);
        socket.setNeedClientAuth(options.clientCertificates);
        records.beforeWaiting = () -> Resumption.withholdTicket(socket);
        return shakeHands(socket, records, wire);
    }

    private SSLSocketFactory factory() throws IOException {
        try {
            return requireNonNull(context.get(), "it has returned null").getSocketFactory();
        } catch (Throwable thrown) {
            throw new RefusedException("the supplier of the SSLContext has failed: " + thrown);
        }
    }

    private TlsChannel shakeHands(SSLSocket socket, TlsRecords records, Wire wire) throws IOException {
        TlsChannel channel = new TlsChannel(socket, records, wire, buffers);
        try {
            channel.shakeHands();
        } catch (SSLException e) {
            if (!socket.getUseClientMode()) {
                // With TLS 1.3, the client has sent its first frame already. It must still get the alert.
                wire.linger();
            }
            throw explain(e);
        }
        return channel;
    }

    /** Returns what a failed handshake means. A connection that was closed or too slow is no refusal. */
    static IOException explain(SSLException failure) {
        String text = "the TLS handshake has failed: " + failure.getMessage();
        IOException explained;
        if (failure.getCause() instanceof SocketTimeoutException) {
            explained = new SocketTimeoutException("the TLS handshake has timed out");
        } else if (PeerCertificates.isBrokenConnection(failure)) {
            explained = new IOException("the connection was closed during the TLS handshake");
        } else if (PeerCertificates.isRefusal(failure)) {
            explained = new RefusedException(
                    text + "; each process needs a valid certificate that the other one trusts", Kind.CERTIFICATE);
        } else {
            explained = new RefusedException(
                    text + "; both processes must use TLS, with a common version and cipher suite",
                    Kind.OTHER_PROTOCOL);
        }
        explained.initCause(failure);
        return explained;
    }

    /** Checks that the certificate of the other process is for one of the addresses of its member. */
    void checkHost(TlsChannel channel, List<Address> addresses) throws RefusedException {
        boolean hasCertificate = options.clientCertificates || channel.socket.getUseClientMode();
        if (!options.hostNameCheck || !hasCertificate || addresses.isEmpty()) {
            return;
        }
        try {
            PeerCertificates.checkHost(channel.socket.getSession(), addresses);
        } catch (SSLPeerUnverifiedException e) {
            throw new RefusedException(
                    e.getMessage() + ", or use certificateCheck and turn hostNameCheck off", Kind.CERTIFICATE);
        }
    }

    private static X509Certificate certificateOf(TlsChannel channel) throws RefusedException {
        try {
            return (X509Certificate) channel.socket.getSession().getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            throw new RefusedException("the other process has presented no certificate", Kind.CERTIFICATE);
        }
    }

    /** Checks that the certificate of the other process belongs to the member that it pretends to be. */
    void checkMember(TlsChannel channel, long member) throws RefusedException {
        if (options.certificateCheck == null) {
            return;
        }
        X509Certificate certificate = certificateOf(channel);
        boolean belongs;
        try {
            belongs = options.certificateCheck.test(member, certificate);
        } catch (Throwable thrown) {
            throw new RefusedException("certificateCheck has failed for member " + Hello.name(member) + ": " + thrown);
        }
        if (!belongs) {
            throw new RefusedException(
                    "the certificate of \""
                            + certificate.getSubjectX500Principal().getName() + "\" does not belong to member "
                            + Hello.name(member),
                    Kind.CERTIFICATE);
        }
    }
}
