package dev.keelraft.host.internal.net;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Finds the IP addresses of other processes, and the order in which to try them. The JDK's lookup has no timeout, so
 * it runs on another thread, once at a time for each name. Any thread.
 */
public final class Names {
    private static final int MAX_REMEMBERED = 1024;

    /** How long a caller waits for the name server if it can use an earlier result instead. */
    private static final long REFRESH_MILLIS = 200;

    /** How long the last result outlives a failure. The JDK reports a broken name server like a deleted name. */
    static final long STALE_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Lookup lookup;
    private final Executor threads;
    private final LongSupplier nanoTime;

    // These belong to the monitor of this object.
    private final Map<String, CompletableFuture<List<InetAddress>>> running = new HashMap<>();
    private final Map<String, List<InetAddress>> known = new LinkedHashMap<>();
    private final Map<String, Long> failingSinceNanos = new HashMap<>();

    /** The latest is at the end. */
    private final List<InetSocketAddress> postponed = new ArrayList<>();

    public Names(Lookup lookup, Executor threads, LongSupplier nanoTime) {
        this.lookup = lookup;
        this.threads = threads;
        this.nanoTime = nanoTime;
    }

    /** Returns where to connect, the best first. While the name server is slow or fails, its last result counts. */
    public List<InetSocketAddress> find(Address address, long timeoutMillis) throws IOException {
        List<InetAddress> found = address.hasName()
                ? await(address.host(), timeoutMillis)
                : List.of(InetAddress.getByName(address.host()));
        synchronized (this) {
            return found.stream()
                    .map(ip -> new InetSocketAddress(ip, address.port()))
                    .sorted(Comparator.comparingInt(postponed::indexOf))
                    .toList();
        }
    }

    private List<InetAddress> await(String host, long timeoutMillis) throws IOException {
        List<InetAddress> earlier = lastResult(host);
        try {
            return begin(host).get(earlier.isEmpty() ? timeoutMillis : REFRESH_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            if (earlier.isEmpty()) {
                throw new SocketTimeoutException("the name server has not answered within " + timeoutMillis + " ms");
            }
            return earlier;
        } catch (ExecutionException e) {
            throw (IOException) new UnknownHostException("the host name is unknown").initCause(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the lookup of the host name was interrupted");
        }
    }

    private synchronized CompletableFuture<List<InetAddress>> begin(String host) {
        running.values().removeIf(CompletableFuture::isDone);
        return running.computeIfAbsent(host, any -> CompletableFuture.supplyAsync(() -> lookUp(host), threads));
    }

    private List<InetAddress> lookUp(String host) {
        List<InetAddress> found;
        try {
            found = List.of(lookup.addressesOf(host));
        } catch (UnknownHostException e) {
            return staleResult(host, e);
        }
        synchronized (this) {
            known.put(host, found);
            failingSinceNanos.remove(host);
            if (known.size() > MAX_REMEMBERED) {
                forget(known.keySet().iterator().next());
            }
        }
        return found;
    }

    private synchronized List<InetAddress> staleResult(String host, UnknownHostException failure) {
        long now = nanoTime.getAsLong();
        if (known.containsKey(host) && now - failingSinceNanos.computeIfAbsent(host, any -> now) < STALE_NANOS) {
            return lastResult(host);
        }
        forget(host);
        throw new UncheckedIOException(failure);
    }

    private synchronized void forget(String host) {
        known.remove(host);
        failingSinceNanos.remove(host);
    }

    /** Returns the IP addresses that a name had at its last successful lookup; empty if there was none. */
    public synchronized List<InetAddress> lastResult(String host) {
        return known.getOrDefault(host, List.of());
    }

    /** Lets the next attempt try the other IP addresses of the name first. */
    public synchronized void postpone(InetSocketAddress target) {
        postponed.remove(target);
        postponed.add(target);
        if (postponed.size() > MAX_REMEMBERED) {
            postponed.remove(0);
        }
    }

    /** Undoes {@link #postpone}, because the right process has answered there. */
    public synchronized void confirm(InetSocketAddress target) {
        postponed.remove(target);
    }

    /** Ends the wait of all callers. The lookups themselves cannot be interrupted. */
    public synchronized void close() {
        running.values().forEach(result -> result.completeExceptionally(new IOException("the transport is closed")));
    }
}
