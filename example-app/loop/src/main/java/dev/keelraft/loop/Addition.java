package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * What {@link AsyncLoop#addVoter} asks for. Its bytes are the two ids, and the address.
 *
 * @param replaced the member that leaves, or 0
 */
record Addition(long id, long replaced, String address) {
    static Addition decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new Addition(in.getLong(), in.getLong(), new String(PacketCodec.readBytes(in, bytes.length), UTF_8));
    }

    byte[] encode() {
        byte[] text = address.getBytes(UTF_8);
        byte[] bytes = new byte[2 * Long.BYTES + text.length];
        ByteBuffer.wrap(bytes).putLong(id).putLong(replaced).put(text);
        return bytes;
    }

    boolean isDone(Progress progress) {
        return progress.members.voters().contains(id) && !progress.members.isJoint() && !progress.hasMember(replaced);
    }
}
