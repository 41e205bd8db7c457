package dev.keelraft.example.peer;

import dev.keelraft.host.transport.GreetingExchange;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Carries a {@link GreetingExchange} in a stream of messages. Belongs to the thread of the network.
 *
 * <p>The host keeps one greeting for each member, but a member's id has several streams. Until the cluster has an identity, one
 * of them may lead to another cluster.
 */
final class GreetingFrames {
    /** Comes before a greeting. No raft message begins with this byte, because protobuf has no field 0. */
    private static final byte TAG = 0;

    private final LateHandler host;
    private final long peer;
    private final GreetingExchange exchange;
    private final boolean peerGreets;
    private volatile byte[] heard;

    GreetingFrames(LateHandler host, long peer, byte[] first, boolean isIncoming, Consumer<byte[]> stream) {
        this.host = host;
        this.peer = peer;
        heard = first;
        peerGreets = first.length > 0;
        exchange = new GreetingExchange(host, peer, first, isIncoming, own -> {
            stream.accept(ByteBuffer.allocate(1 + own.length).put(TAG).put(own).array());
            return true;
        });
    }

    /** Takes a frame of the stream if it is a greeting, and returns whether it is. Throws if the stream must end. */
    boolean takes(byte[] frame) throws StatusException {
        if (!peerGreets || frame.length == 0 || frame[0] != TAG) {
            return false;
        }
        try {
            byte[] greeting = Arrays.copyOfRange(frame, 1, frame.length);
            exchange.received(greeting);
            heard = greeting;
            return true;
        } catch (IOException e) {
            throw Handshake.mismatch(String.valueOf(e.getMessage()));
        }
    }

    /** Returns whether the host takes the process of this stream for the member. Any thread may call this method. */
    boolean isCurrent() {
        return host.wasGreetedWith(peer, heard);
    }

    /** Repeats the greeting before a message, if another stream has brought a different one since. */
    void makeCurrent() {
        if (!isCurrent()) {
            host.greeted(peer, heard);
        }
    }

    /** See {@link GreetingExchange#review}. */
    void review(byte[] own, boolean hasNewMembers) throws StatusException {
        try {
            exchange.review(own, hasNewMembers);
        } catch (IOException e) {
            throw Handshake.mismatch(String.valueOf(e.getMessage()));
        }
    }
}
