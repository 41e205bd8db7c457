package dev.keelraft.groups.compare;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** One request to a {@link Server}. It can be sent again after its answer. */
final class Call {
    /** So many causes of failures go to the output of the process. */
    private static final AtomicInteger UNPRINTED = new AtomicInteger(20);

    int group;

    /** Whether its sender does not know where the group runs, as a server that takes requests on each process. */
    boolean isAnywhere;

    /** When the request is due. */
    long nanos;

    int failures;
    boolean isDone;

    /** Whether the last failure has certainly had no effect. */
    boolean isRefused;

    /** The number of commands that the group has applied. */
    long count;

    private final Consumer<Call> onAnswer;

    Call(Consumer<Call> onAnswer) {
        this.onAnswer = onAnswer;
    }

    /** Sends a write, or a read if the command is empty. */
    void send(Server server, byte[] command) {
        if (command.length == 0) {
            server.read(this);
        } else {
            server.write(this, command);
        }
    }

    void succeed(long applied) {
        isDone = true;
        count = applied;
        onAnswer.accept(this);
    }

    /** Ends a request that has had no effect. */
    void refuse(Object cause) {
        isRefused = true;
        endWithFailure(cause);
    }

    /** Ends a request that may still take effect. */
    void fail(Object cause) {
        isRefused = false;
        endWithFailure(cause);
    }

    private void endWithFailure(Object cause) {
        if (UNPRINTED.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            System.err.println("a request to group " + group + " has failed: " + cause);
        }
        isDone = false;
        onAnswer.accept(this);
    }
}
