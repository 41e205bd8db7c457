package dev.keelraft.host.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import bank.Bank;
import dev.keelraft.host.fixtures.Console;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;

/** A {@link BankMember} that can also put load on its own group. */
public final class BankLoad {
    /** About what an account takes in a store, without the name of its owner. */
    private static final int ACCOUNT_BYTES = 45;

    private static final long FIRST_ACCOUNT = 1_000_000_000;

    private final BankMember member;
    private volatile boolean mustStop;
    private CompletableFuture<Object> background = new CompletableFuture<>();

    private BankLoad(BankMember member) {
        this.member = member;
    }

    public static void main(String[] arguments) throws IOException {
        BankMember member = arguments[5].equals(BankMember.Store.SQLITE.name())
                ? new BankMember(arguments, BulkBank::new, (bank, account) -> ((Bank) bank).balance(account))
                : BankMember.of(arguments);
        Console.run(new BankLoad(member)::answer);
    }

    /** Returns how many accounts make a state of so many bytes. */
    static int accountsFor(long bytes, int ownerBytes) {
        return (int) (bytes / (ACCOUNT_BYTES + ownerBytes));
    }

    private static String account(long number) {
        return Long.toString(FIRST_ACCOUNT + number);
    }

    private Object answer(String[] words) {
        SplittableRandom random = new SplittableRandom(1);
        switch (words[0]) {
            case "fill" -> {
                // Random letters, which no store can compress much.
                byte[] owner = new byte[Integer.parseInt(words[2]) * 3 / 4];
                return run(256, Long.parseLong(words[1]), Long.MAX_VALUE, number -> {
                    random.nextBytes(owner);
                    return "open " + account(number) + " 1000000 "
                            + Base64.getEncoder().encodeToString(owner);
                });
            }
            case "bulk" -> {
                long each = BulkBank.ACCOUNTS_PER_COMMAND;
                return run(
                        8,
                        Long.MAX_VALUE,
                        sent -> sent * each < Long.parseLong(words[1]),
                        sent -> member.group()
                                .propose(BulkBank.open(
                                        FIRST_ACCOUNT + sent * each, Integer.parseInt(words[2]), random)));
            }
            case "transfers" -> {
                int accounts = Integer.parseInt(words[1]);
                return run(
                        Integer.parseInt(words[2]),
                        Long.MAX_VALUE,
                        TimeUnit.SECONDS.toNanos(Long.parseLong(words[3])),
                        number -> transfer(random, accounts));
            }
            case "begin" -> {
                background = CompletableFuture.supplyAsync(() -> answer(Arrays.copyOfRange(words, 1, words.length)));
                return "";
            }
            case "stop" -> {
                mustStop = true;
                return background.join();
            }
            default -> {
                return member.answer(words);
            }
        }
    }

    private String run(int inFlight, long commands, long nanos, LongFunction<String> command) {
        mustStop = false;
        return run(
                inFlight,
                nanos,
                sent -> sent < commands && !mustStop,
                sent -> member.group().propose(command.apply(sent).getBytes(UTF_8)));
    }

    /** Returns a transfer between two of so many accounts. */
    private static String transfer(SplittableRandom random, int accounts) {
        return "transfer " + account(random.nextInt(accounts)) + " " + account(random.nextInt(accounts)) + " 1";
    }

    /** Returns the commands a second, the longest time between two answers in milliseconds, and how many commands have failed. */
    private static String run(
            int inFlight, long nanos, LongPredicate goesOn, LongFunction<CompletableFuture<?>> proposal) {
        Semaphore room = new Semaphore(inFlight);
        long begin = System.nanoTime();
        AtomicLong lastAnswer = new AtomicLong(begin);
        AtomicLong longestGap = new AtomicLong();
        AtomicLong failed = new AtomicLong();
        Set<String> causes = ConcurrentHashMap.newKeySet();
        long sent = 0;
        while (goesOn.test(sent) && System.nanoTime() - begin < nanos) {
            room.acquireUninterruptibly();
            var _ = proposal.apply(sent++).whenComplete((answer, failure) -> {
                long now = System.nanoTime();
                if (answer instanceof byte[] bytes && new String(bytes, UTF_8).startsWith("error")) {
                    failed.incrementAndGet();
                } else if (failure == null) {
                    longestGap.accumulateAndGet(now - lastAnswer.getAndSet(now), Math::max);
                } else {
                    failed.incrementAndGet();
                    if (causes.add(String.valueOf(failure.getMessage()))) {
                        System.err.println("a command has failed: " + failure.getMessage());
                    }
                }
                room.release();
            });
        }
        room.acquireUninterruptibly(inFlight);
        return (sent - failed.get()) * 1_000_000_000 / (System.nanoTime() - begin) + " "
                + TimeUnit.NANOSECONDS.toMillis(longestGap.get()) + " " + failed;
    }
}
