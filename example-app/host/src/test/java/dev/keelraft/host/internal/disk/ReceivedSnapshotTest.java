package dev.keelraft.host.internal.disk;

import static dev.keelraft.host.internal.disk.SnapshotFilesTest.names;
import static dev.keelraft.host.internal.disk.SnapshotFilesTest.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.disk.ReceivedSnapshot.Arrived;
import dev.keelraft.host.internal.disk.ReceivedSnapshot.Destination;
import dev.keelraft.host.internal.disk.SnapshotFiles.Preparation;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.SnapshotFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot arrives from another member, which may be wrong. It leaves a file only if it is right. */
class ReceivedSnapshotTest {
    private static final long CLUSTER = SingleMember.CLUSTER;
    private static final long GROUP = SingleMember.GROUP;
    private static final ConfState MEMBERS = ConfState.of(List.of(1L, 2L));
    private static final Snapshot POINT = new Snapshot(9, 3, MEMBERS, new byte[0]);

    @TempDir
    private Path sender = Path.of("");

    @TempDir
    private Path receiver = Path.of("");

    private SnapshotFiles files = new SnapshotFiles(receiver, 1);
    private Snapshot snapshot = Snapshot.NONE;
    private byte[] bytes = new byte[0];
    private final List<Arrived<ReplicatedState>> arrived = new ArrayList<>();
    private int ended;

    @BeforeEach
    void write() throws IOException {
        files = new SnapshotFiles(receiver, 1);
        take(CLUSTER);
    }

    /** Writes what a member of a cluster sends. */
    private void take(long cluster) throws IOException {
        SnapshotWriter writer = state(40).snapshot(AppliedState.pointOf(cluster, GROUP, POINT));
        Stored stored = new SnapshotFiles(sender, 1).write(GROUP, POINT, writer);
        snapshot = stored.snapshot();
        bytes = Files.readAllBytes(sender.resolve(stored.file().name()));
    }

    private ReceivedSnapshot<ReplicatedState> begin(
            Snapshot announced, long length, Preparation preparation, Destination<ReplicatedState> destination)
            throws IOException {
        Message message = new Message(MessageType.INSTALL_SNAPSHOT, 2, 1, 3, new Body.InstallSnapshot(announced));
        return new ReceivedSnapshot<>(
                files,
                GROUP,
                message,
                length,
                (in, snapshotOfFile) ->
                        SingleMember.emptyStore().read(in, AppliedState.pointOf(CLUSTER, GROUP, snapshotOfFile)),
                preparation,
                destination,
                () -> ended++);
    }

    private ReceivedSnapshot<ReplicatedState> begin(Snapshot announced, long length) throws IOException {
        return begin(announced, length, MemoryLogDisk::unprepared, arrived::add);
    }

    private ReceivedSnapshot<ReplicatedState> begin() throws IOException {
        return begin(snapshot, bytes.length);
    }

    private static void send(ReceivedSnapshot<?> sink, byte[] all) throws IOException {
        for (int from = 0; from < all.length; from += 1000) {
            sink.write(ByteBuffer.wrap(all, from, Math.min(1000, all.length - from))
                    .asReadOnlyBuffer());
        }
    }

    private static Snapshot describedAs(Snapshot snapshot, long length, int crc) {
        byte[] data = new SnapshotDescriptor(length, crc).encode();
        return new Snapshot(snapshot.index(), snapshot.term(), snapshot.confState(), data);
    }

    private static int crc(byte[] of) {
        CRC32C crc = new CRC32C();
        crc.update(of);
        return (int) crc.getValue();
    }

    private void assertNothingIsLeft() {
        assertThat(names(receiver)).isEmpty();
        assertThat(arrived).isEmpty();
    }

    private void assertRefusedAtTheEnd(ReceivedSnapshot<?> sink, String why) {
        int before = ended;
        assertThatThrownBy(sink::finish).isInstanceOf(IOException.class).hasMessageContaining(why);
        assertThat(ended).isEqualTo(before + 1);
        assertNothingIsLeft();
    }

    @Test
    void a_snapshot_arrives_with_its_file_and_its_state() throws IOException {
        ReceivedSnapshot<ReplicatedState> sink = begin();
        send(sink, bytes);
        assertThat(names(receiver)).singleElement().asString().endsWith(".tmp");
        sink.finish();

        assertThat(ended).isEqualTo(1);
        assertThat(arrived).hasSize(1);
        Arrived<ReplicatedState> one = arrived.get(0);
        assertThat(one.snapshot()).isEqualTo(snapshot);
        assertThat(((Store) one.state().view()).writes())
                .hasSize(40)
                .isEqualTo(((Store) state(40).view()).writes());
        String name = one.stored().file().name();
        assertThat(names(receiver)).containsExactly(name);
        assertThat(SnapshotFile.of(receiver.resolve(name)))
                .isEqualTo(one.stored().file());
        files.deleteAllBut(GROUP, List.of());
        assertThat(names(receiver)).as("reserved until the log refers to it").containsExactly(name);
    }

