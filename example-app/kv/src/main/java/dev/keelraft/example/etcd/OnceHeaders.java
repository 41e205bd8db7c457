package dev.keelraft.example.etcd;

import dev.keelraft.example.kv.wire.Once;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the metadata with which a client asks that a write is executed once, however often the client sends it: {@code keel-lease}, a lease
 * of the client; {@code keel-command}, the number of the write; and optionally {@code keel-acknowledged}, a number below which the client has
 * all results.
 */
final class OnceHeaders implements ServerInterceptor {
    private static final Context.Key<Once> ONCE = Context.key("keel-once");
    private static final Metadata.Key<String> LEASE = Metadata.Key.of("keel-lease", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> COMMAND =
            Metadata.Key.of("keel-command", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> ACKNOWLEDGED =
            Metadata.Key.of("keel-acknowledged", Metadata.ASCII_STRING_MARSHALLER);

    /** Returns what the client of the current call has asked for, or null. */
    static @Nullable Once ofCall() {
        return ONCE.get();
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String lease = headers.get(LEASE);
        String command = headers.get(COMMAND);
        if (lease == null && command == null) {
            return next.startCall(call, headers);
        }
        try {
            Once once = Once.newBuilder()
                    .setLease(number(LEASE, lease, id -> id != 0))
                    .setNumber(number(COMMAND, command, number -> number > 0))
                    .setAcknowledgedBelow(
                            headers.containsKey(ACKNOWLEDGED)
                                    ? number(ACKNOWLEDGED, headers.get(ACKNOWLEDGED), number -> number >= 0)
                                    : 0)
                    .build();
            return Contexts.interceptCall(Context.current().withValue(ONCE, once), call, headers, next);
        } catch (IllegalArgumentException e) {
            call.close(Status.INVALID_ARGUMENT.withDescription(e.getMessage()), new Metadata());
            return new ServerCall.Listener<>() {};
        }
    }

    private static long number(Metadata.Key<String> name, @Nullable String text, LongPredicate isValid) {
        try {
            long number = Long.parseLong(String.valueOf(text).strip());
            if (isValid.test(number)) {
                return number;
            }
        } catch (NumberFormatException e) {
            // Reported below.
        }
        throw new IllegalArgumentException("keel: the metadata " + name.originalName()
                + " must be a decimal number of at least 1; keel-lease and keel-command must be used together");
    }
}
