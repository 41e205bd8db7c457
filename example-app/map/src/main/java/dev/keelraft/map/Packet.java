package dev.keelraft.map;

import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.proto.DecodeLimits;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.List;
import java.util.zip.CRC32C;

/** A message between members. {@code state} is the content of a snapshot, and empty for all other messages. */
record Packet(Message message, byte[] state) {
    static final int MAX_BYTES = 16 << 20;

    boolean isSnapshot() {
        return message.type() == MessageType.INSTALL_SNAPSHOT;
    }

    void write(DataOutputStream out, long clusterId) throws IOException {
        out.writeLong(clusterId);
        for (byte[] part : List.of(MessageCodec.encode(message), state)) {
            out.writeInt(part.length);
            out.write(part);
            out.writeInt(checksum(part));
        }
        out.flush();
    }

    static Packet read(DataInputStream in, long clusterId) throws IOException, MalformedMessageException {
        if (in.readLong() != clusterId) {
            throw new ProtocolException("not a packet of cluster " + clusterId);
        }
        return new Packet(MessageCodec.decode(readPart(in), DecodeLimits.DEFAULT), readPart(in));
    }

    private static byte[] readPart(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > MAX_BYTES) {
            throw new ProtocolException("invalid length: " + length);
        }
        byte[] part = in.readNBytes(length);
        if (in.readInt() != checksum(part)) {
            throw new ProtocolException("wrong checksum");
        }
        return part;
    }

    static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
