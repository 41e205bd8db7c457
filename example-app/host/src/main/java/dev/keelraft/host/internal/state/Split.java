package dev.keelraft.host.internal.state;

import dev.keelraft.host.SplitOff;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What has become of a split.
 *
 * @param result what the session keeps for the proposer
 * @param part null unless a group begins
 */
public record Split(byte[] result, @Nullable SplitOff<ReplicatedState> part) {
    private static final byte EXECUTED = 1;
    private static final byte SAME_OBJECT = 2;

    static final Split UNSUPPORTED = new Split(new byte[0], null);
    static final Split REFUSED = new Split(new byte[] {0}, null);
    static final Split MISUSED = new Split(new byte[] {SAME_OBJECT}, null);

    static Split of(long group, ReplicatedState part) {
        return new Split(new byte[] {EXECUTED}, new SplitOff<>(group, part));
    }

    /** Returns whether a result says that a group has begun. */
    public static boolean hasBegunGroup(byte[] result) {
        return result.length > 0 && result[0] == EXECUTED;
    }

    /** Returns the answer in a result, or the reason why there is none. */
    public static CompletableFuture<Boolean> answerIn(byte[] result) {
        if (result.length == 0) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException(
                    "the state machine is not a SplittableStateMachine, so its group cannot be split"));
        }
        return result[0] == SAME_OBJECT
                ? CompletableFuture.failedFuture(new IllegalStateException(
                        "SplittableStateMachine.split has returned the state machine itself, so no group was created"))
                : CompletableFuture.completedFuture(hasBegunGroup(result));
    }
}