    @Test
    void too_few_bytes_are_refused() throws IOException {
        for (int missing : new int[] {1, 1000, bytes.length}) {
            ReceivedSnapshot<ReplicatedState> sink = begin();
            send(sink, Arrays.copyOf(bytes, bytes.length - missing));
            assertRefusedAtTheEnd(sink, "of the announced");
        }
    }

    @Test
    void too_many_bytes_are_refused_as_they_arrive() throws IOException {
        ReceivedSnapshot<ReplicatedState> sink = begin();
        assertThatThrownBy(() -> send(sink, Arrays.copyOf(bytes, bytes.length + 1)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("longer than the announced");
        sink.abort();
        assertThat(ended).isEqualTo(1);
        assertNothingIsLeft();
    }

    @Test
    void damage_on_the_way_is_found_by_the_checksum_of_the_descriptor() throws IOException {
        for (int at = 0; at < bytes.length; at += 100) {
            ReceivedSnapshot<ReplicatedState> sink = begin();
            send(sink, flipped(at));
            assertRefusedAtTheEnd(sink, "checksum");
        }
    }

    /** The sender has taken the damaged file for the right one, and announces its checksum. */
    @Test
    void damage_before_the_checksum_was_taken_is_found_by_the_application() throws IOException {
        for (int at = 0; at < bytes.length; at += 100) {
            byte[] damaged = flipped(at);
            ReceivedSnapshot<ReplicatedState> sink =
                    begin(describedAs(snapshot, damaged.length, crc(damaged)), damaged.length);
            send(sink, damaged);
            assertRefusedAtTheEnd(sink, "");
        }
    }

    private byte[] flipped(int at) {
        byte[] damaged = bytes.clone();
        damaged[at] ^= (byte) (1 << (at / 100 % 8));
        return damaged;
    }

    @Test
    void a_snapshot_of_another_cluster_or_another_index_is_refused() throws IOException {
        take(CLUSTER + 1);
        ReceivedSnapshot<ReplicatedState> other = begin();
        send(other, bytes);
        assertRefusedAtTheEnd(other, "instead of the expected one at");

        take(CLUSTER);
        ReceivedSnapshot<ReplicatedState> further =
                begin(new Snapshot(snapshot.index() + 1, 3, MEMBERS, snapshot.data()), bytes.length);
        send(further, bytes);
        assertRefusedAtTheEnd(further, "instead of the expected one at");
    }

    @Test
    void a_wrong_descriptor_is_refused() throws IOException {
        assertThatThrownBy(() -> begin(snapshot, bytes.length - 1))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("announces");
        assertThatThrownBy(() -> begin(new Snapshot(9, 3, MEMBERS, new byte[] {(byte) 0xff}), bytes.length))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("descriptor");
        assertThat(ended)
                .as("the caller has no sink, and ends the reception itself")
                .isZero();
        assertNothingIsLeft();

        ReceivedSnapshot<ReplicatedState> sink = begin(describedAs(snapshot, bytes.length, ~crc(bytes)), bytes.length);
        send(sink, bytes);
        assertRefusedAtTheEnd(sink, "checksum");
    }

    @Test
    void an_aborted_snapshot_leaves_nothing() throws IOException {
        ReceivedSnapshot<ReplicatedState> sink = begin();
        sink.write(ByteBuffer.wrap(bytes, 0, 100));
        sink.abort();
        assertThat(ended).isEqualTo(1);
        assertNothingIsLeft();
    }

    @Test
    void a_snapshot_that_the_host_does_not_accept_leaves_nothing() throws IOException {
        ReceivedSnapshot<ReplicatedState> sink = begin(snapshot, bytes.length, MemoryLogDisk::unprepared, refused -> {
            throw new IOException("no time");
        });
        send(sink, bytes);
        assertRefusedAtTheEnd(sink, "no time");
    }

    @Test
    void a_snapshot_that_cannot_be_made_durable_leaves_nothing() throws IOException {
        Preparation failing = file -> {
            assertThat(names(receiver)).as("the file has its name").containsExactly(file.name());
            throw new IOException("the disk fails");
        };
        ReceivedSnapshot<ReplicatedState> sink = begin(snapshot, bytes.length, failing, arrived::add);
        send(sink, bytes);
        assertRefusedAtTheEnd(sink, "the disk fails");
    }
}
