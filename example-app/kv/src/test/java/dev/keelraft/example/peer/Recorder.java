package dev.keelraft.example.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.SnapshotSink;
import dev.keelraft.host.TransportHandler;
import dev.keelraft.model.Message;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;

/** A host that records the transport's calls, and answers as the test says. */
final class Recorder implements TransportHandler {
    /** Decides where a received snapshot goes. */
    interface Receiving {
        SnapshotSink begin(Message message, long bytes) throws IOException;
    }

    final List<Message> received = new CopyOnWriteArrayList<>();
    final List<Long> unreachable = new CopyOnWriteArrayList<>();
    final List<Boolean> snapshotsSent = new CopyOnWriteArrayList<>();
    final List<String> greetings = new CopyOnWriteArrayList<>();
    final List<String> senders = new CopyOnWriteArrayList<>();
    volatile String greeting = "";
    volatile String refusedGreeting = "refused";
    volatile boolean room = true;
    volatile BiFunction<byte[], Duration, CompletableFuture<ProposalResult>> proposing =
            (data, timeout) -> CompletableFuture.failedFuture(new IllegalStateException("this test does not propose"));
    volatile Receiving receiving = (message, bytes) -> {
        throw new IOException("this test does not receive snapshots");
    };

    @Override
    public boolean received(long group, Message message) {
        return group == PeerTransport.GROUP && room && received.add(message);
    }

    @Override
    public boolean received(long group, Message message, byte[] sender) {
        senders.add(new String(sender, UTF_8));
        return received(group, message);
    }

    @Override
    public CompletableFuture<ProposalResult> propose(long group, byte[] data, Duration timeout) {
        return proposing.apply(data, timeout);
    }

    @Override
    public SnapshotSink receiveSnapshot(long group, Message message, long bytes) throws IOException {
        return receiving.begin(message, bytes);
    }

    @Override
    public byte[] greeting() {
        return greeting.getBytes(UTF_8);
    }

    @Override
    public void checkGreeting(long member, byte[] other, boolean isIncoming) throws IOException {
        if (new String(other, UTF_8).equals(refusedGreeting)) {
            throw new IOException("the host refuses " + refusedGreeting);
        }
    }

    @Override
    public void greeted(long member, byte[] other) {
        greetings.add(new String(other, UTF_8));
    }

    @Override
    public void unreachable(long member) {
        unreachable.add(member);
    }

    @Override
    public void snapshotSent(long group, long member, boolean arrived) {
        snapshotsSent.add(arrived);
    }
}
