package dev.keelraft.host.availability;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.RemoteClient;
import dev.keelraft.host.fixtures.SqlitePath;
import dev.keelraft.host.internal.client.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Sends commands and reads, at members and through a remote client, and shows their answers to the {@link History}. */
final class Clients {
    boolean isPaused;

    private final AvailabilityRun run;
    private final RemoteClient remote;
    private int lastCommand;

    Clients(AvailabilityRun run) {
        this.run = run;
        this.remote = new RemoteClient(
                run.network, run.dice, id -> run.server(id).map(Server::service).orElse(null), run::fail);
    }

    /** Sends requests for the rest of the run. */
    void begin() {
        remote.work();
        work();
    }

    private void work() {
        if (!isPaused) {
            History history = run.any(run.histories());
            Server server = run.any(run.servers());
            if (run.sqlite == SqlitePath.DIRECT && history.isOnDisk) {
                queryBesideCommands(server, history);
            }
            var _ = switch (run.dice.nextInt(8)) {
                case 0 -> writeRemotely(history);
                case 1 -> readRemotely(history);
                case 2 -> read(server, history);
                case 3 -> run.dice.chance(250) ? writeMany(server, history) : write(server, history);
                default -> write(server, history);
            };
        }
        run.network.in(run.dice.between(10, 200), this::work);
    }

    /* A host runs one of these in each turn. So it can execute a command while the later ones wait for their thread. */
    private void queryBesideCommands(Server server, History history) {
        int epoch = history.epoch;
        run.network.in(run.dice.between(0, 20), () -> {
            for (int i = 0; i < 3; i++) {
                var _ = at(server, history, group -> group.readLocal(0, Ledger::query))
                        .thenAccept(read -> {
                            if (epoch == history.epoch && !server.isOutsideOfHistory) {
                                history.seen(numberIn(read.value()), read.index());
                            }
                        });
            }
        });
    }

    CompletableFuture<?> write(Server server, History history) {
        return write(history, command -> at(server, history, group -> group.propose(command)));
    }

    /* So many that the group begins batches, and then makes one. */
    private CompletableFuture<?> writeMany(Server server, History history) {
        return CompletableFuture.allOf(Stream.generate(() -> write(server, history))
                .limit(run.dice.between(2, 20))
                .toArray(CompletableFuture<?>[]::new));
    }

    CompletableFuture<?> writeRemotely(History history) {
        return write(history, command -> remote.call(history.group, Request.Kind.COMMAND, command));
    }

    CompletableFuture<?> read(Server server, History history) {
        return read(
                history,
                () -> at(server, history, group -> group.read(Ledger::query)).thenApply(this::numberIn));
    }

    CompletableFuture<?> readRemotely(History history) {
        return read(
                history,
                () -> remote.call(history.group, Request.Kind.READ, new byte[0]).thenApply(this::numberIn));
    }

    CompletableFuture<?> readLocally(Server server, History history) {
        return at(server, history, group -> group.readLocal(0, Ledger::query))
                .thenApply(read -> numberIn(read.value()));
    }

    private int numberIn(byte[] answer) {
        int number = Ledger.numberIn(answer);
        run.require(answer.length == Integer.BYTES, "a state that is known to be wrong answers", () -> "" + number);
        return number;
    }

    private static <T> CompletableFuture<T> at(
            Server server, History history, Function<RaftGroup<? extends Ledger>, CompletableFuture<T>> request) {
        return server.group(history.group)
                .filter(group -> server.hasClients)
                .map(request)
                .orElseGet(() -> CompletableFuture.failedFuture(
                        new RequestFailedException(RequestFailure.NOT_READY, "the group is not started")));
    }

    private CompletableFuture<?> write(History history, Function<byte[], CompletableFuture<byte[]>> send) {
        int command = ++lastCommand;
        int epoch = history.epoch;
        return send.apply(Ledger.bytesOf(command)).whenComplete((answer, thrown) -> {
            Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
            if (thrown == null && epoch == history.epoch) {
                history.answered(command, numberIn(answer));
            } else if (cause instanceof RequestFailedException failed
                    && !failed.failure().mayBeExecuted()) {
                history.refused(command);
            }
        });
    }

    private CompletableFuture<?> read(History history, Supplier<CompletableFuture<Integer>> send) {
        int least = history.answered;
        int epoch = history.epoch;
        return send.get().thenAccept(count -> {
            if (epoch == history.epoch) {
                run.require(count >= least, "a read misses commands", () -> count + " of " + least + " in " + history);
                history.answered = Math.max(history.answered, count);
            }
        });
    }
}
