package dev.keelraft.simulator;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.testkit.internal.UserBytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;

/** One client for each command. It opens a session, and repeats the command at any member until it has the answer. */
final class Clients {
    private static final int PAUSE_MILLIS = 200;

    /** Tells the end of a client's command from that of an entry of the host. */
    private static final int MARK = 0x6b65656c;

    private static final int END_BYTES = 2 * Integer.BYTES;

    /** Where in the order of all commands one was executed, and with which answer. */
    private record Execution(int count, byte[] answer) {}

    private final Run<?> run;
    private final Map<Integer, Execution> executions = new HashMap<>();
    private int begun;
    private int answered;

    Clients(Run<?> run) {
        this.run = run;
    }

    /** Returns a command without the number at its end. Those of a leader's job have none. */
    static byte[] commandOf(byte[] numbered) {
        return numberOf(numbered) == 0 ? numbered : Arrays.copyOf(numbered, numbered.length - END_BYTES);
    }

    /** Returns the number at the end of a command or an entry; 0 if it has none. */
    static int numberOf(byte[] data) {
        ByteBuffer in = ByteBuffer.wrap(data);
        return data.length >= END_BYTES && in.getInt(data.length - END_BYTES) == MARK
                ? in.getInt(data.length - Integer.BYTES)
                : 0;
    }

    /** Sends a command, first to the member in a place. */
    void send(byte[] command, int place) {
        int number = ++begun;
        byte[] numbered = ByteBuffer.allocate(command.length + END_BYTES)
                .put(command)
                .putInt(MARK)
                .putInt(number)
                .array();
        repeat(
                place,
                RaftGroup::openSession,
                session -> repeat(
                        place, group -> group.propose(session, 1, numbered), answer -> answered(number, answer)));
    }

    private <T> void repeat(int place, Function<RaftGroup<?>, CompletableFuture<T>> request, Consumer<T> then) {
        CompletableFuture<T> answer = run.groupAt(place)
                .map(request)
                .orElseGet(() -> CompletableFuture.failedFuture(new RequestFailedException(RequestFailure.STOPPED)));
        var _ = answer.whenComplete((value, failure) -> {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (failure == null) {
                run.network.in(0, () -> then.accept(value));
            } else if (cause instanceof RequestFailedException e && e.failure() != RequestFailure.TOO_LARGE) {
                run.network.in(PAUSE_MILLIS, () -> repeat((place + 1) % Run.MEMBERS, request, then));
            } else {
                run.found(new Problem("a command is refused", String.valueOf(cause), cause), 0);
            }
        });
    }

    /** Notes that a member has executed a command. */
    void executed(byte[] numbered, int count, byte[] answer) {
        Execution first = executions.putIfAbsent(numberOf(numbered), new Execution(count, answer));
        if (numberOf(numbered) != 0 && first != null && first.count != count) {
            throw new Problem("a command is executed twice", UserBytes.textOf(commandOf(numbered)));
        }
    }

    private void answered(int number, byte[] answer) {
        answered++;
        Execution execution = executions.get(number);
        if (execution == null || !Arrays.equals(execution.answer, answer)) {
            run.found(
                    new Problem("a client gets an answer that its command has not given", UserBytes.textOf(answer)), 0);
        }
    }

    boolean allHaveAnswers() {
        return answered == begun;
    }
}
