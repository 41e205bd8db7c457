package tickets;

import dev.keelraft.RaftConfig;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.example.AsyncLoop;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** One member: its log, its threads and its state. Its network is a map of the members in this process. */
final class Member implements AsyncLoop.Application {
    static final List<Long> FOUNDERS = List.of(1L, 2L, 3L);
    private static final long CLUSTER_ID = 42;
    private static final int ENTRIES_PER_SNAPSHOT = 10_000;

    final Tickets tickets = new Tickets();
    private final Executor thread = Executors.newSingleThreadExecutor();
    private final Map<Long, Member> network;
    private final AsyncLoop loop;

    Member(long id, Path data, Map<Long, Member> network) {
        this.network = network;
        WalIdentity identity = new WalIdentity(CLUSTER_ID, id);
        WalOptions options = WalOptions.defaults().onItsOwnThread();
        Wal wal = Wal.exists(data) ? Wal.open(data, identity, options) : Wal.create(data, identity, options);
        RaftConfig config = RaftConfig.builder(id, new Random())
                .asyncStorageWrites(true)
                .applyBeforeSync(true) // The state is on the heap.
                .build();
        Executor disk = Executors.newFixedThreadPool(3);
        loop = new AsyncLoop(config, FOUNDERS, wal, this, thread, disk, ENTRIES_PER_SNAPSHOT);
    }

    /** Calls the loop on its thread. */
    void run(Consumer<AsyncLoop> call) {
        thread.execute(() -> call.accept(loop));
    }

    @Override
    public byte[] apply(Entry entry) {
        boolean isCommand = !entry.type().isConfChange() && entry.payloadBytes() > 0;
        return isCommand ? tickets.apply(entry.index(), entry.data()) : new byte[0];
    }

    @Override
    public void capture(Consumer<byte[]> encoded) {
        encoded.accept(tickets.snapshot());
    }

    @Override
    public void restore(Snapshot snapshot, byte[] state) {
        tickets.restore(state);
    }

    @Override
    public void membersChanged(long index, ConfState members) {}

    @Override
    public void send(Message message) {
        deliver(message, peer -> peer.step(message));
    }

    @Override
    public void sendSnapshot(Message message, byte[] state, Consumer<Boolean> arrived) {
        arrived.accept(deliver(message, peer -> peer.stepSnapshot(message, state)));
    }

    private boolean deliver(Message message, Consumer<AsyncLoop> step) {
        Member peer = network.get(message.to());
        if (peer != null) {
            peer.run(step);
        }
        return peer != null;
    }
}
