package dev.keelraft.example.etcd;

import com.google.protobuf.Message;
import dev.keelraft.example.etcd.wire.ResponseHeader;
import dev.keelraft.example.kv.CommandCodec;
import dev.keelraft.example.kv.EtcdError;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.RequestValidator;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.Result;
import dev.keelraft.example.kv.wire.Result.OutcomeCase;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The gRPC services for clients, and the code that they share. */
public final class EtcdServices {
    /**
     * The longest message that a server should accept: the longest write plus half a MiB, as in etcd. A client whose
     * write is a little too large then gets etcd's error message, not gRPC's.
     */
    public static final int MAX_INBOUND_MESSAGE_BYTES = RequestValidator.MAX_REQUEST_BYTES + 512 * 1024;

    /** The version of etcd whose API this server has. The suffix tells people that it is not etcd; clients ignore it. */
    public static final String VERSION = "3.6.16+keel";

    /** The default time limit for a request: that of etcd with its default election time-out of one second. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(7);

    /** The threads that make the responses from the results of the backend. */
    public interface Threads {
        /** Returns the executor for the response to the call that is on this thread; the response takes no time to make. */
        Executor ofCall();

        /** Returns the executor for a response that may take time to make. */
        Executor forLongWork();

        /** Runs a short task again and again, with this time in between. */
        void every(Duration pause, Runnable task);
    }

    /** The time after which a quiet watch gets a notice of its progress, as in etcd. */
    public static final Duration DEFAULT_PROGRESS_INTERVAL = Duration.ofMinutes(10);

    private static final Duration SECOND = Duration.ofSeconds(1);

    /** A lease lasts up to this much longer than its time to live. */
    private static final Duration LEASE_STEP = Duration.ofMillis(250);

    private final KeyValueBackend backend;
    private final ClientRoom room;
    private final LeaderNeed leaderNeed;
    private final Threads threads;
    private final Duration timeout;
    private final WatchService watches;
    private final LeaseService leases;
    private final MaintenanceService maintenance;
    private final Turns turns;
    private final ElectionService elections;

    /**
     * Creates the services.
     *
     * @param backend executes the requests
     * @param timeout the time limit for a request; a client can set a shorter one
     */
    public EtcdServices(KeyValueBackend backend, Threads threads, Duration timeout) {
        this.backend = backend;
        this.threads = threads;
        this.timeout = timeout;
        this.room = new ClientRoom(backend.clientBytes());
        this.leaderNeed = new LeaderNeed(backend);
        this.watches = new WatchService(this);
        this.leases = new LeaseService(this);
        this.maintenance = new MaintenanceService(this);
        this.turns = new Turns(this);
        this.elections = new ElectionService(this, turns);
        threads.every(SECOND, watches::tick);
        threads.every(SECOND, leaderNeed::tick);
        threads.every(LEASE_STEP, leases::endLeases);
        threads.every(SECOND, maintenance::tick);
    }

    /**
     * Sets the time after which a quiet watch gets a notice of its progress, if its client wants that.
     *
     * @param interval positive; rounded up to seconds
     */
    public void notifyOfProgress(Duration interval) {
        watches.progressInterval(interval);
    }

    /** Compacts from now on by itself, while this member leads. */
    public void keep(Retention retention) {
        threads.every(SECOND, new AutoCompaction(this, retention)::tick);
    }

    /** Returns the services, to be added to a gRPC server. */
    public List<ServerServiceDefinition> definitions() {
        return Stream.of(
                        new KvService(this).definition(),
                        watches.definition(),
                        leases.definition(),
                        new ClusterService(this).definition(),
                        maintenance.definition(),
                        new AuthService(this).definition(),
                        new LockService(this, turns).definition(),
                        elections.definition(),
                        new HealthService().definition())
                .map(service -> ServerInterceptors.intercept(service, room, leaderNeed))
                .toList();
    }

    /** Returns what answers the calls of all other methods, with the reason why there is none. */
    public static HandlerRegistry missingMethods() {
        return new MissingMethods();
    }

    /** Ends the streams, which have no end of their own: the member stops, and clients go on at another one. */
    public void endStreams() {
        watches.end(EtcdStatus.of(EtcdError.STOPPED));
        leases.end(EtcdStatus.of(EtcdError.STOPPED));
        elections.end(EtcdStatus.of(EtcdError.STOPPED));
    }

    KeyValueBackend backend() {
        return backend;
    }

    ClientRoom room() {
        return room;
    }

