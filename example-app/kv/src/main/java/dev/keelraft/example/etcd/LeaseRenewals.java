package dev.keelraft.example.etcd;

import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.LeaseRenewal;
import dev.keelraft.example.kv.wire.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Renews the leases of this member's clients. A renewal is a command, so that it counts whoever leads. Those that arrive while a command is
 * on its way share the next one, so that many leases cost few commands.
 */
final class LeaseRenewals {
    private static final int MAX_BATCH = 10_000;

    private record Waiting(long id, CompletableFuture<Long> ttl) {}

    private final EtcdServices services;

    // Guarded by the monitor of this object.
    private List<Waiting> waiting = new ArrayList<>();
    private boolean isBusy;

    LeaseRenewals(EtcdServices services) {
        this.services = services;
    }

    /** Renews a lease, and returns its time to live in seconds, or 0 if there is no such lease. */
    CompletableFuture<Long> renew(long id) {
        CompletableFuture<Long> ttl = new CompletableFuture<>();
        synchronized (this) {
            waiting.add(new Waiting(id, ttl));
        }
        sendNext();
        return ttl;
    }

    private void sendNext() {
        List<Waiting> batch;
        synchronized (this) {
            if (isBusy || waiting.isEmpty()) {
                return;
            }
            isBusy = true;
            int size = Math.min(waiting.size(), MAX_BATCH);
            batch = List.copyOf(waiting.subList(0, size));
            waiting = new ArrayList<>(waiting.subList(size, waiting.size()));
        }
        LeaseRenewal.Builder renewal = LeaseRenewal.newBuilder();
        batch.forEach(each -> renewal.addIds(each.id));
        var _ = services.backend()
                .write(Command.newBuilder().setLeaseRenewal(renewal), services.deadline())
                .whenComplete((result, failure) -> answer(batch, result, failure));
    }

    private void answer(List<Waiting> batch, @Nullable Result result, @Nullable Throwable failure) {
        synchronized (this) {
            isBusy = false;
        }
        sendNext();
        for (int i = 0; i < batch.size(); i++) {
            if (result != null) {
                batch.get(i).ttl.complete(result.getLeaseRenewal().getTtls(i));
            } else if (failure != null) {
                batch.get(i).ttl.completeExceptionally(failure);
            }
        }
    }
}
