package dev.keelraft.host.bank;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.bank.BankMember.Store;
import dev.keelraft.host.internal.disk.StoreDirectories;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures the bank in three processes: {@code large STORE MEGABYTES OWNER_BYTES}, or {@code speed ACCOUNTS TURNS [JARS]}.
 * The jars are those of an earlier release, for one more bank on SQLite.
 */
public final class BankBenchmark {
    private static final List<String> OPTIONS = List.of(
            "-XX:TieredStopAtLevel=4",
            "-Dbank.compare.seconds=60",
            "-Xmx" + System.getenv().getOrDefault("BANK_HEAP", "256m"));
    private static final long LOG_BYTES = HostOptions.defaults().snapshotLogBytes();

    private BankBenchmark() {}

    public static void main(String[] arguments) throws IOException {
        System.setProperty("keel.patience.seconds", "1800");
        Path directory = Files.createTempDirectory("keel-bank-");
        if (arguments[0].equals("large")) {
            large(
                    directory,
                    Store.valueOf(arguments[1]),
                    Long.parseLong(arguments[2]) * 1_000_000,
                    Integer.parseInt(arguments[3]));
        } else {
            speed(
                    directory,
                    Integer.parseInt(arguments[1]),
                    Integer.parseInt(arguments[2]),
                    arguments.length > 3 ? arguments[3] : "");
        }
        StoreDirectories.delete(directory);
    }

    private static void large(Path directory, Store store, long bytes, int ownerBytes) throws IOException {
        int accounts = BankLoad.accountsFor(bytes, ownerBytes);
        try (BankProcesses bank =
                new BankProcesses(directory, BankLoad.class, OPTIONS, store, LOG_BYTES).startThree()) {
            long begin = System.nanoTime();
            String filled = describe(
                    bank.ask(bank.leader(), (store == Store.SQLITE ? "bulk " : "fill ") + accounts + " " + ownerBytes));
            System.out.printf(
                    "%d accounts after %.0f s: %s; a store has %d MB%n",
                    accounts, secondsSince(begin), filled, megabytesOf(bank, 1));

            int leader = bank.leader();
            int follower = leader % 3 + 1;
            for (int i = 0; i < 3; i++) {
                bank.ask(follower, "balance cash");
                bank.kill(follower);
                begin = System.nanoTime();
                bank.start(follower);
                bank.ask(follower, "balance cash");
                System.out.printf(
                        "from the start after kill -9 to the first read: %.1f s, of which the store opens for %s ms%n",
                        secondsSince(begin), bank.ask(follower, "opening"));
            }

            bank.start(5);
            bank.ask(5, "status");
            System.out.printf("without load, a new member votes after %.1f s%n", secondsToAdd(bank, leader, 5));
            bank.ask(leader, "remove 5");
            bank.kill(5);
            String onDemand = "transfers " + accounts + " 16 ";
            System.out.println("before: " + describe(bank.ask(leader, onDemand + 10)));
            bank.start(4);
            bank.ask(4, "status");
            bank.ask(leader, "begin " + onDemand + 1_800);
            double added = secondsToAdd(bank, leader, 4);
            String load = bank.ask(leader, "stop");
            System.out.printf(
                    "a new member votes after %.1f s, with %s snapshot; meanwhile %s%n",
                    added, bank.ask(4, "snapshots"), describe(load));
            for (int member : List.of(leader, 4)) {
                try (Stream<String> lines = Files.lines(
                        Path.of("/proc", Long.toString(bank.member(member).pid()), "status"))) {
                    lines.filter(line -> line.startsWith("RssAnon"))
                            .forEach(line -> System.out.println((member == 4 ? "new member " : "leader ") + line));
                }
            }
        }
    }

    private static double secondsToAdd(BankProcesses bank, int leader, int member) {
        long begin = System.nanoTime();
        bank.ask(leader, "add " + member + " " + bank.addressOf(member));
        bank.ask(member, "balance cash");
        return secondsSince(begin);
    }

    /** All banks run side by side, and get their load in turn. */
    private static void speed(Path directory, int accounts, int turns, String earlier) throws IOException {
        Map<String, BankProcesses> banks = new LinkedHashMap<>();
        Map<String, List<Double>> rates = new LinkedHashMap<>();
        try {
            for (String name : List.of("HEAP", "ROCKSDB", "SQLITE", "EARLIER").subList(0, earlier.isEmpty() ? 3 : 4)) {
                List<String> options = new ArrayList<>(OPTIONS);
                boolean isEarlier = name.equals("EARLIER");
                if (isEarlier) {
                    options.addAll(
                            List.of("-cp", earlier + File.pathSeparator + System.getProperty("java.class.path")));
                }
                BankProcesses bank = new BankProcesses(
                        Files.createDirectory(directory.resolve(name)),
                        BankLoad.class,
                        options,
                        isEarlier ? Store.SQLITE : Store.valueOf(name),
                        LOG_BYTES);
                banks.put(name, bank.startThree());
                bank.ask(bank.leader(), "fill " + accounts + " 4");
                bank.ask(bank.leader(), "transfers " + accounts + " 1024 60");
            }
            for (int turn = 0; turn < turns; turn++) {
                banks.forEach((store, bank) -> rates.computeIfAbsent(store, any -> new ArrayList<>())
                        .add(rateIn(bank.ask(bank.leader(), "transfers " + accounts + " 1024 2"))));
            }
        } finally {
            banks.values().forEach(BankProcesses::close);
        }
        List<Double> onHeap = requireNonNull(rates.get("HEAP"));
        rates.forEach((store, own) -> System.out.println(store + ": " + quartiles("%.0f", own.stream())
                + " transfers/s; beside the heap "
                + quartiles("%.2f", IntStream.range(0, turns).mapToObj(turn -> own.get(turn) / onHeap.get(turn)))));
    }

    private static double rateIn(String load) {
        String[] words = load.split(" ", -1);
        if (!words[2].equals("0")) {
            System.out.println(words[2] + " commands have failed");
        }
        return Double.parseDouble(words[0]);
    }

    private static String quartiles(String format, Stream<Double> values) {
        List<Double> sorted = values.sorted().toList();
        int count = sorted.size();
        return String.format(
                Locale.ROOT,
                format + " (" + format + " to " + format + ")",
                sorted.get(count / 2),
                sorted.get(count / 4),
                sorted.get(count * 3 / 4));
    }

    private static String describe(String load) {
        String[] words = load.split(" ", -1);
        return words[0] + " commands/s, longest stall " + words[1] + " ms, " + words[2] + " failed";
    }

    private static double secondsSince(long begin) {
        return (System.nanoTime() - begin) / 1e9;
    }

    private static long megabytesOf(BankProcesses bank, int member) throws IOException {
        try (Stream<Path> files = Files.walk(bank.directoryOf(member).resolve("stores"))) {
            return files.mapToLong(file -> file.toFile().length()).sum() / 1_000_000;
        }
    }
}
