package dev.keelraft.host;

import dev.keelraft.ProposalResult;
import dev.keelraft.model.Message;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A transport that reaches no member. Tests override what they need. */
public interface NoTransport extends Transport {
    @Override
    default void start(TransportHandler handler) {}

    @Override
    default void members(Map<Long, String> addresses) {}

    @Override
    default void send(long group, Message message) {}

    @Override
    default CompletableFuture<ProposalResult> propose(long group, long member, byte[] data, Duration timeout) {
        return CompletableFuture.failedFuture(new IllegalStateException("no member can be reached"));
    }

    @Override
    default void sendSnapshot(long group, Message message, FileChannel file) {
        throw new AssertionError(message);
    }

    @Override
    default boolean isReachable(long member) {
        return false;
    }

    @Override
    default void close() {}
}
