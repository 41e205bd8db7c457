package dev.keelraft.host.tcp;

import dev.keelraft.ProposalResult;
import dev.keelraft.ProposalResult.Outcome;
import dev.keelraft.host.SnapshotSink;
import dev.keelraft.host.TransportHandler;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A host that keeps what it is told. */
final class TestHost implements TransportHandler {
    static final long CLUSTER = 77;
    static final long GROUP = 5;

    /** The file of a snapshot. */
    final class Sink implements SnapshotSink {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        volatile boolean finished;
        volatile boolean aborted;

        @Override
        public void write(ByteBuffer chunk) {
            beforeChunk.run();
            byte[] read = new byte[chunk.remaining()];
            chunk.get(read);
            bytes.writeBytes(read);
        }

        @Override
        public void finish() {
            finished = true;
        }

        @Override
        public void abort() {
            aborted = true;
        }
    }

    final List<Message> received = new CopyOnWriteArrayList<>();
    final List<Long> unreachable = new CopyOnWriteArrayList<>();
    final List<Boolean> snapshots = new CopyOnWriteArrayList<>();
    final List<Sink> sinks = new CopyOnWriteArrayList<>();
    final List<String> senders = new CopyOnWriteArrayList<>();
    volatile String greeting = "";
    volatile boolean admitsAll;
    volatile Runnable beforeChunk = () -> {};
    volatile Consumer<Message> beforeReceiving = message -> {};

    @Override
    public boolean admits(long member) {
        return admitsAll;
    }

    @Override
    public boolean received(long group, Message message) {
        beforeReceiving.accept(message);
        return received.add(message);
    }

    @Override
    public byte[] greeting() {
        return greeting.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public boolean received(long group, Message message, byte[] sender) {
        senders.add(new String(sender, StandardCharsets.UTF_8));
        return received(group, message);
    }

    @Override
    public CompletableFuture<ProposalResult> propose(long group, byte[] data, Duration timeout) {
        return CompletableFuture.completedFuture(new ProposalResult(Outcome.ACCEPTED, 1, data.length, 0));
    }

    @Override
    public SnapshotSink receiveSnapshot(long group, Message message, long bytes) {
        Sink sink = new Sink();
        sinks.add(sink);
        return sink;
    }

    @Override
    public void unreachable(long member) {
        unreachable.add(member);
    }

    @Override
    public void snapshotSent(long group, long member, boolean arrived) {
        snapshots.add(arrived);
    }

    static Message heartbeat(long from, long to, long number) {
        return new Message(MessageType.HEARTBEAT, from, to, 1, new Body.Heartbeat(number, new byte[0]));
    }

    static Message snapshot(long from, long to) {
        Snapshot snapshot = new Snapshot(7, 1, ConfState.of(List.of(1L, 2L)), new byte[0]);
        return new Message(MessageType.INSTALL_SNAPSHOT, from, to, 1, new Body.InstallSnapshot(snapshot));
    }
}
