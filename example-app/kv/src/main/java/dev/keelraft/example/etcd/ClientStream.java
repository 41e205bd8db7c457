package dev.keelraft.example.etcd;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * A stream of requests and responses that the client or the server can end. A stream guards its state, and the calls of its client, with its
 * own monitor.
 *
 * @param <Q> a request
 * @param <R> a response
 */
interface ClientStream<Q, R> extends StreamObserver<Q> {
    /** Returns the client, which must hear nothing after the end. */
    ServerCallStreamObserver<R> client();

    /** Ends the work for the client. Returns false if the stream had ended before. */
    boolean end();

    @Override
    default void onError(Throwable failure) {
        end();
    }

    /** Ends the stream with an error. */
    default void fail(Status status) {
        synchronized (this) {
            if (end()) {
                client().onError(status.asRuntimeException());
            }
        }
    }
}