    LeaderNeed leaderNeed() {
        return leaderNeed;
    }

    /** Returns the executor that belongs to the call on this thread. */
    Executor executorOfCall() {
        return threads.ofCall();
    }

    /** Returns the deadline of the call that runs on this thread. */
    Deadline deadline() {
        Deadline ours = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
        Deadline clients = Context.current().getDeadline();
        return clients == null ? ours : ours.minimum(clients);
    }

    /** Returns the header for a response from the state at this revision. */
    ResponseHeader header(long revision) {
        ServerStatus status = backend.status();
        return ResponseHeader.newBuilder()
                .setClusterId(status.clusterId())
                .setMemberId(status.memberId())
                .setRevision(revision)
                .setRaftTerm(status.term())
                .build();
    }

    /**
     * Returns the state to read from.
     *
     * @param serializable whether the current state of this member is enough, even if newer writes are missing in it
     */
    CompletableFuture<KeyValueState> state(boolean serializable) {
        return serializable && !backend.isInDoubt()
                ? CompletableFuture.completedFuture(backend.currentState())
                : backend.linearizableState(deadline());
    }

    /** Makes a response from a value of the backend. */
    interface Evaluation<T, R> {
        R evaluate(T value) throws RefusedException;
    }

    /** Makes a response that takes no time, but not on the thread on which the backend completes the future. */
    <T, R> CompletableFuture<R> then(CompletableFuture<T> future, Evaluation<T, R> evaluation) {
        return then(future, evaluation, threads.ofCall());
    }

    /** Makes a response that may have many keys, without delay for other clients. */
    <T, R> CompletableFuture<R> thenAtLength(CompletableFuture<T> future, Evaluation<T, R> evaluation) {
        return then(future, evaluation, threads.forLongWork());
    }

    private static <T, R> CompletableFuture<R> then(
            CompletableFuture<T> future, Evaluation<T, R> evaluation, Executor executor) {
        return future.thenComposeAsync(
                value -> {
                    try {
                        return CompletableFuture.completedFuture(evaluation.evaluate(value));
                    } catch (RefusedException e) {
                        return CompletableFuture.failedFuture(e);
                    }
                },
                executor);
    }

    /**
     * Lets the group execute a command.
     *
     * @param expected what the result must be, unless it is an error
     * @param evaluation makes the response
     */
    <R> CompletableFuture<R> write(Command.Builder command, OutcomeCase expected, Evaluation<Result, R> evaluation) {
        CompletableFuture<Result> written = backend.write(command, deadline());
        return then(written, result -> {
            if (result.hasError()) {
                throw EtcdStatus.of(result.getError()).asRuntimeException();
            }
            if (result.getOutcomeCase() != expected) {
                // The backend must not return a refusal. It is unknown whether the command was executed.
                throw new RefusedException(EtcdError.TIMEOUT);
            }
            return evaluation.evaluate(result);
        });
    }

    /** Returns the descriptor of a method, with etcd's names. */
    static <Q extends Message, R extends Message> MethodDescriptor<Q, R> method(
            String service, String name, Q request, R response) {
        return MethodDescriptor.<Q, R>newBuilder()
                .setType(MethodType.UNARY)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(service, name))
                .setRequestMarshaller(ProtoUtils.marshallerWithRecursionLimit(request, CommandCodec.RECURSION_LIMIT))
                .setResponseMarshaller(ProtoUtils.marshallerWithRecursionLimit(response, CommandCodec.RECURSION_LIMIT))
                .build();
    }

    /** Serves the requests of one gRPC method. */
    interface Method<Q, R> {
        CompletableFuture<R> serve(Q request) throws RefusedException;
    }

    /** Returns a handler that does not block: it answers the client when the future of the method completes. */
    static <Q, R> ServerCallHandler<Q, R> handler(Method<Q, R> method) {
        return ServerCalls.asyncUnaryCall((request, observer) -> {
            CompletableFuture<R> response;
            try {
                response = method.serve(request);
            } catch (RefusedException | RuntimeException e) {
                response = CompletableFuture.failedFuture(e);
            }
            // The new future is ignored: it can only fail if the client is gone.
            var _ = response.whenComplete((value, failure) -> answer(observer, value, failure));
        });
    }

    private static <R> void answer(StreamObserver<R> observer, @Nullable R value, @Nullable Throwable failure) {
        if (failure != null) {
            observer.onError(EtcdStatus.of(failure).asRuntimeException());
        } else if (value != null) {
            observer.onNext(value);
            observer.onCompleted();
        }
    }
}
