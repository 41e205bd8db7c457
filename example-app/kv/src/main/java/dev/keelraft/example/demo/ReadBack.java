package dev.keelraft.example.demo;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.EtcdClient;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RangeResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Reads all keys of one member, linearizably and page by page, and compares them with the ledger. */
final class ReadBack {
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofMillis(100);

    /** The number of attempts. Each one begins with the first page, because the store changed between two pages. */
    private static final int PASSES_MAX = 10;

    private final Workload workload;
    private final Ledger ledger;
    private final EtcdClient client;
    private final Duration patience;

    /**
     * Creates a reader, without starting it.
     *
     * @param patience time limit for reading one page
     */
    ReadBack(Workload workload, Ledger ledger, EtcdClient client, Duration patience) {
        this.workload = workload;
        this.ledger = ledger;
        this.client = client;
        this.patience = patience;
    }

    /**
     * The result for one member.
     *
     * @param verdict on its pairs
     * @param executed number of writes that the store has executed: its revision begins at 1, and each write adds 1
     */
    record Result(Ledger.Verdict verdict, long executed) {
        /** Returns whether each acknowledged write exists as it was written, and no other write was executed. */
        boolean isGood() {
            return verdict.isGood() && executed == verdict.found();
        }
    }

    /**
     * Reads and checks all keys.
     *
     * @throws DemoFailedException if the member does not answer in time, or its answers contradict each other
     */
    Result read() throws DemoFailedException, InterruptedException {
        for (int pass = 0; pass < PASSES_MAX; pass++) {
            Ledger.Check check = ledger.check();
            RangeResponse page = page(ByteString.EMPTY);
            long revision = page.getHeader().getRevision();
            long count = page.getCount();
            long found = 0;
            // A write that a writer has given up may still be executed. Then the pages are from different states.
            while (page.getHeader().getRevision() == revision) {
                for (KeyValue pair : page.getKvsList()) {
                    check.found(pair);
                }
                found += page.getKvsCount();
                if (!page.getMore()) {
                    if (found != count) {
                        throw new DemoFailedException(
                                client.endpoint() + " reports " + count + " keys, but returns " + found);
                    }
                    return new Result(check.verdict(), revision - 1);
                }
                if (page.getKvsCount() == 0) {
                    throw new DemoFailedException(client.endpoint() + " reports more keys, but returns none");
                }
                page = page(page.getKvs(page.getKvsCount() - 1).getKey());
            }
        }
        throw new DemoFailedException("the store still changes, although all writers have stopped");
    }

    private RangeResponse page(ByteString after) throws DemoFailedException, InterruptedException {
        RangeRequest request = workload.pageAfter(after);
        long deadline = System.nanoTime() + patience.toNanos();
        while (true) {
            try {
                return client.range(request, PAGE_TIMEOUT);
            } catch (StatusRuntimeException e) {
                if (!Writers.mayBeRepeated(e.getStatus()) || System.nanoTime() - deadline > 0) {
                    throw new DemoFailedException(client.endpoint() + " cannot be read: " + EtcdClient.reason(e), e);
                }
                TimeUnit.NANOSECONDS.sleep(PAUSE.toNanos());
            }
        }
    }
}
