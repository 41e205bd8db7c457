package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerAnswer;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Request;
import dev.keelraft.example.shards.wire.StoreAnswer;
import dev.keelraft.example.shards.wire.StoreAnswer.Outcome;
import dev.keelraft.example.shards.wire.StoreCommand;
import dev.keelraft.example.shards.wire.Write;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;

/**
 * A client of the sharded store. It finds the group of each key by itself, and repeats a request until there is an answer; a write is still
 * executed once. A client does one thing at a time: use one for each thread.
 */
public final class ShardClient implements AutoCloseable {
    private static final long PAUSE_NANOS = 20_000_000;

    private final Asker asker;
    private final Duration patience;
    private final long id = new SecureRandom().nextLong();
    private Configuration configuration = Shards.none();
    private long writes;

    /**
     * Creates a client.
     *
     * @param patience after this time without an answer, a method throws an {@link IllegalStateException}
     */
    public ShardClient(Map<Long, Node> nodes, Duration patience) {
        asker = new Asker(nodes);
        this.patience = patience;
    }

    /** Replaces the value of a key, and returns the value before; empty if there was none. An empty value deletes the key. */
    public synchronized String put(String key, String value) {
        Write write = Write.newBuilder()
                .setClient(id)
                .setNumber(++writes)
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        ByteString command = StoreCommand.newBuilder().setWrite(write).build().toByteString();
        return ask(write.getKey(), Request.newBuilder().setCommand(command));
    }

    /** Returns the value of a key; empty if there is none. The value contains every write that was finished before. */
    public synchronized String get(String key) {
        ByteString name = ByteString.copyFromUtf8(key);
        return ask(name, Request.newBuilder().setKey(name));
    }

    private String ask(ByteString key, Request.Builder request) {
        return repeat(() -> {
            long owner = configuration.getShards(Shards.of(key)).getOwner();
            if (owner != Shards.NOBODY) {
                ByteString answer = asker.ask(
                                configuration, request.setGroup(owner).build())
                        .join();
                StoreAnswer read = Asker.read(() -> StoreAnswer.parseFrom(answer));
                if (read.getOutcome() == Outcome.DONE) {
                    return read.getValue().toStringUtf8();
                }
            }
            throw new CompletionException(new IllegalStateException("no group serves the shard now"));
        });
    }

    /** Changes which groups there are, and returns the answer of the controller. */
    public synchronized ControllerAnswer change(ControllerCommand command) {
        long session = repeat(() -> asker.openSession().join());
        return repeat(() -> asker.change(session, command).join());
    }

    /** Returns the newest configuration. */
    public synchronized Configuration configuration() {
        return repeat(() -> asker.newest().join());
    }

    private interface Attempt<T> {
        T make();
    }

    private <T> T repeat(Attempt<T> attempt) {
        long deadline = System.nanoTime() + patience.toNanos();
        while (true) {
            try {
                return attempt.make();
            } catch (CompletionException e) {
                if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
                    throw new IllegalStateException("no answer for " + patience.toSeconds() + " s: " + e.getCause(), e);
                }
                refresh();
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private void refresh() {
        CompletableFuture<Configuration> newest = asker.newest();
        configuration = newest.exceptionally(failure -> configuration).join();
    }

    @Override
    public void close() {
        asker.close();
    }
}
