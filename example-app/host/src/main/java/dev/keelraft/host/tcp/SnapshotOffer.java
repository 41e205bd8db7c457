package dev.keelraft.host.tcp;

import dev.keelraft.host.transport.IncomingSnapshot;
import dev.keelraft.model.Message;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * What the sender of a snapshot says first, again over each new connection.
 *
 * @param transfer a number that the sending process uses for one transfer only
 * @param group the group whose state the snapshot holds
 * @param fileBytes the length of the file
 * @param message of the type {@code INSTALL_SNAPSHOT}
 */
record SnapshotOffer(long transfer, long group, long fileBytes, Message message) {
    void write(FrameOutput out) throws IOException {
        byte[] encoded = MessageCodec.encode(message);
        out.begin(FrameType.SNAPSHOT, 24 + encoded.length)
                .putLong(transfer)
                .putLong(group)
                .putLong(fileBytes)
                .put(encoded);
        out.end();
    }

    static SnapshotOffer read(Context context, FrameInput in) throws IOException {
        ByteBuffer body = in.next(Incoming.frameBytesMax(context.options));
        byte type = body.get();
        if (type != FrameType.SNAPSHOT) {
            throw new MalformedFrameException("unexpected frame of type " + type + ", expected a snapshot");
        }
        try {
            long transfer = body.getLong();
            long group = body.getLong();
            long fileBytes = body.getLong();
            Message message = MessageCodec.decode(body, Incoming.limits(context.options));
            return new SnapshotOffer(transfer, group, fileBytes, message);
        } catch (BufferUnderflowException | MalformedMessageException e) {
            throw new MalformedFrameException("invalid snapshot: " + e);
        }
    }

    /** Returns the snapshot that a member offers, if the offer is valid. */
    IncomingSnapshot check(Context context, long member) throws MalformedFrameException {
        try {
            return new IncomingSnapshot(member, context.identity.member(), group, message, fileBytes, Long.MAX_VALUE);
        } catch (ProtocolException e) {
            throw new MalformedFrameException("invalid snapshot: " + e.getMessage());
        }
    }
}
