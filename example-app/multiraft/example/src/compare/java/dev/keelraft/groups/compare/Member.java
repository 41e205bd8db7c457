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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The process of one member of a Java library. Its arguments are the class of its {@link Server}, its id, and settings as
 * {@code NAME=VALUE}. It obeys these orders, and ends when its input ends. The program in {@code src/compare/go} obeys all
 * but the last three.
 *
 * <pre>
 * order                              answer
 * open GROUPS PORT...                0, when the member runs. It dials the first three ports, and binds one of the last three
 * leads                              the groups that it leads; those of them that it wants to transfer
 * plan BYTES IN_FLIGHT SPREAD SEED   its share of the requests in flight
 * load MILLIS                        requests done; failed; nanoseconds; refused among the failed; pairs of a latency and its count
 * pace MILLIS PERIOD_NANOS           the same, at a fixed rate
 * sweep BYTES                        requests done; failed; the sum of the groups' counts
 * heap                               bytes after a collection
 * allocated                          bytes since the start
 * create FIRST END                   0
 * elect                              0
 * close                              0
 * </pre>
 */
public final class Member {
    private final String serverClass;
    private final int id;
    private final Map<String, String> settings = new HashMap<>();
    private @Nullable Server server;
    private @Nullable Load planned;

    private Member(String[] args) {
        serverClass = args[0];
        id = parseInt(args[1]);
        Stream.of(args).skip(2).map(arg -> arg.split("=", 2)).forEach(parts -> settings.put(parts[0], parts[1]));
    }

    public static void main(String[] args) throws IOException, InterruptedException, ReflectiveOperationException {
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> halt(thrown));
        Member member = new Member(args);
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String order = orders.readLine(); order != null; order = orders.readLine()) {
            System.out.println("= " + member.obey(order.split(" ", -1)));
        }
        System.exit(0);
    }

    /** Returns the orders that create these groups. */
    static List<String> creation(int groups, int groupsPerOrder) {
        return IntStream.iterate(0, first -> first < groups, first -> first + groupsPerOrder)
                .mapToObj(first -> "create " + first + " " + Math.min(groups, first + groupsPerOrder))
                .toList();
    }

    static void halt(Throwable cause) {
        cause.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private String obey(String[] words) throws IOException, InterruptedException, ReflectiveOperationException {
        return switch (words[0]) {
            case "leads" -> leads();
            case "plan" -> plan(words);
            case "load" -> ClosedLoop.run(requireNonNull(planned), parseInt(words[1]));
            case "pace" -> FixedRate.run(requireNonNull(planned), parseInt(words[1]), Long.parseLong(words[2]));
            case "sweep" -> Sweep.run(server(), parseInt(words[1]));
            case "heap" -> Long.toString(liveHeapBytes());
            case "allocated" -> Long.toString(allocatedBytes());
            default -> {
                change(words);
                yield "0";
            }
        };
    }

    private String leads() throws IOException {
        boolean[] led = server().led();
        return IntStream.range(0, led.length).filter(group -> led[group]).count() + " " + server().misplaced(led);
    }

    private String plan(String[] words) throws IOException {
        planned = new Load(
                server(), parseInt(words[1]), parseInt(words[2]), Row.Spread.valueOf(words[3]), parseInt(words[4]));
        return Integer.toString(planned.inFlight);
    }

    private void change(String[] words) throws IOException, InterruptedException, ReflectiveOperationException {
        switch (words[0]) {
            case "open" -> server = open(words);
            case "create" -> server().create(parseInt(words[1]), parseInt(words[2]));
            case "elect" -> server().elect();
            case "close" -> {
                server().close();
                server = null;
                planned = null;
            }
            default -> throw new IllegalArgumentException("unknown order: " + words[0]);
        }
    }

    /** The class is loaded by its name, because each JVM has only the jars of its own library. */
    private Server open(String[] words) throws ReflectiveOperationException {
        List<Integer> ports = Stream.of(words).skip(2).map(Integer::valueOf).toList();
        return Class.forName(serverClass)
                .asSubclass(Server.class)
                .getDeclaredConstructor(Server.Start.class)
                .newInstance(
                        new Server.Start(id, parseInt(words[1]), ports.subList(0, 3), ports.get(2 + id), settings));
    }

    private Server server() {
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
