package dev.keelraft.multiraft.internal.wire;

import dev.keelraft.model.ConfState;
import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Numbers;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What one process has of a group. It tells another process that, as numbers of eight bytes.
 *
 * @param member the one that it has, or 0
 * @param hasHadLeader false while the member has only the entries of its creation. Its members are then all first voters, or none
 * @param leader the member that leads, or 0
 * @param changeIndex of the last change of the members in the log that is not applied, or 0
 * @param members at the applied index; before that, the first voters if it knows them
 * @param isFull true if it has no trace of the group, and can take no further member. Only then the wire has this
 */
public record Holding(
        Trace trace,
        long member,
        boolean hasHadLeader,
        long leader,
        long appliedIndex,
        long changeIndex,
        ConfState members,
        boolean isFull) {
    /** The wire has the positions of these constants. */
    public enum Trace {
        NONE,
        /** It is about to begin the group. */
        CLAIM,
        MEMBER,
        /** It has deleted a member. */
        FORMER_MEMBER,
        /** An operator removes the group everywhere. */
        REMOVAL,
        /** No majority of the removed group remains. */
        END
    }

    private static final List<Trace> TRACES = List.of(Trace.values());

    public static final Holding FULL = new Holding(Trace.NONE, 0, false, 0, 0, 0, ConfState.EMPTY, true);

    public static Holding of(Trace trace) {
        return new Holding(trace, 0, false, 0, 0, 0, ConfState.EMPTY, false);
    }

    /** Returns the holdings among the replies of some processes. */
    public static Map<Integer, Holding> in(Map<Integer, Response> replies) {
        Map<Integer, Holding> holdings = new TreeMap<>();
        replies.forEach((process, reply) -> decode(reply).ifPresent(holding -> holdings.put(process, holding)));
        return holdings;
    }

    static Optional<Holding> decode(Response reply) {
        ByteBuffer in = ByteBuffer.wrap(reply.content());
        try {
            return reply.kind() != Kind.OK
                    ? Optional.empty()
                    : Optional.of(new Holding(
                            TRACES.get((int) in.getLong()),
                            in.getLong(),
                            in.getLong() != 0,
                            in.getLong(),
                            in.getLong(),
                            in.getLong(),
                            new ConfState(readList(in), readList(in), readList(in), List.of(), false),
                            in.remaining() >= Long.BYTES && in.getLong() != 0));
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    private static List<Long> readList(ByteBuffer in) {
        List<Long> list = new ArrayList<>();
        for (long left = in.getLong(); left != 0; left--) {
            list.add(in.getLong());
        }
        return list;
    }

    public Response encode() {
        List<Long> numbers = new ArrayList<>(List.of(
                (long) TRACES.indexOf(trace), member, hasHadLeader ? 1L : 0L, leader, appliedIndex, changeIndex));
        for (List<Long> list : List.of(members.voters(), members.votersOutgoing(), members.learners())) {
            numbers.add((long) list.size());
            numbers.addAll(list);
        }
        if (isFull) {
            numbers.add(1L);
        }
        return Response.ok(Numbers.encode(numbers));
    }

    public boolean hasMember() {
        return trace == Trace.MEMBER;
    }

    public boolean isRemoved() {
        return trace == Trace.REMOVAL || trace == Trace.END;
    }

    /** Returns the members of the group in a store. */
    public Stream<Long> membersIn(long store) {
        return Stream.of(members.voters(), members.votersOutgoing(), members.learners())
                .flatMap(List::stream)
                .filter(each -> Ids.store(each) == store);
    }
}
