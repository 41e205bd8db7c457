package dev.keelraft.multiraft.internal.watch;

import dev.keelraft.multiraft.internal.model.Samples;
import dev.keelraft.multiraft.internal.wire.Offer;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the copies of states between processes. Any thread may call it. */
public final class Copies {
    private final AtomicLong running = new AtomicLong();
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong sentBytes = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong receivedBytes = new AtomicLong();

    public void noteBegin() {
        running.incrementAndGet();
    }

    public boolean isSending() {
        return running.get() > 0;
    }

    public void noteSent(Offer offer, Offer.Result result) {
        running.decrementAndGet();
        if (result == Offer.Result.ARRIVED) {
            sent.incrementAndGet();
            sentBytes.addAndGet(offer.bytes());
        } else if (result == Offer.Result.FAILED) {
            failed.incrementAndGet();
        }
    }

    public void noteReceived(Offer offer) {
        received.incrementAndGet();
        receivedBytes.addAndGet(offer.bytes());
    }

    void addTo(Samples samples) {
        samples.add("copies_total", sent.get(), "direction", "sent");
        samples.add("copies_total", received.get(), "direction", "received");
        samples.add("copy_bytes_total", sentBytes.get(), "direction", "sent");
        samples.add("copy_bytes_total", receivedBytes.get(), "direction", "received");
        samples.add("copy_failures_total", failed.get());
    }
}
