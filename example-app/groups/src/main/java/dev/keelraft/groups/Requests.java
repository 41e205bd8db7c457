package dev.keelraft.groups;

import dev.keelraft.ProposalResult;
import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.Ready;
import dev.keelraft.model.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The open writes and reads of one group. Each gets exactly one {@link Outcome}. */
final class Requests {
    /** A read waits so long for a member that lags. It takes one of the requests of the whole process. */
    private static final int READ_TIMEOUT_TICKS = 40;

    private record Write(long term, long index, Consumer<Outcome> reply) {}

    private record Read(byte[] question, long index, long endTick, Consumer<Outcome> reply) {}

    private final Group group;
    private final Queue<Write> writes = new ArrayDeque<>(0);
    private final Map<Long, Read> unconfirmed = new TreeMap<>();
    private final Queue<Read> confirmed = new ArrayDeque<>(0);
    private long lastRead;

    Requests(Group group) {
        this.group = group;
    }

    void write(byte[] command, Consumer<Outcome> reply) {
        ProposalResult result = group.node.propose(command);
        if (result.isAccepted()) {
            writes.add(new Write(result.term(), result.index(), reply));
        } else if (result.outcome() == ProposalResult.Outcome.NOT_LEADER) {
            reply.accept(Outcome.of(Outcome.Kind.LEADER, Long.toString(result.leader())));
        } else {
            reply.accept(Outcome.refused("cannot write now: " + result.outcome()));
        }
    }

    void read(byte[] question, Consumer<Outcome> reply) {
        ReadResult result = group.node.readIndex(
                ByteBuffer.allocate(Long.BYTES).putLong(++lastRead).array());
        if (result == ReadResult.ACCEPTED || result == ReadResult.FORWARDED) {
            unconfirmed.put(lastRead, new Read(question, 0, 0, reply));
        } else {
            reply.accept(Outcome.refused("cannot read now: " + result));
        }
    }

    void applied(Entry entry, byte[] result) {
        Write next = writes.peek();
        if (next != null && next.index() == entry.index() && next.term() == entry.term()) {
            writes.remove().reply().accept(Outcome.ok(result));
        }
    }

    void handle(Ready ready, long now) {
        if (!group.leads()) {
            abandonWrites();
        }
        ready.failedReads()
                .forEach(read ->
                        take(read.context()).reply().accept(Outcome.refused("cannot read now: " + read.reason())));
        for (ReadState state : ready.readStates()) {
            Read read = take(state.context());
            confirmed.add(new Read(read.question(), state.index(), now + READ_TIMEOUT_TICKS, read.reply()));
        }
        serveReads();
        while (!confirmed.isEmpty() && confirmed.element().endTick() <= now) {
            confirmed.remove().reply().accept(Outcome.refused("this member lags: ask another one"));
        }
    }

    boolean hasReads() {
        return !unconfirmed.isEmpty() || !confirmed.isEmpty();
    }

    void serveReads() {
        while (!confirmed.isEmpty() && confirmed.element().index() <= group.appliedIndex) {
            Read read = confirmed.remove();
            read.reply().accept(Outcome.ok(group.machine.query(read.question())));
        }
    }

    void groupRemoved() {
        abandonWrites();
        confirmed.addAll(unconfirmed.values());
        confirmed.forEach(read -> read.reply().accept(Outcome.refused("group " + group.id + " was removed")));
    }

    private void abandonWrites() {
        while (!writes.isEmpty()) {
            writes.remove().reply().accept(Outcome.of(Outcome.Kind.UNKNOWN, "this member no longer leads"));
        }
    }

    private Read take(byte[] context) {
        return Objects.requireNonNull(
                unconfirmed.remove(ByteBuffer.wrap(context).getLong()));
    }
}
