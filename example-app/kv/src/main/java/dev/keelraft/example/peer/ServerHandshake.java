package dev.keelraft.example.peer;

import dev.keelraft.example.net.CertificateNames;
import dev.keelraft.example.net.Endpoint;
import dev.keelraft.host.TransportHandler;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.security.cert.X509Certificate;
import java.util.LinkedHashSet;
import java.util.Set;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refuses calls whose hello is absent or wrong, and answers the other calls with this member's hello. */
final class ServerHandshake implements ServerInterceptor {
    /** The calling peer, which is set for all handlers that run after this interceptor. */
    static final Context.Key<Peer> CALLER = Context.key("keel-peer");

    private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

    private final Handshake handshake;
    private final TransportHandler host;

    private static final int REFUSALS_KEPT = 64;

    /**
     * The refusals that were logged last, the oldest first. Each is logged once, because a refused process tries again and
     * again.
     */
    private final Set<String> refusals = new LinkedHashSet<>();

    ServerHandshake(Handshake handshake, TransportHandler host) {
        this.host = host;
        this.handshake = handshake;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Peer caller;
        try {
            caller = handshake.checkCaller(headers);
            checkCertificate(caller, call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
            Handshake.checkGreeting(host, caller.id(), Handshake.greetingIn(headers), true);
        } catch (StatusException e) {
            String text = String.valueOf(e.getStatus().getDescription());
            if (isNews(text)) {
                log.warn("Refused a call to the port for peers: {}", text);
            }
            call.close(e.getStatus(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        ServerCall<Q, R> answering = new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendHeaders(Metadata answer) {
                handshake.greet(caller.id(), answer);
                super.sendHeaders(answer);
            }
        };
        return Contexts.interceptCall(Context.current().withValue(CALLER, caller), answering, headers, next);
    }

    /** Checks that a caller with a certificate is the member that it says it is: the certificate must be for one of the member's URLs. */
    private static void checkCertificate(Peer caller, @Nullable SSLSession session) throws StatusException {
        if (session == null) {
            return;
        }
        X509Certificate certificate;
        try {
            certificate = (X509Certificate) session.getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            // Callers need no certificate here.
            return;
        }
        if (caller.urls().stream()
                .noneMatch(url ->
                        CertificateNames.isFor(certificate, Endpoint.of(url).host()))) {
            throw Status.UNAUTHENTICATED
                    .withDescription("keel: the certificate of " + caller.described() + " is for none of its URLs "
                            + caller.urlsText())
                    .asException();
        }
    }

    private boolean isNews(String refusal) {
        synchronized (refusals) {
            if (!refusals.add(refusal)) {
                return false;
            }
            if (refusals.size() > REFUSALS_KEPT) {
                refusals.remove(refusals.iterator().next());
            }
            return true;
        }
    }
}
