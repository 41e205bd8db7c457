package dev.keelraft.host.internal.group;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.state.Command;
import dev.keelraft.host.internal.threads.Clock;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One command of a client on its way: through the {@link Tray}, and then through {@link Writes}. */
public final class Write {
    /** Null for the registration of the session. */
    final @Nullable Command command;

    final long bytes;

    /** The only term whose log may get the command; 0 for any. */
    final long term;

    final long timeoutNanos;
    final CompletableFuture<Object> future;

    /** Who waits for it: the session of a client, or else the calling thread. */
    final long client;

    /** Its neighbour in the tray, and how many were there before it. */
    @Nullable
    Write next;

    int place;

    /** By the {@link Clock}, from when the loop has taken the command. */
    long deadlineNanos;

    /** 0 until the command has a place in the session. */
    long sequence;

    /** The last proposal of the command; null if it has to be proposed. */
    Writes.@Nullable Sending sending;

    /** Whether an earlier proposal may have reached a log. */
    boolean mayBeInOtherLog;

    /** Whether its time is over, and it is still in the log. */
    boolean isAbandoned;

    /**
     * Describes a command of the calling thread.
     *
     * @param bytes about how large it is
     * @param term the only term whose log may get the command; 0 for any
     * @param future gets the result, or a {@link RequestFailedException}
     */
    public Write(
            @Nullable Command command, long bytes, long term, long timeoutNanos, CompletableFuture<Object> future) {
        this.command = command;
        this.bytes = bytes;
        this.term = term;
        this.timeoutNanos = timeoutNanos;
        this.future = future;
        this.client = command == null || command.client() == 0
                ? -Thread.currentThread().threadId()
                : command.client();
    }

    boolean isRegistration() {
        return command == null;
    }

    boolean mayBeExecuted() {
        return mayBeInOtherLog || sending != null;
    }

    boolean isInLog() {
        return sending != null && sending.isInLog;
    }

    void fail(RequestFailure failure) {
        future.completeExceptionally(new RequestFailedException(failure));
    }

    void fail(RequestFailure failure, String detail) {
        future.completeExceptionally(new RequestFailedException(failure, detail));
    }
}
