package dev.keelraft.host.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.fixtures.Console;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongBiFunction;
import rocks.RocksBank;

/**
 * A process of the bank: {@code CLUSTER ID DIRECTORY CLIENT_ADDRESS MEMBERS STORE SNAPSHOT_LOG_BYTES}. One whose id is
 * above 3 joins. It exits when its group fails. A query is the name of an account. System properties that begin with
 * {@code bank.} stand for other builds of the program: see {@link AuditedBank}.
 */
public final class BankMember {
    public static final long GROUP = 1;

    /** Where the state is. */
    public enum Store {
        MVSTORE,
        ROCKSDB,
        /** Only in the benchmark, whose build has the example of keel-sqlite. */
        SQLITE,
        HEAP
    }

    private final RaftGroup<? extends StateMachine> group;
    private final AtomicLong openingNanos = new AtomicLong();
    private final Set<Long> differing = new ConcurrentSkipListSet<>();

    private final ToLongBiFunction<StateMachine, String> balances;

    /**
     * Starts the member.
     *
     * @param stores opens the store, unless the state is on the heap
     * @param balances returns the balance of an account
     */
    public BankMember(
            String[] arguments, DiskStateMachine.Opener<?> stores, ToLongBiFunction<StateMachine, String> balances)
            throws IOException {
        this.balances = balances;
        long cluster = Long.parseLong(arguments[0]);
        long id = Long.parseLong(arguments[1]);
        Map<Long, String> members = Console.members(arguments[4]);
        HostListener listener = new HostListener() {
            @Override
            public void statesDiffer(long any, long index, long member) {
                differing.add(member);
            }
        };
        RaftHost host = RaftHost.over(
                logIn(Path.of(arguments[2]), new WalIdentity(cluster, id)),
                cluster,
                id,
                new TcpTransport(cluster, id, requireNonNull(members.get(id)), TcpOptions.defaults()),
                HostOptions.builder()
                        .tick(Duration.ofMillis(Long.getLong("bank.tick", 100)))
                        .snapshotLogBytes(Long.parseLong(arguments[6]))
                        .compareStatesEvery(Duration.ofSeconds(Long.getLong("bank.compare.seconds", 1)))
                        .listener(Boolean.getBoolean("bank.audited") ? listener : HostListener.NONE)
                        .build());
        Runtime.getRuntime().addShutdownHook(new Thread(host::close));
        group = start(host, Store.valueOf(arguments[5]), stores, members);
        // Not on a thread of the host, which the shutdown hook waits for.
        var _ = group.ended()
                .thenAcceptAsync(failure -> failure.ifPresent(any -> System.exit(1)), task -> new Thread(task).start());
        ClientPort.open(host, arguments[3], TcpOptions.defaults())
                .serve(
                        group,
                        (bank, account) -> Long.toString(balances.applyAsLong(bank, new String(account, UTF_8)))
                                .getBytes(UTF_8));
    }

    /* A first start fills two segments with zeros, which takes most of a short test. */
    private static Wal logIn(Path directory, WalIdentity identity) {
        WalOptions options = WalOptions.defaults()
                .withSegmentBytes(
                        Integer.getInteger("bank.segment", WalOptions.defaults().segmentBytes()))
                .onItsOwnThread()
                .withPreparer(task -> new Thread(task).start());
        return Wal.exists(directory)
                ? Wal.open(directory, identity, options)
                : Wal.create(directory, identity, options);
    }

    private RaftGroup<? extends StateMachine> start(
            RaftHost host, Store store, DiskStateMachine.Opener<?> stores, Map<Long, String> members)
            throws IOException {
        if (store == Store.HEAP) {
            return host.member() > 3
                    ? host.join(GROUP, HeapBank::new, members)
                    : host.group(GROUP, HeapBank::new, members);
        }
        DiskStateMachine.Opener<DiskStateMachine> opener = directory -> {
            long begin = System.nanoTime();
            DiskStateMachine opened = stores.open(directory);
            openingNanos.set(System.nanoTime() - begin);
            return opened;
        };
        return host.member() > 3 ? host.joinOnDisk(GROUP, opener, members) : host.groupOnDisk(GROUP, opener, members);
    }

    public static void main(String[] arguments) throws IOException {
        Console.run(of(arguments)::answer);
    }

    /** Starts a member with one of the stores of the tests. */
    public static BankMember of(String[] arguments) throws IOException {
        return new BankMember(
                arguments,
                directory -> Store.valueOf(arguments[5]) == Store.ROCKSDB
                        ? new RocksBank(directory)
                        : Boolean.getBoolean("bank.audited") ? new AuditedBank(directory) : new MvStoreBank(directory),
                BankMember::balanceOf);
    }

    public RaftGroup<?> group() {
        return group;
    }

    /** Answers a line of the console. */
    public Object answer(String[] words) {
        return switch (words[0]) {
            case "balance" ->
                group.read(bank -> balances.applyAsLong(bank, words[1])).join();
            case "differing" -> differing;
            case "snapshots" -> group.installedSnapshots();
            case "opening" -> TimeUnit.NANOSECONDS.toMillis(openingNanos.get());
            default -> Console.answer(group, words);
        };
    }

    private static long balanceOf(StateMachine bank, String account) {
        return bank instanceof MvStoreBank mvstore
                ? mvstore.balance(account)
                : bank instanceof RocksBank rocks ? rocks.balance(account) : ((HeapBank) bank).balance(account);
    }
}
