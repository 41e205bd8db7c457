package dev.keelraft.groups.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What Linux has counted for some processes. All times are in seconds.
 *
 * @param clock the time that has passed
 * @param machine the processor time of the whole machine, with the time that a hypervisor has taken
 * @param total the processor time of the processes
 * @param threads their processor time by the name of the thread, without its digits
 */
record Usage(double clock, double machine, double total, Map<String, Double> threads, long writtenBytes) {
    private static final String JIT = "JIT";

    /** The unit of the times in {@code /proc}, which Linux keeps the same on all usual processors. */
    private static final double TICKS_PER_SECOND = 100;

    static Usage of(List<Long> pids) throws IOException {
        double total = 0;
        long writtenBytes = 0;
        Map<String, Double> threads = new TreeMap<>();
        for (long pid : pids) {
            total += seconds(Files.readString(proc(pid, "stat")));
            writtenBytes += field(proc(pid, "io"), "write_bytes");
            try (Stream<Path> tasks = Files.list(proc(pid, "task"))) {
                tasks.forEach(task -> addThread(task, threads));
            }
        }
        return new Usage(System.nanoTime() / 1e9, machineSeconds(), total, threads, writtenBytes);
    }

    static long residentBytes(long pid) throws IOException {
        return 1024 * field(proc(pid, "status"), "VmRSS");
    }

    static long threadCount(long pid) throws IOException {
        return field(proc(pid, "status"), "Threads");
    }

    /** Returns what the processes have used since this was taken. */
    Usage untilNow(List<Long> pids) throws IOException {
        Usage now = of(pids);
        Map<String, Double> more = new TreeMap<>();
        now.threads.forEach((name, time) -> more.put(name, Math.max(0, time - threads.getOrDefault(name, 0.0))));
        return new Usage(
                now.clock - clock, now.machine - machine, now.total - total, more, now.writtenBytes - writtenBytes);
    }

    Usage plus(Usage other) {
        Map<String, Double> both = new TreeMap<>(threads);
        other.threads.forEach((name, time) -> both.merge(name, time, Double::sum));
        return new Usage(
                clock + other.clock,
                machine + other.machine,
                total + other.total,
                both,
                writtenBytes + other.writtenBytes);
    }

    double jit() {
        return threads.getOrDefault(JIT, 0.0);
    }

    /** Linux rounds the time of each thread, so the JIT's can exceed the total. */
    double jitPercent() {
        return jit() == 0 ? 0 : 100 * jit() / Math.max(jit(), total);
    }

    private static void addThread(Path task, Map<String, Double> threads) {
        try {
            String stat = Files.readString(task.resolve("stat"));
            String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
            String part = name.contains("CompilerThre")
                    ? JIT
                    : name.matches("(G[C1] |VM Thread).*") ? "GC" : name.replaceAll("[-# ]*\\d+", "");
            threads.merge(part, seconds(stat), Double::sum);
        } catch (IOException e) {
            // The thread has ended.
        }
    }

    private static double seconds(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
    }

    /** Leaves out the columns {@code idle} and {@code iowait}. */
    private static double machineSeconds() throws IOException {
        String[] fields = Files.readAllLines(Path.of("/proc/stat")).get(0).split(" +", -1);
        return IntStream.of(1, 2, 3, 6, 7, 8)
                        .mapToLong(i -> Long.parseLong(fields[i]))
                        .sum()
                / TICKS_PER_SECOND;
    }

    private static long field(Path file, String name) throws IOException {
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(name + ":")) {
                return Long.parseLong(line.replaceAll("\\D", ""));
            }
        }
        throw new IOException(file + " has no " + name);
    }

    private static Path proc(long pid, String file) {
        return Path.of("/proc", Long.toString(pid), file);
    }
}
