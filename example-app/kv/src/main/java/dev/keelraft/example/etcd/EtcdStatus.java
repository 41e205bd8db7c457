package dev.keelraft.example.etcd;

import dev.keelraft.example.kv.EtcdError;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.wire.ErrorStatus;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts errors to the gRPC status that a client gets. */
public final class EtcdStatus {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdStatus.class);

    private EtcdStatus() {}

    /** Returns the status with the code and the text of an error. */
    public static Status of(EtcdError error) {
        return Status.fromCodeValue(error.code()).withDescription(error.text());
    }

    /** Returns the status for an error in a result. */
    static Status of(ErrorStatus error) {
        return Status.fromCodeValue(error.getCode()).withDescription(error.getText());
    }

    /**
     * Returns the status for the failure of a future. Logs an unexpected failure, of which the client gets only the
     * name of the exception.
     */
    static Status of(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof RefusedException refused) {
            return of(refused.error());
        }
        if (cause instanceof StatusException status) {
            return status.getStatus();
        }
        if (cause instanceof StatusRuntimeException status) {
            return status.getStatus();
        }
        LOG.error("a request failed with an unexpected exception", cause);
        return Status.INTERNAL.withDescription("keel: " + cause.getClass().getSimpleName());
    }
}
