package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.RaftConfig;
import dev.keelraft.ReadPolicy;
import dev.keelraft.model.ConfChange;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** A member of either release. Each release has its own class loader, so only types of the JDK pass between it and the test. */
public final class Guest implements BiFunction<String, byte[], CompletableFuture<?>>, Machine, Compaction {
    private final AsyncLoop loop;
    private int count;

    public Guest(long id, Path data, Executor jobs, BiConsumer<Long, byte[]> network, Consumer<String> warnings)
            throws IOException {
        WalIdentity identity = new WalIdentity(1, id);
        WalOptions options = WalOptions.defaults().onItsOwnThread().withSegmentBytes(1 << 20);
        Wal wal = Wal.exists(data) ? Wal.open(data, identity, options) : Wal.create(data, identity, options);
        RaftConfig config = RaftConfig.builder(
                        id, new Random(id * 1_000_003 + wal.recovered().bootCount()))
                .asyncStorageWrites(true)
                .priority(id == 1 ? 1 : 0)
                .build();
        loop = AsyncLoop.builder(config, List.of(1L, 2L), this, network::accept)
                .compaction(this)
                .warnings(warnings)
                .start(wal, jobs, jobs);
    }

    @Override
    public CompletableFuture<?> apply(String call, byte[] bytes) {
        switch (call) {
            case "tick" -> loop.tick();
            case "receive" -> loop.receive(bytes);
            case "stop" -> loop.stop();
            default -> {
                return request(call, bytes);
            }
        }
        return loop.stopped();
    }

    private CompletableFuture<?> request(String call, byte[] bytes) {
        return switch (call) {
            case "write" -> loop.propose(bytes).thenApply(Outcome::toString);
            case "read" ->
                loop.read(bytes, ReadPolicy.LINEARIZABLE)
                        .thenApply(read -> read.kind() == Outcome.Kind.OK ? new String(read.result(), UTF_8) : "");
            default ->
                loop.changeMembers(ConfChange.of(new ConfChange.Change(ConfChange.ChangeType.valueOf(call), bytes[0])))
                        .thenApply(Outcome::toString);
        };
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        count++;
        return new byte[0];
    }

    @Override
    public byte[] query(byte[] question) {
        return Integer.toString(count).getBytes(UTF_8);
    }

    @Override
    public Capture capture() {
        int captured = count;
        return out -> {
            new DataOutputStream(out).writeInt(captured);
            out.write(new byte[(3 << 16) - Integer.BYTES]);
        };
    }

    @Override
    public void clear() {
        count = 0;
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
        count = new DataInputStream(snapshot).readInt();
    }

    @Override
    public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
        return entries >= 5;
    }

    @Override
    public long releaseUpTo(long snapshotIndex, long safeIndex, long defaultIndex) {
        return safeIndex;
    }
}
