package dev.keelraft.host.careless;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.Leadership;
import dev.keelraft.host.LocalRead;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.RemoteClient;
import dev.keelraft.host.internal.client.Request;
import dev.keelraft.host.internal.client.Service;
import dev.keelraft.testkit.Dice;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends commands and reads all the time, makes the wrong calls, and tells the {@link History} each answer. */
final class CarelessClients {
    final RemoteClient remote;
    private final CarelessRun run;
    private final Dice dice;
    private final byte[] reused = new byte[Long.BYTES];

    CarelessClients(CarelessRun run) {
        this.run = run;
        this.dice = run.dice;
        this.remote = new RemoteClient(run.network, run.dice, this::serviceAt, problem -> run.require(false, problem));
    }

    /* A member that is cut off from the others still has its clients. A connection breaks now and then. */
    private @Nullable Service serviceAt(long id) {
        VirtualMember member = run.members.get(id);
        return member != null && member.isUp() && !member.isGivenUp && !dice.chance(10) ? member.service : null;
    }

    /** Sends a few requests now and then, until the run says that it is enough. */
    void work() {
        run.anyRunning().filter(any -> !run.isCalm).ifPresent(member -> {
            long group = run.anyGroup();
            for (int left = dice.between(1, 3); left > 0; left--) {
                var _ = switch (dice.nextInt(12)) {
                    case 0 -> read(member, group);
                    case 1 -> awaitChange(member, group);
                    case 2 -> readLocal(member, group);
                    case 3 -> checkHealth(member, group);
                    case 4 -> readRemotely(group);
                    case 5, 6, 7 -> writeRemotely(group);
                    default -> write(member, group);
                };
            }
        });
        if (run.hasClients) {
            run.network.in(dice.between(20, 400), this::work);
        }
    }

    CompletableFuture<?> write(VirtualMember member, long group) {
        long command = run.history(group).next();
        boolean isSilent = run.mistakes.contains(Mistake.ANSWERS_NULL) && dice.chance(100);
        byte[] bytes = isSilent
                ? new byte[CarelessCounter.SILENT_BYTES]
                : run.mistakes.contains(Mistake.REUSES_COMMAND_ARRAY) ? reused : new byte[Long.BYTES];
        ByteBuffer.wrap(bytes).putLong(command);
        return written(member, group, command, member.group(group).propose(bytes));
    }

    private CompletableFuture<?> written(
            VirtualMember member, long group, long command, CompletableFuture<byte[]> future) {
        return follow(member, future, noteAnswer(group, command));
    }

    private BiConsumer<byte[], @Nullable Throwable> noteAnswer(long group, long command) {
        History history = run.history(group);
        return (answer, failure) -> {
            if (failure == null && answer.length > 0) {
                history.answered(command, ByteBuffer.wrap(answer).getLong());
                if (run.mistakes.contains(Mistake.CHANGES_ANSWERS)) {
                    Arrays.fill(answer, (byte) 7);
                }
            } else if (failure != null
                    && !(failure instanceof RequestFailedException e
                            && e.failure().mayBeExecuted())) {
                history.refused(command);
            }
        };
    }

