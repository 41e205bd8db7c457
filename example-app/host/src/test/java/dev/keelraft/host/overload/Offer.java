package dev.keelraft.host.overload;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.simulator.internal.VirtualNetwork;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A client that sends requests at a fixed rate, whatever becomes of them. */
final class Offer {
    private final VirtualNetwork network;
    private final Supplier<CompletableFuture<?>> request;
    private final Map<RequestFailure, Integer> failures = new EnumMap<>(RequestFailure.class);
    private int sent;
    private int answers;
    private int waiting;
    private int mostWaiting;

    /** Begins now. */
    Offer(VirtualNetwork network, double perSecond, long millis, Supplier<CompletableFuture<?>> request) {
        this.network = network;
        this.request = request;
        send(perSecond / 1000, network.millis(), millis);
    }

    private void send(double perMilli, long begin, long millis) {
        long passed = network.millis() - begin;
        while (sent <= perMilli * (double) passed) {
            sent++;
            waiting++;
            // whenComplete would build a stack trace for each refusal.
            var _ = request.get().handle((result, failure) -> {
                ended(failure);
                return result;
            });
        }
        mostWaiting = Math.max(mostWaiting, waiting);
        if (passed < millis) {
            network.in(1, () -> send(perMilli, begin, millis));
        }
    }

    private void ended(@Nullable Throwable thrown) {
        waiting--;
        if (thrown == null) {
            answers++;
        } else {
            Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
            failures.merge(((RequestFailedException) requireNonNull(cause)).failure(), 1, Integer::sum);
        }
    }

    int answers() {
        return answers;
    }

    int waiting() {
        return waiting;
    }

    int mostWaiting() {
        return mostWaiting;
    }

    Map<RequestFailure, Integer> failures() {
        return failures;
    }

    @Override
    public String toString() {
        return sent + " sent, " + answers + " answered, " + failures + ", at most " + mostWaiting + " waiting";
    }
}
