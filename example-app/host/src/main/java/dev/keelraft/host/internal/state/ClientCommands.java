package dev.keelraft.host.internal.state;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** Executes each command in the session of a client once, and tells the client what has become of it. */
/*
 * A result in the table, and for the member that has proposed the command:
 *   nothing                    the session is unknown, or has acknowledged the number
 *   EXECUTED, the answer       of a client with one command at a time. The table has the fingerprint of the last one
 *   MARKED, CRC-32C, answer    of a client with many commands at a time
 *   MISUSED, or FULL           not executed
 */
public final class ClientCommands {
    private static final byte EXECUTED = 1;
    private static final byte MISUSED = 2;
    private static final byte FULL = 3;
    private static final byte MARKED = 4;
    private static final int MARK_BYTES = 1 + Integer.BYTES;

    private ClientCommands() {}

    /**
     * Returns the result of a command, which is executed unless a copy of it was.
     *
     * @param isOneOfMany false if the client has one command at a time
     * @param execution executes the command, and returns its answer
     */
    static byte[] once(
            SessionTable clients,
            CommandName name,
            boolean isOneOfMany,
            long index,
            ByteBuffer command,
            Supplier<byte[]> execution) {
        SessionTable.Verdict verdict = clients.verdict(name);
        CRC32C crc = new CRC32C();
        crc.update(command.duplicate());
        int fingerprint = (int) crc.getValue();
        byte[] known = verdict.result();
        if (known != null) {
            boolean isOther = known[0] == MARKED
                    ? ByteBuffer.wrap(known).getInt(1) != fingerprint
                    : clients.isOtherCommand(name, fingerprint);
            return isOther ? new byte[] {MISUSED} : known;
        }
        if (!verdict.mustExecute()) {
            return verdict.kind() == Outcome.Kind.SESSION_FULL ? new byte[] {FULL} : new byte[0];
        }
        byte[] answer = execution.get();
        ByteBuffer result = isOneOfMany
                ? ByteBuffer.allocate(MARK_BYTES + answer.length).put(MARKED).putInt(fingerprint)
                : ByteBuffer.allocate(1 + answer.length).put(EXECUTED);
        clients.executed(name, index, result.put(answer).array());
        if (!isOneOfMany) {
            clients.keepFingerprint(name, fingerprint);
        }
        return result.array();
    }

    /** Returns the answer in a result, or the reason why there is none. */
    public static CompletableFuture<byte[]> answerIn(byte[] result, long session, long number) {
        return switch (result.length == 0 ? 0 : result[0]) {
            case EXECUTED -> CompletableFuture.completedFuture(Arrays.copyOfRange(result, 1, result.length));
            case MARKED -> CompletableFuture.completedFuture(Arrays.copyOfRange(result, MARK_BYTES, result.length));
            case MISUSED ->
                CompletableFuture.failedFuture(
                        new IllegalArgumentException(
                                "session " + session + " has used the number " + number
                                        + " for another command, so this one is not executed: give each command a higher number"));
            case FULL ->
                CompletableFuture.failedFuture(new RequestFailedException(
                        RequestFailure.TOO_MANY_REQUESTS,
                        "session " + session + " holds too many answers that are not acknowledged"));
            default -> CompletableFuture.failedFuture(new RequestFailedException(RequestFailure.SESSION_EXPIRED));
        };
    }
}
