package dev.keelraft.example.bench;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.EtcdClient;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Measures requests in a closed loop: each client sends its next one when the last one is answered. */
final class Bench {
    /*
     * After the warm-up the measurement window begins. Throughput is the number of requests that succeeded within the
     * window, divided by its length. Latency is measured for the successful requests that were sent within the window.
     * The benchmark waits for the requests that are unfinished at the end of the window, so that it also measures a
     * stall at the end. A failed request is counted under its status, and has no latency.
     *
     * In a closed loop a stall delays only one request of each client, however long the stall is, because a waiting
     * client sends nothing. So p99 shows how long a request takes at this load. It does not show how many requests a
     * stall would delay if clients did not wait. The maximum always shows a stall.
     *
     * After a failed request a client pauses, because a refused connection fails at once, again and again.
     */

    /** Longer than the server's own timeout. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(100);

    private final Load load;
    private final List<EtcdClient> endpoints;
    private final Histogram micros = new Histogram(3);
    private final Map<String, Long> failures = new TreeMap<>();
    private long answeredInWindow;
    private long windowStart;
    private long windowEnd;

    /**
     * Creates a measurement, without starting it.
     *
     * @param endpoints at least one; client {@code i} uses only endpoint {@code i mod endpoints}
     */
    Bench(Load load, List<EtcdClient> endpoints) {
        this.load = load;
        this.endpoints = List.copyOf(endpoints);
    }

    /** What the clients send. */
    enum Request {
        PUT,
        GET,
        SERIALIZABLE_GET;

        /** Returns the name in the API, in the plural. */
        String plural() {
            return this == PUT ? "puts" : "gets";
        }

        /** Returns the value of the option {@code --request}. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * The load on the servers.
     *
     * @param request what the clients send
     * @param clients number of clients, each with one request at a time
     * @param valueBytes length of each value
     * @param keySpace number of different keys
     * @param seed of the random keys and values
     * @param warmUp time before the measurement window
     * @param window length of the measurement window
     */
    record Load(
            Request request, int clients, int valueBytes, int keySpace, long seed, Duration warmUp, Duration window) {}

    /** Runs the warm-up and the measurement. Returns when the last request is answered. */
    Result run() throws InterruptedException {
        windowStart = System.nanoTime() + load.warmUp().toNanos();
        windowEnd = windowStart + load.window().toNanos();
        CountDownLatch running = new CountDownLatch(load.clients());
        ScheduledExecutorService pauses = Executors.newSingleThreadScheduledExecutor();
        try {
            SplittableRandom random = new SplittableRandom(load.seed());
            List<Client> clients = new ArrayList<>();
            for (int i = 0; i < load.clients(); i++) {
                clients.add(new Client(endpoints.get(i % endpoints.size()), random.split(), running, pauses));
            }
            clients.forEach(Client::next);
            running.await();
        } finally {
            pauses.shutdownNow();
        }
        return result();
    }

    private synchronized Result result() {
        return new Result(
                load,
                endpoints.stream().map(EtcdClient::endpoint).toList(),
                answeredInWindow,
                micros.copy(),
                new TreeMap<>(failures));
    }

    private synchronized void answered(long sentNanos, long nowNanos) {
        if (nowNanos - windowStart >= 0 && nowNanos - windowEnd < 0) {
            answeredInWindow++;
        }
        if (sentNanos - windowStart >= 0) {
            micros.recordValue((nowNanos - sentNanos) / 1000);
        }
    }

    private synchronized void failed(long sentNanos, Status status) {
        if (sentNanos - windowStart >= 0) {
            String description = status.getDescription();
            failures.merge(
                    description == null ? status.getCode().name() : status.getCode() + ": " + description,
                    1L,
                    Long::sum);
        }
    }

    /** One client. It sends one request at a time, so its methods never run concurrently. */
    private final class Client {
        private final EtcdClient endpoint;
        private final SplittableRandom random;
        private final ByteString value;
        private final CountDownLatch running;
        private final ScheduledExecutorService pauses;

        Client(EtcdClient endpoint, SplittableRandom random, CountDownLatch running, ScheduledExecutorService pauses) {
            this.endpoint = endpoint;
            this.random = random;
            this.running = running;
            this.pauses = pauses;
            byte[] bytes = new byte[load.valueBytes()];
            random.nextBytes(bytes);
            value = ByteString.copyFrom(bytes);
        }

        /** Sends a request, or stops if the window is over. */
        void next() {
            long sentNanos = System.nanoTime();
            if (sentNanos - windowEnd >= 0) {
                running.countDown();
                return;
            }
            ByteString key =
                    ByteString.copyFromUtf8(String.format(Locale.ROOT, "bench/%010d", random.nextInt(load.keySpace())));
            if (load.request() == Request.PUT) {
                PutRequest put =
                        PutRequest.newBuilder().setKey(key).setValue(value).build();
                endpoint.put(put, TIMEOUT, answer(sentNanos));
            } else {
                RangeRequest get = RangeRequest.newBuilder()
                        .setKey(key)
                        .setSerializable(load.request() == Request.SERIALIZABLE_GET)
                        .build();
                endpoint.range(get, TIMEOUT, answer(sentNanos));
            }
        }

        private <T> StreamObserver<T> answer(long sentNanos) {
            return new StreamObserver<>() {
                @Override
                public void onNext(T response) {
                    answered(sentNanos, System.nanoTime());
                }

                @Override
                public void onError(Throwable failure) {
                    failed(sentNanos, Status.fromThrowable(failure));
                    pause();
                }

                @Override
                public void onCompleted() {
                    next();
                }
            };
        }

        private void pause() {
            try {
                var _ = pauses.schedule(this::next, PAUSE_AFTER_FAILURE.toMillis(), TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                // The measurement was interrupted.
                running.countDown();
            }
        }
    }
}
