package dev.keelraft.groups;

import static dev.keelraft.map.Refusal.require;

import dev.keelraft.map.Parts;
import dev.keelraft.model.Message;
import dev.keelraft.proto.DecodeLimits;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * All that one process has for another one after a turn. A packet without items only shows that its sender runs.
 *
 * @param boot how often the sender has started
 */
record Packet(long from, long to, long boot, List<Item> items) {
    private static final byte[] NO_STATE = {};

    sealed interface Item {
        long group();
    }

    /** A message of a kernel. The state belongs to a snapshot, and is otherwise empty. */
    record Raft(long group, Message message, byte[] state) implements Item {
        Raft(long group, Message message) {
            this(group, message, NO_STATE);
        }
    }

    /** A leader asks a follower to become quiescent, or the follower agrees. */
    record Rest(long group, long term, long lastIndex) implements Item {}

    /** The sender needs the ticks of the receiver's node. */
    record Wake(long group) implements Item {}

    byte[] encode() {
        List<byte[]> parts = new ArrayList<>();
        parts.add(
                ByteBuffer.allocate(24).putLong(from).putLong(to).putLong(boot).array());
        items.forEach(item -> parts.add(encode(item).array()));
        return Parts.join(parts);
    }

    private static ByteBuffer encode(Item item) {
        if (item instanceof Raft raft) {
            byte[] message = MessageCodec.encode(raft.message());
            return head('M', item, 4 + raft.state().length + message.length)
                    .putInt(raft.state().length)
                    .put(raft.state())
                    .put(message);
        }
        return item instanceof Rest rest
                ? head('R', item, 16).putLong(rest.term()).putLong(rest.lastIndex())
                : head('W', item, 0);
    }

    private static ByteBuffer head(char kind, Item item, int bytes) {
        return ByteBuffer.allocate(9 + bytes).put((byte) kind).putLong(item.group());
    }

    /** Decodes a whole packet, or throws {@link IllegalArgumentException}. */
    static Packet decode(byte[] bytes) {
        List<byte[]> parts = Parts.split(bytes);
        require(!parts.isEmpty(), "malformed packet: it is empty");
        try {
            List<Item> items = new ArrayList<>();
            for (byte[] part : parts.subList(1, parts.size())) {
                items.add(decodeItem(ByteBuffer.wrap(part)));
            }
            ByteBuffer header = ByteBuffer.wrap(parts.get(0));
            return new Packet(header.getLong(), header.getLong(), header.getLong(), items);
        } catch (BufferUnderflowException | MalformedMessageException e) {
            throw new IllegalArgumentException("malformed packet: " + e, e);
        }
    }

    private static Item decodeItem(ByteBuffer in) throws MalformedMessageException {
        byte kind = in.get();
        long group = in.getLong();
        return switch (kind) {
            case 'M' -> {
                byte[] state = take(in, in.getInt());
                yield new Raft(group, MessageCodec.decode(take(in, in.remaining()), DecodeLimits.DEFAULT), state);
            }
            case 'R' -> new Rest(group, in.getLong(), in.getLong());
            case 'W' -> new Wake(group);
            default -> throw new IllegalArgumentException("malformed packet: unknown kind of item " + kind);
        };
    }

    private static byte[] take(ByteBuffer in, int length) {
        require(length >= 0 && length <= in.remaining(), "malformed packet: invalid length");
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
