package dev.keelraft.example.etcd;

import com.google.protobuf.MessageLite;
import dev.keelraft.example.kv.EtcdError;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.concurrent.atomic.AtomicLong;

/** The part of the heap for the open calls and the watches of all clients. A call that does not fit is refused as one of too many. */
final class ClientRoom implements ServerInterceptor {
    /** The approximate memory of an open call without its request. */
    private static final long CALL_BYTES = 2 << 10;

    private final AtomicLong free;

    ClientRoom(long bytes) {
        free = new AtomicLong(bytes);
    }

    /** Takes some of the room, or returns false if there is not enough. */
    boolean take(long bytes) {
        if (free.addAndGet(-bytes) < 0) {
            give(bytes);
            return false;
        }
        return true;
    }

    /** Gives room back. */
    void give(long bytes) {
        free.addAndGet(bytes);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (!take(CALL_BYTES)) {
            refuse(call);
            return new ServerCall.Listener<>() {};
        }
        return new Counted<>(call, next.startCall(call, headers));
    }

    private static void refuse(ServerCall<?, ?> call) {
        call.close(EtcdStatus.of(EtcdError.TOO_MANY_REQUESTS), new Metadata());
    }

    /** Counts the request of a call until the call ends. gRPC calls one method at a time. */
    private final class Counted<Q> extends SimpleForwardingServerCallListener<Q> {
        /** A smaller request is counted with its call. */
        private static final int SMALL_BYTES = 512;

        private final ServerCall<Q, ?> call;
        private long taken = CALL_BYTES;
        private boolean isRefused;

        Counted(ServerCall<Q, ?> call, ServerCall.Listener<Q> next) {
            super(next);
            this.call = call;
        }

        @Override
        public void onMessage(Q request) {
            // A stream does not keep its requests.
            boolean isKept = call.getMethodDescriptor().getType().clientSendsOneMessage();
            int bytes = isKept && request instanceof MessageLite message ? message.getSerializedSize() : 0;
            if (isRefused) {
                return;
            }
            if (bytes > SMALL_BYTES) {
                isRefused = !take(bytes);
                if (isRefused) {
                    refuse(call);
                    return;
                }
                taken += bytes;
            }
            super.onMessage(request);
        }

        @Override
        public void onHalfClose() {
            if (!isRefused) {
                super.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            give(taken);
            super.onCancel();
        }

        @Override
        public void onComplete() {
            give(taken);
            super.onComplete();
        }
    }
}
