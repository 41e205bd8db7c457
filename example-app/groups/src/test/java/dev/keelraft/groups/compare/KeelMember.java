package dev.keelraft.groups.compare;

import static java.lang.Integer.parseInt;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.sun.management.ThreadMXBean;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The process of one member of Keel's side. Its argument is its id. It obeys these orders, and ends when its input ends.
 * The program in {@code src/compare/go} obeys all but the last two.
 *
 * <pre>
 * order                              answer
 * open GROUPS PORT PORT PORT         0, when the member runs
 * leads                              the groups that it leads; those of them that it wants to transfer
 * plan BYTES IN_FLIGHT SKEWED SEED   0
 * load MILLIS                        requests done; failed; nanoseconds; pairs of a latency and its count
 * sweep BYTES                        requests done; failed; the sum of the groups' counts
 * heap                               bytes after a collection
 * allocated                          bytes since the start
 * create FIRST END                   0
 * close                              0
 * </pre>
 */
public final class KeelMember {
    private final int id;
    private @Nullable KeelServer server;
    private @Nullable ClosedLoop planned;

    private KeelMember(int id) {
        this.id = id;
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> halt(thrown));
        KeelMember member = new KeelMember(parseInt(args[0]));
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String order = orders.readLine(); order != null; order = orders.readLine()) {
            System.out.println("= " + member.obey(order.split(" ", -1)));
        }
        System.exit(0);
    }

    static void halt(Throwable cause) {
        cause.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private String obey(String[] words) throws IOException, InterruptedException {
        return switch (words[0]) {
            case "leads" -> server().leads();
            case "load" -> requireNonNull(planned).run(parseInt(words[1]));
            case "sweep" -> Sweep.run(server().calls, server().led(), parseInt(words[1]));
            case "heap" -> Long.toString(liveHeapBytes());
            case "allocated" -> Long.toString(allocatedBytes());
            default -> {
                change(words);
                yield "0";
            }
        };
    }

    private void change(String[] words) throws IOException {
        switch (words[0]) {
            case "open" ->
                server = new KeelServer(id, parseInt(words[1]), List.of(words).subList(2, words.length));
            case "create" -> server().create(parseInt(words[1]), parseInt(words[2]));
            case "plan" ->
                planned = new ClosedLoop(
                        server().calls,
                        server().led(),
                        parseInt(words[1]),
                        parseInt(words[2]),
                        Boolean.parseBoolean(words[3]),
                        parseInt(words[4]));
            case "close" -> {
                server().close();
                server = null;
                planned = null;
            }
            default -> throw new IllegalArgumentException("unknown order: " + words[0]);
        }
    }

    private KeelServer server() {
        return requireNonNull(server);
    }

    private static long liveHeapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static long allocatedBytes() {
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        return Arrays.stream(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                .sum();
    }
}
