package dev.keelraft.example.peer;

import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Describes failed calls for logs and errors. */
final class Reasons {
    private Reasons() {}

    /** Returns whether a restart or a removal of a member explains the end of a call. */
    static boolean isRoutine(Status status) {
        return isBrokenConnection(status)
                || status.getCode() == Status.Code.CANCELLED
                || status.getCode() == Status.Code.FAILED_PRECONDITION;
    }

    /** Returns whether a call has ended because the connection has failed, or the peer is closing. */
    static boolean isBrokenConnection(Status status) {
        return status.getCode() == Status.Code.UNAVAILABLE || status.getCause() instanceof IOException;
    }

    /** Returns the description and the innermost cause, because gRPC's own "io exception" does not say what is wrong. */
    static String of(Status status) {
        String text = status.getDescription() == null
                ? status.getCode().toString()
                : status.getCode() + ": " + status.getDescription();
        @Nullable Throwable cause = status.getCause();
        while (cause != null && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause == null ? text : text + ": " + cause.getMessage();
    }
}
