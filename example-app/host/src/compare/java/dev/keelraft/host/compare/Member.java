package dev.keelraft.host.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * One member of a cluster, and the load that it makes when it leads: {@code CLASS ID GROUPS DIRECTORY PORTS}, with an id from 0 to 2. It gets one
 * order in each line, and answers with a line. {@code src/compare/go} does the same in Go: change both.
 */
abstract class Member {
    static final String HOST = "127.0.0.1";
    static final int PORTS = 5;
    /** Long by default, because clusters that wait for their turn get little of the machine. */
    static final int ELECTION_MILLIS = Integer.parseInt(System.getenv().getOrDefault("ELECTION_MILLIS", "3000"));

    static final int MAX_IN_FLIGHT = 16_384;

    /** Commands are cut from these random bytes, so that compression gains nothing. */
    static final byte[] POOL = new byte[4 << 20];

    /** The state of each library's state machine. One thread at a time writes it. */
    static final class Counter {
        final AtomicLong commands = new AtomicLong();
        final AtomicLong bytes = new AtomicLong();

        long add(int length) {
            bytes.setRelease(bytes.getPlain() + length);
            commands.setRelease(commands.getPlain() + 1);
            return commands.getPlain();
        }
    }

    /** One for each group. */
    Counter[] counters = {};

    int id;
    Path directory = Path.of("");

    /** Whether another library has its turn. */
    volatile boolean waits;

    private int[] ports = {};

    final int port(int member, int number) {
        return ports[PORTS * member + number];
    }

    final String address(int member) {
        return HOST + ":" + port(member, 0);
    }

    abstract void start() throws Exception;

    /** Returns whether this member leads all groups. With many groups, the other members hand theirs over to member 0. */
    abstract boolean leads() throws Exception;

    /** Begins a command with bytes of the pool. */
    abstract void write(int slot, int group, int offset, int length) throws Exception;

    /** Begins a linearizable read of the first group. */
    abstract void read(int slot) throws Exception;

    /** Waits for the oldest request, which is in this slot, and returns the count in its answer. */
    abstract long await(int slot) throws Exception;

    /** Returns whether the oldest request, which is in this slot, has its answer. May wait for at most this time. */
    abstract boolean isAnswered(int slot, long nanos);

    /** Waits as {@code answer.get} with a timeout does, but without the cost of an exception. */
    static boolean isDone(CompletableFuture<?> answer, long nanos) {
        if (!answer.isDone()) {
            Thread client = Thread.currentThread();
            var _ = answer.whenComplete((result, thrown) -> LockSupport.unpark(client));
            LockSupport.parkNanos(nanos);
        }
        return answer.isDone();
    }

    /** Offers a load that may be refused: see {@link OpenLoad}. Only Keel does. */
    String offer(int perSecond, long millis) {
        throw new UnsupportedOperationException("this library has no open load");
    }

    /** Keeps requests in flight for some time, and then waits for the rest. A size of 0 means reads. */
    private String load(int size, int inFlight, long millis) throws Exception {
        long fastest = Long.MAX_VALUE;
        long[] sentAt = new long[inFlight];
        long lowest = Stream.of(counters)
                        .mapToLong(counter -> counter.commands.get())
                        .min()
                        .orElseThrow()
                + Math.min(size, 1);
        long sent = 0;
        long done = 0;
        long begin = System.nanoTime();
        long now = begin;
        while (done < sent || now - begin < millis * 1_000_000) {
            if (sent - done < inFlight && now - begin < millis * 1_000_000) {
                int slot = (int) (sent % inFlight);
                sentAt[slot] = now;
                if (size == 0) {
                    read(slot);
                } else {
                    write(slot, (int) (sent % counters.length), (int) (sent * size % (POOL.length - size)), size);
                }
                sent++;
            } else {
                int slot = (int) (done++ % inFlight);
                if (await(slot) < lowest) {
                    throw new IllegalStateException("an answer has a count below " + lowest);
                }
                now = System.nanoTime();
                fastest = Math.min(fastest, now - sentAt[slot]);
            }
        }
        return done + " " + (now - begin) + " " + fastest;
    }

    private Object answer(String[] words) throws Exception {
        return switch (words[0]) {
            case "leads" -> leads() ? 1 : 0;
            case "count" ->
                Stream.of(counters).mapToLong(counter -> counter.commands.get()).sum() + " "
                        + Stream.of(counters)
                                .mapToLong(counter -> counter.bytes.get())
                                .sum();
            case "waits" -> {
                waits = words[1].equals("1");
                yield 0;
            }
            case "load" -> load(Integer.parseInt(words[1]), Integer.parseInt(words[2]), Long.parseLong(words[3]));
            case "rate" -> FixedRate.run(this, Integer.parseInt(words[1]), Long.parseLong(words[2]));
            case "offer" -> offer(Integer.parseInt(words[1]), Long.parseLong(words[2]));
            default -> throw new IllegalArgumentException(words[0]);
        };
    }

    public static void main(String[] arguments) {
        PrintStream answers = System.out;
        System.setOut(System.err);
        try {
            new Random(1).nextBytes(POOL);
            Member member = Class.forName(arguments[0])
                    .asSubclass(Member.class)
                    .getDeclaredConstructor()
                    .newInstance();
            member.id = Integer.parseInt(arguments[1]);
            member.counters = Stream.generate(Counter::new)
                    .limit(Integer.parseInt(arguments[2]))
                    .toArray(Counter[]::new);
            member.directory = Path.of(arguments[3]);
            member.ports = Stream.of(arguments[4].split(",", -1))
                    .mapToInt(Integer::parseInt)
                    .toArray();
            member.start();
            BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = orders.readLine(); line != null; line = orders.readLine()) {
                answers.println("= " + member.answer(line.split(" ", -1)));
            }
        } catch (Throwable thrown) {
            System.getLogger(Member.class.getName()).log(System.Logger.Level.ERROR, "the member has failed", thrown);
        }
        Runtime.getRuntime().halt(0);
    }
}
