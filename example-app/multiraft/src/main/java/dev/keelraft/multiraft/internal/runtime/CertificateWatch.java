package dev.keelraft.multiraft.internal.runtime;

import dev.keelraft.multiraft.internal.model.Alarm;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Samples;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** Reports a certificate that ends soon. Open connections outlast it, so nothing else shows its end before they break. */
final class CertificateWatch {
    private static final Duration MAX_NOTICE = Duration.ofDays(14);

    /** Tools renew a certificate that lasts for hours before this share of its life is left. */
    private static final int NOTICE_DIVISOR = 5;

    private final Supplier<Optional<X509Certificate>> source;
    private final Executor blocking;
    private final Alarm alarm;
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private volatile Optional<X509Certificate> last = Optional.empty();

    CertificateWatch(Supplier<Optional<X509Certificate>> source, Executor blocking, Events events) {
        this.source = source;
        this.blocking = blocking;
        alarm = new Alarm(events);
    }

    /** Begins a check, unless one runs. */
    void refresh() {
        if (isChecking.compareAndSet(false, true)) {
            blocking.execute(() -> {
                last = source.get();
                last.ifPresent(certificate -> alarm.update(
                        System.nanoTime() / 1000,
                        endsSoon(certificate),
                        () -> "its certificate " + certificate.getSubjectX500Principal() + " is valid until "
                                + endOf(certificate) + ": renew it. Each new connection after that time fails",
                        () -> "its certificate is renewed until " + endOf(certificate)));
                isChecking.set(false);
            });
        }
    }

    private static Instant endOf(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    private static Duration restOf(X509Certificate certificate) {
        return Duration.between(Instant.now(), endOf(certificate));
    }

    private static boolean endsSoon(X509Certificate certificate) {
        Duration life = Duration.between(certificate.getNotBefore().toInstant(), endOf(certificate));
        Duration rest = restOf(certificate);
        return rest.compareTo(MAX_NOTICE) < 0 && rest.compareTo(life.dividedBy(NOTICE_DIVISOR)) < 0;
    }

    void addTo(Samples samples) {
        last.ifPresent(certificate -> {
            samples.add("certificate_remaining_seconds", restOf(certificate).toSeconds());
            samples.addFlag("certificate_ends_soon", endsSoon(certificate));
        });
    }
}
