package dev.keelraft.example.peer;

import dev.keelraft.host.TransportHandler;
import io.grpc.StatusException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Keeps the {@linkplain TransportHandler#greeting greetings} of two hosts current, at one end of a stream of messages. The
 * hellos carry the first greetings, and the stream carries the later ones. Belongs to the thread of the network.
 */
final class GreetingExchange {
    /** Comes before a greeting. No raft message begins with this byte, because protobuf has no field 0. */
    private static final byte TAG = 0;

    private final TransportHandler host;
    private final long peer;
    private final Consumer<byte[]> stream;
    private byte[] heard;
    private boolean isIncoming;
    private byte[] sent = {};

    /** Passes the first greeting, which the handshake has checked, to the host. */
    GreetingExchange(TransportHandler host, long peer, byte[] first, boolean isIncoming, Consumer<byte[]> stream) {
        this.host = host;
        this.peer = peer;
        this.stream = stream;
        this.heard = first;
        this.isIncoming = isIncoming;
        host.greeted(peer, first);
    }

    /** Takes a frame of the stream if it is a greeting, and returns whether it is. Throws if the stream must end. */
    boolean takes(byte[] frame) throws StatusException {
        if (heard.length == 0 || frame.length == 0 || frame[0] != TAG) {
            return false;
        }
        byte[] greeting = Arrays.copyOfRange(frame, 1, frame.length);
        if (!Arrays.equals(greeting, heard)) {
            Handshake.checkGreeting(host, peer, greeting, false);
            heard = greeting;
            isIncoming = false;
            host.greeted(peer, greeting);
        }
        return true;
    }

    /** Checks the peer again, and sends it this host's greeting if that is new. Throws if the stream must end. */
    void review() throws StatusException {
        Handshake.checkGreeting(host, peer, heard, isIncoming);
        byte[] own = host.greeting();
        // A release without greetings would take the frame for a malformed message.
        if (heard.length > 0 && !Arrays.equals(own, sent)) {
            sent = own;
            stream.accept(ByteBuffer.allocate(1 + own.length).put(TAG).put(own).array());
        }
    }
}
