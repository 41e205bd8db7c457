package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Page;
import dev.keelraft.example.shards.wire.Pair;
import dev.keelraft.example.shards.wire.Parcel;
import dev.keelraft.example.shards.wire.Session;
import dev.keelraft.example.shards.wire.StoreAnswer;
import dev.keelraft.example.shards.wire.StoreAnswer.Outcome;
import dev.keelraft.example.shards.wire.Write;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.pcollections.TreePMap;

/**
 * The data of a shard: its keys, and the last write of each client with its answer. An object never changes.
 *
 * @param writes counts the writes, to know which clients have been silent for longest; the newest session has the same number
 */
record ShardData(TreePMap<ByteString, ByteString> pairs, TreePMap<Long, Session> sessions, long writes) {
    static final ShardData EMPTY = new ShardData(
            TreePMap.empty(ByteString.unsignedLexicographicalComparator()),
            TreePMap.empty(Comparator.naturalOrder()),
            0);

    /** The clients that a shard remembers at least; it forgets those that have been silent for longest. */
    static final int MIN_SESSIONS = 10_000;

    /** The first byte of a position says whether it is a key or a client. */
    private static final ByteString KEYS = ByteString.copyFrom(new byte[] {0});

    private static final ByteString CLIENTS = ByteString.copyFrom(new byte[] {1});

    /** The data after a write, and the answer for the client. */
    record Written(ShardData data, StoreAnswer answer) {}

    Written write(Write write) {
        Session last = sessions.get(write.getClient());
        if (last != null && last.getNumber() >= write.getNumber()) {
            boolean same = last.getNumber() == write.getNumber();
            return new Written(this, answer(same ? Outcome.DONE : Outcome.TOO_LATE, last.getBefore()));
        }
        ByteString before = pairs.getOrDefault(write.getKey(), ByteString.EMPTY);
        Session session = Session.newBuilder()
                .setClient(write.getClient())
                .setNumber(write.getNumber())
                .setBefore(before)
                .setUsed(writes + 1)
                .build();
        ShardData next = new ShardData(
                write.getValue().isEmpty() ? pairs.minus(write.getKey()) : pairs.plus(write.getKey(), write.getValue()),
                sessions.plus(write.getClient(), session),
                writes + 1);
        return new Written(next.withoutOldSessions(), answer(Outcome.DONE, before));
    }

    static StoreAnswer answer(Outcome outcome, ByteString value) {
        return StoreAnswer.newBuilder().setOutcome(outcome).setValue(value).build();
    }

    /** Forgets half of the sessions at once, so that this is seldom. */
    private ShardData withoutOldSessions() {
        if (sessions.size() < 2 * MIN_SESSIONS) {
            return this;
        }
        List<Long> old = sessions.values().stream()
                .sorted(Comparator.comparingLong(Session::getUsed))
                .limit(sessions.size() - MIN_SESSIONS)
                .map(Session::getClient)
                .toList();
        return new ShardData(pairs, sessions.minusAll(old), writes);
    }

    /**
     * Returns the part after a position.
     *
     * @param parcel names the data in the page
     * @param maxBytes after how many bytes the page ends
     */
    Page page(Parcel parcel, ByteString after, int maxBytes) {
        Page.Builder page = Page.newBuilder().setParcel(parcel).setAfter(after).setPosition(after);
        long bytes = 0;
        if (!after.startsWith(CLIENTS)) {
            SortedMap<ByteString, ByteString> rest = after.isEmpty() ? pairs : pairs.tailMap(after.substring(1), false);
            for (Map.Entry<ByteString, ByteString> pair : rest.entrySet()) {
                page.addPairs(Pair.newBuilder().setKey(pair.getKey()).setValue(pair.getValue()));
                page.setPosition(KEYS.concat(pair.getKey()));
                bytes += pair.getKey().size() + pair.getValue().size();
                if (bytes >= maxBytes) {
                    return page.build();
                }
            }
        }
        SortedMap<Long, Session> rest = after.startsWith(CLIENTS)
                ? sessions.tailMap(after.substring(1).asReadOnlyByteBuffer().getLong(), false)
                : sessions;
        for (Session session : rest.values()) {
            page.addSessions(session);
            page.setPosition(CLIENTS.concat(ByteString.copyFrom(
                    ByteBuffer.allocate(Long.BYTES).putLong(session.getClient()).flip())));
            bytes += Long.BYTES + session.getBefore().size();
            if (bytes >= maxBytes) {
                return page.build();
            }
        }
        return page.setLast(true).build();
    }

    /** Returns the data with those of a page. */
    ShardData with(Page page) {
        TreePMap<ByteString, ByteString> nextPairs = pairs;
        for (Pair pair : page.getPairsList()) {
            nextPairs = nextPairs.plus(pair.getKey(), pair.getValue());
        }
        TreePMap<Long, Session> nextSessions = sessions;
        long last = writes;
        for (Session session : page.getSessionsList()) {
            nextSessions = nextSessions.plus(session.getClient(), session);
            last = Math.max(last, session.getUsed());
        }
        return new ShardData(nextPairs, nextSessions, last);
    }
}
