package dev.keelraft.host.careless;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.client.Calls;
import dev.keelraft.host.internal.client.Request;
import dev.keelraft.host.internal.client.Service;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The {@link Calls} of a client in another process, with a connection to each member that breaks now and then. */
final class RemoteClient implements Calls.Wire {
    private static final int MOST_MEMBERS = 64;
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final CarelessRun run;
    private final Calls calls;

    /** The service at the other end of each connection that is up. Connection 0 is that to member 1. */
    private final Map<Integer, Service> connected = new TreeMap<>();

    /** How often each connection has changed. What was sent before is lost. */
    private final int[] changes = new int[MOST_MEMBERS];

    RemoteClient(CarelessRun run) {
        this.run = run;
        this.calls = new Calls(this, () -> TimeUnit.MILLISECONDS.toNanos(run.network.millis()), 1 << 20);
    }

    /** Connects, disconnects and repeats, for the rest of the run. */
    void work() {
        for (int connection = 0; connection < MOST_MEMBERS; connection++) {
            VirtualMember member = run.members.get(connection + 1L);
            // A member that is cut off from the others still has its clients.
            Service service = member != null && member.isUp() && !member.isGivenUp && !run.dice.chance(10)
                    ? member.service
                    : null;
            if (service != connected.get(connection)) {
                connected.compute(connection, (any, old) -> service);
                changes[connection]++;
                calls.lost(connection);
            }
        }
        calls.tick();
        run.network.in(100, this::work);
    }

    CompletableFuture<byte[]> call(long group, Request.Kind kind, byte[] data) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        calls.add(group, kind, data, TIMEOUT, answer);
        run.network.in(
                TIMEOUT.toMillis() + 200,
                () -> run.require(answer.isDone(), "a request of a client has no answer in time"));
        var unused = answer.whenComplete((result, failure) -> {
            if (failure instanceof RequestFailedException e
                    && e.failure() == RequestFailure.SESSION_EXPIRED
                    && run.dice.chance(300)) {
                calls.renewSession(group);
            } else if (run.dice.chance(10)) {
                calls.closeSession(group, TIMEOUT, new CompletableFuture<>());
            }
        });
        return answer;
    }

    @Override
    public int count() {
        return MOST_MEMBERS;
    }

    @Override
    public long memberAt(int connection) {
        return connected.containsKey(connection) ? connection + 1 : 0;
    }

    @Override
    public boolean send(int connection, Request request) {
        Service service = connected.get(connection);
        if (service == null) {
            return false;
        }
        int before = changes[connection];
        // A request can arrive long after its connection has ended.
        run.network.in(
                run.dice.chance(20) ? run.dice.between(1, 2_500) : run.dice.between(1, 10),
                () -> service.answer(
                        request,
                        answer -> run.network.in(run.dice.between(1, 10), () -> {
                            if (changes[connection] == before) {
                                calls.answered(connection, answer);
                            }
                        })));
        return true;
    }

    @Override
    public String troubles() {
        return "";
    }

    @Override
    public boolean isRefused() {
        return false;
    }
}
