package dev.keelraft.example.etcd;

import dev.keelraft.example.kv.EtcdError;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Sends clients away that do not want to be served by a member without a leader, so that they can go to another member. They say so with the
 * metadata {@code hasleader}.
 *
 * <p>A member that has just started lets their streams wait for its first leader. etcd accepts no connection during that time.
 */
final class LeaderNeed implements ServerInterceptor {
    static final Metadata.Key<String> HAS_LEADER = Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /** After how many seconds without a leader open streams end, as in etcd. An election takes less. */
    private static final int LEADERLESS_TICKS = 3;

    /** For how many seconds after the start streams wait for the first leader. */
    static final int FIRST_TICKS = 30;

    private static final Context.Key<Boolean> NEEDS_LEADER = Context.keyWithDefault("hasleader", false);

    private final KeyValueBackend backend;
    private final Set<Consumer<Status>> streams = ConcurrentHashMap.newKeySet();
    private volatile boolean isStarting = true;
    private int leaderlessTicks;

    LeaderNeed(KeyValueBackend backend) {
        this.backend = backend;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (!"true".equals(headers.get(HAS_LEADER))) {
            return next.startCall(call, headers);
        }
        boolean isStream = !call.getMethodDescriptor().getType().serverSendsOneMessage();
        if (!hasLeader() && !(isStream && isStarting)) {
            call.close(EtcdStatus.of(EtcdError.NO_LEADER), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return Contexts.interceptCall(Context.current().withValue(NEEDS_LEADER, true), call, headers, next);
    }

    private boolean hasLeader() {
        boolean hasLeader = backend.status().leader() != 0;
        if (hasLeader && isStarting) {
            isStarting = false;
        }
        return hasLeader;
    }

    /** Notes how to end the stream that begins on this thread, if its client needs a leader. */
    void guard(Consumer<Status> end) {
        if (NEEDS_LEADER.get()) {
            streams.add(end);
            Context.current().addListener(closed -> streams.remove(end), Runnable::run);
        }
    }

    /** Lets a second pass. */
    void tick() {
        leaderlessTicks = hasLeader() ? 0 : leaderlessTicks + 1;
        if (leaderlessTicks >= (isStarting ? FIRST_TICKS : LEADERLESS_TICKS)) {
            isStarting = false;
            streams.forEach(end -> end.accept(EtcdStatus.of(EtcdError.NO_LEADER)));
        }
    }
}
