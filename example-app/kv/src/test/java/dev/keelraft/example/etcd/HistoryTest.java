package dev.keelraft.example.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.Past;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.Revision;
import dev.keelraft.example.kv.SnapshotFormat;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import dev.keelraft.example.kv.wire.Command;
import io.grpc.Deadline;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

class HistoryTest {
    private static final ByteString FIRST = ByteString.copyFrom(new byte[1]);

    /** The keys at each revision, as clients have seen them when that revision was the newest. */
    private final TreeMap<Long, List<KeyValue>> seen = new TreeMap<>();

    private DirectBackend backend = new DirectBackend();

    private static ByteString key(Random random) {
        return ByteString.copyFromUtf8("k" + random.nextInt(8));
    }

    private static PutRequest put(Random random) {
        return PutRequest.newBuilder()
                .setKey(key(random))
                .setValue(ByteString.copyFromUtf8("v" + random.nextInt()))
                .build();
    }

    private static DeleteRangeRequest delete(Random random) {
        return DeleteRangeRequest.newBuilder()
                .setKey(key(random))
                .setRangeEnd(random.nextBoolean() ? ByteString.EMPTY : FIRST)
                .build();
    }

    private static Command.Builder command(Random random) {
        return switch (random.nextInt(3)) {
            case 0 -> Command.newBuilder().setPut(put(random));
            case 1 -> Command.newBuilder().setDeleteRange(delete(random));
            default ->
                Command.newBuilder()
                        .setTxn(TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestPut(put(random)))
                                .addSuccess(RequestOp.newBuilder()
                                        .setRequestPut(
                                                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("own")))));
        };
    }

    private static List<KeyValue> all(KeyValueState state, long revision, Past past) throws RefusedException {
        return state.range(
                        RangeRequest.newBuilder()
                                .setKey(FIRST)
                                .setRangeEnd(FIRST)
                                .setRevision(revision)
                                .build(),
                        past)
                .getKvsList();
    }

    @Property(tries = 50)
    void each_revision_can_be_read_as_it_was(
            @ForAll @LongRange(min = 0, max = Long.MAX_VALUE) long seed, @ForAll boolean isLong)
            throws RefusedException, IOException {
        Random random = new Random(seed);
        backend = new DirectBackend();
        seen.clear();
        for (int i = 0; i < 60; i++) {
            var _ = backend.write(command(random), Deadline.after(1, TimeUnit.SECONDS));
            KeyValueState state = backend.currentState();
            seen.put(state.revision(), all(state, 0, Past.FORGOTTEN));
        }
        KeyValueState state = backend.currentState();
        History history = backend.history();
        assertRemembers(history, state, 1);

        ByteArrayOutputStream file = new ByteArrayOutputStream();
        Position position = new Position(1, 1, 1, ByteString.EMPTY);
        SnapshotFormat.write(
                file,
                position,
                state,
                history.backwardsFrom(state.revision()),
                isLong ? Long.MAX_VALUE : history.bytes());
        Loaded loaded = SnapshotFormat.read(new ByteArrayInputStream(file.toByteArray()));
        assertThat(file.toByteArray()[11]).as("the version").isEqualTo((byte) (isLong ? 3 : 1));
        assertThat(loaded.past()).isEqualTo(upTo(history, state.revision()));
        assertKeepsTheNewest(file.toByteArray(), loaded.past(), random.nextLong(history.bytes() + 1));
        History restored = new History();
        restored.restore(loaded.past());
        restored.publish(state.revision());
        assertRemembers(restored, loaded.state(), 1);

        long compacted = 1L + random.nextInt((int) state.revision());
        restored.forgetBefore(compacted);
        assertRemembers(restored, loaded.state(), compacted);
    }

    private static List<Revision> upTo(History history, long revision) {
        List<Revision> found = new ArrayList<>();
        history.backwardsFrom(revision).forEach(older -> found.add(0, older));
        return found;
    }

    private static void assertKeepsTheNewest(byte[] file, List<Revision> all, long room) throws IOException {
        List<Revision> kept = SnapshotFormat.read(new ByteArrayInputStream(file), stateBytes -> room)
                .past();
        int first = all.size();
        for (long left = room; first > 0 && all.get(first - 1).bytes() <= left; first--) {
            left -= all.get(first - 1).bytes();
        }
        assertThat(kept).isEqualTo(all.subList(first, all.size()));
    }

    /** Slow commands run on a thread of their own, ahead of the state that clients read. */
    @Property(tries = 1)
    void changes_that_are_not_published_yet_stay() {
        Random random = new Random(1);
        while (backend.currentState().revision() < 5) {
            var _ = backend.write(Command.newBuilder().setPut(put(random)), Deadline.after(1, TimeUnit.SECONDS));
        }
        History ahead = new History();
        upTo(backend.history(), 5).forEach(revision -> ahead.add(revision.number() - 1, revision.changes()));

        ahead.publish(3);
        assertThat(ahead.from(2, 100)).extracting(Revision::number).containsExactly(2L, 3L);
        ahead.publish(5);
        assertThat(ahead.from(2, 100)).hasSize(4);
    }

    private void assertRemembers(History history, KeyValueState state, long from) throws RefusedException {
        for (long revision : seen.tailMap(from).keySet()) {
            assertThat(all(state, revision, history))
                    .as("revision %d", revision)
                    .isEqualTo(seen.get(revision));
        }
    }

    /** The file of a snapshot has an older past than the state that the member has by then. */
    @Property(tries = 1)
    void a_past_that_ends_elsewhere_is_not_taken() {
        Random random = new Random(1);
        while (backend.currentState().revision() < 5) {
            var _ = backend.write(Command.newBuilder().setPut(put(random)), Deadline.after(1, TimeUnit.SECONDS));
        }
        History other = new History();
        other.restore(upTo(backend.history(), 4));
        other.publish(5);
        assertThat(other.oldest()).isEqualTo(6);
        assertThat(upTo(other, 5)).isEmpty();
    }

    @Property(tries = 1)
    void the_leader_compacts_by_itself() {
        Random random = new Random(1);
        EtcdServices services =
                new EtcdServices(backend, TestServer.allOn(Runnable::run), EtcdServices.DEFAULT_TIMEOUT);
        AutoCompaction count = new AutoCompaction(services, new Retention(java.time.Duration.ZERO, 10));
        AutoCompaction time = new AutoCompaction(services, new Retention(java.time.Duration.ofSeconds(20), 0));
        for (int second = 1; second <= 300; second++) {
            var _ = backend.write(Command.newBuilder().setPut(put(random)), Deadline.after(1, TimeUnit.SECONDS));
            time.tick();
            if (second == 20) {
                assertThat(backend.currentState().compacted()).isZero();
            }
        }
        // The revision from 20 seconds ago, or one step before.
        assertThat(backend.currentState().compacted()).isBetween(279L, 281L);
        for (int second = 1; second <= 300; second++) {
            count.tick();
        }
        assertThat(backend.currentState().compacted()).isEqualTo(301 - 10);
    }
}
