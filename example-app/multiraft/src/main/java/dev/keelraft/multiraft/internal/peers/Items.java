package dev.keelraft.multiraft.internal.peers;

import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.wire.Packet;

/** What a line must know of the items that it carries. */
final class Items {
    static final long OVERHEAD_BYTES = 48;

    /** A refusal would be as long as a result of this size. */
    private static final int SHORT_RESULT_BYTES = 64;

    private Items() {}

    /** Returns whether an item never waits. Such an item is short, and may overtake others. */
    static boolean isSignOfLife(Packet.Item item) {
        if (item instanceof Packet.Raft raft) {
            return raft.message().type() != MessageType.APPEND;
        } else if (item instanceof Packet.Reply reply) {
            return reply.response().kind() != Kind.OK || reply.response().content().length <= SHORT_RESULT_BYTES;
        }
        return !(item instanceof Packet.Piece || item instanceof Packet.Request);
    }

    static boolean isHeartbeat(Packet.Item item) {
        return item instanceof Packet.Raft raft && raft.message().type() == MessageType.HEARTBEAT;
    }

    /** Returns about how many bytes an item has on the wire. */
    static long bytesOf(Packet.Item item) {
        long payload = 0;
        if (item instanceof Packet.Raft raft && raft.message().body() instanceof Body.Append append) {
            payload = Entry.wireBytes(append.entries());
        } else if (item instanceof Packet.Request request) {
            payload = request.content().length;
        } else if (item instanceof Packet.Reply reply) {
            payload = reply.response().content().length;
        } else if (item instanceof Packet.Question question) {
            payload = 2L * question.numbers().length;
        } else if (item instanceof Packet.IndexQuestion question) {
            payload = 3L * question.numbers().length;
        } else if (item instanceof Packet.IndexAnswer answer) {
            payload = 5L * answer.numbers().length;
        }
        return OVERHEAD_BYTES + payload;
    }
}
