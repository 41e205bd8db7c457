package dev.keelraft.host.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Measures remote reads that wait for a change, each for its own account, in turns with no such reads. */
final class WaitersBenchmark {
    /** So many accounts take part in transfers, and as many more are watched. */
    private static final int ACCOUNTS = 10_000;

    private final BankProcesses bank;
    private final RemoteGroup remote;

    private WaitersBenchmark(BankProcesses bank, RemoteGroup remote) {
        this.bank = bank;
        this.remote = remote;
    }

    static void run(BankProcesses bank, int turns) {
        bank.ask(bank.leader(), "fill " + 2 * ACCOUNTS + " 4");
        try (RaftClient client = RaftClient.connect(
                bank.cluster(), List.of(bank.clientAddressOf(bank.leader())), TcpOptions.defaults())) {
            WaitersBenchmark benchmark =
                    new WaitersBenchmark(bank, client.group(BankMember.GROUP).withTimeout(Duration.ofHours(1)));
            benchmark.with(1_000, () -> benchmark.transfers(40));
            benchmark.compare("transfers/s", 1_000, 3 * turns, () -> benchmark.transfers(1));
            for (int[] row : new int[][] {{0, 0}, {1_000, 0}, {1_000, 50}}) {
                System.out.println(row[0] + " other waiters, pauses of " + row[1] + " ms: "
                        + benchmark.with(row[0], () -> benchmark.latencies(row[1])));
            }
            benchmark.compare("idle leader and client, % of a processor", ACCOUNTS, turns, benchmark::idleLoad);
        }
    }

    private void compare(String what, int waiters, int turns, Supplier<Double> measurement) {
        List<double[]> pairs = new ArrayList<>();
        for (int turn = 0; turn < turns; turn++) {
            double[] pair = new double[2];
            for (int side : new int[] {turn % 2, 1 - turn % 2}) {
                pair[side] = with(side * waiters, measurement);
            }
            pairs.add(pair);
        }
        System.out.println(what + ": without waiters " + quartiles(pairs, pair -> pair[0]) + "; with " + waiters + " "
                + quartiles(pairs, pair -> pair[1]) + "; ratio " + quartiles(pairs, pair -> pair[1] / pair[0]));
    }

    private static String quartiles(List<double[]> pairs, Function<double[], Double> part) {
        return BankBenchmark.quartiles("%.2f", pairs.stream().map(part));
    }

    private <T> T with(int waiters, Supplier<T> measurement) {
        byte[] balance = remote.read(account(ACCOUNTS)).join();
        List<CompletableFuture<byte[]>> waits = IntStream.range(0, waiters)
                .mapToObj(i -> remote.awaitChange(account(ACCOUNTS + i), balance))
                .toList();
        settle();
        T result = measurement.get();
        if (!waits.stream().allMatch(wait -> wait.cancel(false))) {
            throw new IllegalStateException("a wait has ended without a change");
        }
        settle();
        return result;
    }

    /** Returns when all earlier waits have had their first query. */
    private void settle() {
        remote.awaitChange(account(0), new byte[0]).join();
    }

    private static byte[] account(int number) {
        return BankLoad.account(number).getBytes(UTF_8);
    }

    private double transfers(int seconds) {
        return BankBenchmark.rateIn(bank.ask(bank.leader(), "transfers " + ACCOUNTS + " 1024 " + seconds));
    }

    private String latencies(int pauseMillis) {
        byte[] transfer = ("transfer " + BankLoad.account(0) + " " + BankLoad.account(1) + " 1").getBytes(UTF_8);
        List<double[]> pairs = new ArrayList<>();
        for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(8); end - System.nanoTime() > 0; ) {
            CompletableFuture<Long> woken = remote.awaitChange(
                            account(0), remote.read(account(0)).join())
                    .thenApply(any -> System.nanoTime());
            settle();
            pause(pauseMillis);
            long begin = System.nanoTime();
            long answered =
                    remote.propose(transfer).thenApply(any -> System.nanoTime()).join();
            pairs.add(new double[] {(answered - begin) / 1e6, (woken.join() - begin) / 1e6});
        }
        List<double[]> warm = pairs.subList(pairs.size() / 2, pairs.size());
        return "command " + quartiles(warm, pair -> pair[0]) + " ms; waiter " + quartiles(warm, pair -> pair[1])
                + " ms; ratio " + quartiles(warm, pair -> pair[1] / pair[0]);
    }

    private double idleLoad() {
        ProcessHandle leader =
                ProcessHandle.of(bank.member(bank.leader()).pid()).orElseThrow();
        LongSupplier used = () -> Stream.of(leader, ProcessHandle.current())
                .mapToLong(process ->
                        process.info().totalCpuDuration().orElseThrow().toNanos())
                .sum();
        // The compilers finish their work first.
        pause(3_000);
        long before = used.getAsLong();
        long begin = System.nanoTime();
        pause(3_000);
        return 100.0 * (used.getAsLong() - before) / (System.nanoTime() - begin);
    }

    private static void pause(int millis) {
        new CompletableFuture<Boolean>()
                .completeOnTimeout(true, millis, TimeUnit.MILLISECONDS)
                .join();
    }
}
