package dev.keelraft.host.bank;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/** A {@link BankMember} that can also put load on its own group. */
public final class BankLoad {
    private static final int OWNER_BYTES = 4_000;

    private final BankMember member;
    private volatile boolean mustStop;

    private BankLoad(BankMember member) {
        this.member = member;
    }

    public static void main(String[] arguments) throws IOException {
        BankMember.serve(arguments, new BankLoad(new BankMember(arguments))::answer);
    }

    /** Returns how many accounts with long owners make a state of so many bytes. */
    static int accountsFor(long bytes) {
        return (int) (bytes / OWNER_BYTES);
    }

    private static String account(long number) {
        return Long.toString(1_000_000_000 + number);
    }

    private String answer(String line) {
        String[] words = line.split(" ", -1);
        SplittableRandom random = new SplittableRandom(1);
        switch (words[0]) {
            case "fill" -> {
                // Random letters, which no store can compress much.
                byte[] owner = new byte[Boolean.parseBoolean(words[2]) ? OWNER_BYTES * 3 / 4 : 3];
                return run(256, Long.parseLong(words[1]), Long.MAX_VALUE, number -> {
                    random.nextBytes(owner);
                    return "open " + account(number) + " 1000000 "
                            + Base64.getEncoder().encodeToString(owner);
                });
            }
            case "transfers" -> {
                int accounts = Integer.parseInt(words[1]);
                return run(
                        Integer.parseInt(words[2]),
                        Long.MAX_VALUE,
                        TimeUnit.SECONDS.toNanos(Long.parseLong(words[3])),
                        number -> "transfer " + account(random.nextInt(accounts)) + " "
                                + account(random.nextInt(accounts)) + " 1");
            }
            case "stop" -> {
                mustStop = true;
                return "";
            }
            default -> {
                return member.answer(line);
            }
        }
    }

    /** Returns the commands a second, the longest time between two answers in milliseconds, and how many commands have failed. */
    private String run(int inFlight, long commands, long nanos, LongFunction<String> command) {
        mustStop = false;
        Semaphore room = new Semaphore(inFlight);
        long begin = System.nanoTime();
        AtomicLong lastAnswer = new AtomicLong(begin);
        AtomicLong longestGap = new AtomicLong();
        AtomicLong failed = new AtomicLong();
        long sent = 0;
        while (sent < commands && System.nanoTime() - begin < nanos && !mustStop) {
            room.acquireUninterruptibly();
            var unused = member.group()
                    .propose(command.apply(sent++).getBytes(StandardCharsets.UTF_8))
                    .whenComplete((answer, failure) -> {
                        long now = System.nanoTime();
                        if (failure == null) {
                            longestGap.accumulateAndGet(now - lastAnswer.getAndSet(now), Math::max);
                        } else {
                            failed.incrementAndGet();
                        }
                        room.release();
                    });
        }
        room.acquireUninterruptibly(inFlight);
        return (sent - failed.get()) * 1_000_000_000 / (System.nanoTime() - begin) + " "
                + TimeUnit.NANOSECONDS.toMillis(longestGap.get()) + " " + failed;
    }
}
