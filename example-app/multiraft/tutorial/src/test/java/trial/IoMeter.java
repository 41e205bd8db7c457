package trial;

import dev.keelraft.multiraft.Database;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.*;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLongArray;

/** Sums Linux's counters of IO over Keel's threads and the call that opens it, without the calls of the database. */
final class IoMeter {
    // Lines of /proc/PID/task/TID/io: the bytes of system calls, and those of the pages that they have made dirty.
    static final int READ = 0;
    static final int WRITTEN = 1;
    static final int DIRTIED = 5;
    private static final Path THIS_THREAD = Path.of("/proc/thread-self");

    private final AtomicLongArray corrections = new AtomicLongArray(DIRTIED + 1);

    long total(int counter) throws IOException {
        long total = corrections.get(counter);
        try (var threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                try {
                    if (Files.readString(thread.resolve("comm")).matches("keel-1 (log|disk|states|kernels)\n")) {
                        total += counters(thread)[counter];
                    }
                } catch (NoSuchFileException e) {
                    // Another thread has ended. These four last as long as the process.
                }
            }
        }
        return total;
    }

    <T> T including(Callable<T> call) throws Exception {
        return correct(1, call);
    }

    <T> T excluding(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            Callable<?> call = () -> method.invoke(target, args);
            Object result = Thread.currentThread().getName().contains("database") ? call.call() : correct(-1, call);
            return result instanceof Database.State state ? excluding(Database.State.class, state) : result;
        }));
    }

    private <T> T correct(int sign, Callable<T> call) throws Exception {
        long[] before = counters(THIS_THREAD);
        T result = call.call();
        long[] after = counters(THIS_THREAD);
        for (int counter = 0; counter < corrections.length(); counter++) {
            corrections.addAndGet(counter, sign * (after[counter] - before[counter]));
        }
        return result;
    }

    private static long[] counters(Path thread) throws IOException {
        return Files.readAllLines(thread.resolve("io")).stream()
                .mapToLong(line -> Long.parseLong(line.split(" ")[1]))
                .toArray();
    }
}
