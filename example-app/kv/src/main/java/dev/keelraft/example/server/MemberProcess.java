package dev.keelraft.example.server;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a member as the only service of this process, until a signal stops it. For service managers, it behaves like etcd:
 * systemd gets a notice when the member has a leader, and a requested stop is not a failure.
 */
final class MemberProcess {
    private static final Logger LOG = LoggerFactory.getLogger(MemberProcess.class);

    /** Less than the 30 seconds that Kubernetes waits before it kills the process. */
    private static final long STOP_SECONDS = 25;

    private static final long LOOK_MILLIS = 50;

    private MemberProcess() {}

    /**
     * Runs a member until it fails or a signal stops it.
     *
     * @param notifySocket the socket where systemd waits for the notice, or null
     * @param onError ends the process when an {@link Error} has ended the member
     * @return the failure; empty if the member was told to stop
     * @throws ServerFailure if the member cannot start
     */
    static Optional<ServerFailure> run(ServerOptions options, @Nullable String notifySocket, Consumer<Error> onError)
            throws ServerFailure, InterruptedException {
        try (StopSignals signals = new StopSignals()) {
            OptimizingCompiler.yieldToRequests();
            KeelServer server = KeelServer.start(options, onError);
            signals.started();
            // For other signals, such as SIGHUP after a terminal was closed.
            Runtime.getRuntime().addShutdownHook(new Thread(server::close, "keel-shutdown"));
            CompletableFuture<?> end = CompletableFuture.anyOf(server.ended(), signals.first());
            if (notifySocket != null && awaitLeader(server, end)) {
                ReadyNotice.send(notifySocket);
            }
            await(end);
            return stop(server);
        }
    }

    /** Waits for a leader. Returns false if the member ends first. */
    private static boolean awaitLeader(KeelServer server, CompletableFuture<?> end) throws InterruptedException {
        while (!end.isDone() && server.status().leader() == 0) {
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        return !end.isDone();
    }

    private static Optional<ServerFailure> stop(KeelServer server) throws InterruptedException {
        Thread stopping = new Thread(server::close, "keel-stop");
        stopping.setDaemon(true);
        stopping.start();
        stopping.join(TimeUnit.SECONDS.toMillis(STOP_SECONDS));
        if (stopping.isAlive()) {
            LOG.warn(
                    "the member has not stopped within {} s: the process exits now, as in a crash. Start the member"
                            + " again as usual",
                    STOP_SECONDS);
        }
        return server.ended().getNow(Optional.empty());
    }

    private static void await(CompletableFuture<?> end) throws InterruptedException {
        try {
            end.get();
        } catch (ExecutionException e) {
            throw new AssertionError("a server ends with a value", e);
        }
    }
}