    static byte[] bytesOf(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    private CompletableFuture<?> writeRemotely(long group) {
        long command = run.history(group).next();
        return remote.call(group, Request.Kind.COMMAND, bytesOf(command)).whenComplete(noteAnswer(group, command));
    }

    private CompletableFuture<?> readRemotely(long group) {
        LongConsumer check = run.history(group).read();
        return remote.call(group, Request.Kind.READ, new byte[0])
                .thenAccept(count -> check.accept(ByteBuffer.wrap(count).getLong()));
    }

    /* Some waits are cancelled, and some have a query that fails only after the change. */
    private CompletableFuture<?> awaitChange(VirtualMember member, long group) {
        History history = run.history(group);
        long known = history.highestTold();
        LongConsumer check = history.read();
        Duration timeout = Duration.ofMillis(dice.between(0, 2_000) - 100);
        long end = run.network.millis() + timeout.toMillis();
        LongConsumer take = check.andThen(count ->
                history.require(count != known || run.network.millis() >= end, "a wait ends early, without a change"));
        CompletableFuture<?> wait;
        if (dice.nextBoolean()) {
            CompletableFuture<byte[]> remotely = remote.awaitChange(group, bytesOf(known), timeout);
            var _ = remotely.thenAccept(
                    count -> take.accept(ByteBuffer.wrap(count).getLong()));
            wait = remotely;
        } else {
            boolean fails = run.mistakes.contains(Mistake.QUERY_THROWS_ERROR) && dice.nextBoolean();
            CompletableFuture<Long> locally = member.group(group)
                    .withTimeout(timeout)
                    .awaitChange(
                            counter -> {
                                if (fails && counter.count() != known) {
                                    throw Mistake.thrown(dice, true);
                                }
                                return counter.count();
                            },
                            known);
            member.requests.add(locally);
            var _ = locally.thenAccept(take::accept);
            wait = locally;
        }
        if (dice.chance(200)) {
            run.network.in(dice.between(0, 200), () -> wait.cancel(true));
        }
        return wait;
    }

    private CompletableFuture<?> readLocal(VirtualMember member, long group) {
        History history = run.history(group);
        LocalRead<Long> last = history.lastLocalRead;
        return follow(member, member.group(group).readLocal(last.index(), CarelessCounter::count), (read, failure) -> {
            if (failure == null) {
                history.require(read.value() >= last.value(), "a local read gives " + read + " after " + last);
                history.lastLocalRead = read;
            }
        });
    }

    /* A member that is ready has all that a client was told before. */
    private CompletableFuture<?> checkHealth(VirtualMember member, long id) {
        RaftGroup<? extends CarelessCounter> group = member.group(id);
        LongConsumer check = run.history(id).read();
        return follow(member, group.health(), (health, failure) -> {
            run.require(failure == null, "the health fails with " + failure);
            if (failure == null && health.isReady()) {
                var _ = group.readLocal(0, CarelessCounter::count).thenAccept(read -> check.accept(read.value()));
            }
        });
    }

    /** The job of a leader: proposes now and then, also for a while after its term. */
    void lead(VirtualMember member, long group, Leadership lead) {
        run.history(group).jobBegins(lead.fence());
        run.sometimesThrow(Mistake.JOB_THROWS, 300);
        proposeAsLeader(member, group, lead, member.host());
    }

    private void proposeAsLeader(VirtualMember member, long group, Leadership lead, RaftHost host) {
        if (!member.isUp() || member.host() != host || !run.hasClients || (lead.isOver() && dice.nextBoolean())) {
            return;
        }
        if (!run.isCalm) {
            long command = run.history(group).nextOf(lead.fence());
            var _ = written(member, group, command, lead.propose(bytesOf(command)));
        }
        run.network.in(dice.between(100, 1_500), () -> proposeAsLeader(member, group, lead, host));
    }

    CompletableFuture<?> read(VirtualMember member, long group) {
        LongConsumer check = run.history(group).read();
        return follow(member, member.group(group).read(CarelessCounter::count), (count, failure) -> {
            if (failure == null) {
                check.accept(count);
            }
        });
    }

    private <T> CompletableFuture<?> follow(
            VirtualMember member, CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> then) {
        member.requests.removeIf(CompletableFuture::isDone);
        member.requests.add(future);
        return future.whenComplete((value, failure) ->
                then.accept(value, failure instanceof CompletionException ? failure.getCause() : failure));
    }

    /** Makes a mistake in a call or in a callback. */
    void make(Mistake mistake, VirtualMember member, long id) {
        RaftGroup<? extends CarelessCounter> group = member.group(id);
        CarelessCounter.Traps traps = member.traps(id);
        switch (mistake) {
            case APPLY_THROWS_EXCEPTION, APPLY_THROWS_ERROR ->
                traps.inApply.add(() -> {
                    throw Mistake.thrown(dice, mistake == Mistake.APPLY_THROWS_ERROR);
                });
            case APPLY_WAITS -> traps.inApply.add(() -> waitOnHostThread(member.group(id)));
            case SNAPSHOT_CODE_THROWS ->
                throwInOne(List.of(traps.inSnapshot, traps.inWriter, traps.inRestore, traps.inRelease));
            case STORE_CODE_THROWS ->
                throwInOne(List.of(traps.inOpener, traps.inRows, traps.inCommit, traps.inSync, traps.inClose));
            case DIGEST_OR_MIGRATION_THROWS -> throwInOne(List.of(traps.inDigest, traps.inMigration));
            case QUERY_THROWS_ERROR ->
                mustFail(member, "careless", () -> group.read(counter -> Mistake.thrown(dice, true)));
            case QUERY_WAITS -> mustFail(member, "must not wait", () -> group.read(counter -> waitOnHostThread(group)));
            case CALLBACK_CLOSES_HOST -> closeInCallback(member, id);
            case ADDRESS_WITHOUT_PORT ->
                mustFail(member, "invalid address", () -> group.add(dice.nextBoolean() ? 99 : member.id, "no-port"));
            case INVALID_MEMBER ->
                mustFail(member, "id", () -> switch (dice.nextInt(3)) {
                    case 0 -> group.add(-dice.nextInt(3), "nobody:1");
                    case 1 -> group.remove(0);
                    default -> group.replace(member.id, member.id, member.address);
                });
            case BIG_COMMAND -> proposeBig(member, id);
            case NUMBER_USED_AGAIN -> useNumberAgain(member, id);
            case STARTS_RUNNING_GROUP -> {
                if (!group.ended().isDone()) {
                    assertThatThrownBy(() -> member.host()
                                    .group(id, () -> new CarelessCounter(run.history(id), Set.of(), traps), Map.of()))
                            .hasMessageContaining("runs on this member already");
                }
            }
            default -> throw new IllegalArgumentException("no client makes " + mistake);
        }
    }

    private void throwInOne(List<Queue<Runnable>> places) {
        places.get(dice.nextInt(places.size())).add(() -> {
            throw Mistake.thrown(dice, dice.nextBoolean());
        });
    }

    /* With a limit, so that a host which does not refuse the wait does not hang the test. */
    private static Long waitOnHostThread(RaftGroup<? extends CarelessCounter> group) {
        try {
            return group.read(CarelessCounter::count).get(1, TimeUnit.MILLISECONDS);
        } catch (IllegalStateException refusal) {
            throw new IllegalStateException("careless: " + refusal.getMessage(), refusal);
        } catch (ExecutionException e) {
            throw new IllegalStateException("careless: must not wait", e);
        } catch (InterruptedException | TimeoutException e) {
            throw new IllegalStateException("the host has let its own thread wait", e);
        }
    }

    private void closeInCallback(VirtualMember member, long group) {
        RaftHost host = member.host();
        if (dice.nextBoolean()) {
            member.traps(group).inApply.add(() -> {
                // A process that was killed does nothing more.
                if (member.isUp() && member.host() == host) {
                    host.close();
                }
            });
        } else {
            var _ = write(member, group).thenRun(host::close);
        }
    }

    /** Makes a call that must fail with a text, unless it fails for a reason that any request can meet. */
    private void mustFail(VirtualMember member, String text, Supplier<CompletableFuture<?>> call) {
        CompletableFuture<?> future;
        try {
            future = call.get();
        } catch (IllegalArgumentException e) {
            future = CompletableFuture.failedFuture(e);
        }
        var _ = follow(
                member,
                future,
                (value, failure) -> run.require(
                        failure instanceof RequestFailedException
                                || String.valueOf(failure).contains(text),
                        "a wrong call gives " + (failure == null ? value : failure) + ", and not \"" + text + "\""));
    }

    private void proposeBig(VirtualMember member, long group) {
        // Too large for the transport, for the log, and for all queues.
        int size = dice.chance(50) ? 70 << 20 : dice.nextBoolean() ? CarelessRun.MAX_MESSAGE_BYTES : 2 << 20;
        var _ = follow(
                member,
                member.group(group).propose(new byte[size]),
                (answer, failure) -> run.require(
                        failure instanceof RequestFailedException e
                                && (size < 70 << 20 || e.failure() == RequestFailure.TOO_LARGE),
                        "a command of " + size + " bytes gives " + failure));
    }

    private void useNumberAgain(VirtualMember member, long id) {
        RaftGroup<? extends CarelessCounter> group = member.group(id);
        var _ = group.openSession().thenAccept(session -> {
            for (int i = 0; i < 2; i++) {
                long command = run.history(id).next();
                var ignored = written(member, id, command, group.propose(session, 1, bytesOf(command)));
            }
        });
    }
}
