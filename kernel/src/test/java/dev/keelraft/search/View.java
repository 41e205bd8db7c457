package dev.keelraft.search;

import dev.keelraft.NodeProbe;
import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.Storage;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.HardState;
import dev.keelraft.model.RaftRole;
import java.util.function.LongUnaryOperator;

/** What the rules and the traces need to know of a member. A log has one digit for each entry: its term. */
record View(
        long id,
        RaftRole role,
        long term,
        String log,
        long commit,
        ConfState members,
        HardState durable,
        String durableLog,
        boolean hasOpenReady) {
    private static final char COMPACTED = '_';

    static View of(RawNode node, Storage disk, boolean hasOpenReady) {
        Status status = node.status();
        return new View(
                status.id(),
                status.softState().role(),
                shortened(status.hardState().term()),
                digits(status.firstIndex(), status.lastIndex(), index -> NodeProbe.term(node, index)),
                status.hardState().commit(),
                status.confState(),
                disk.hardState(),
                digits(disk.firstIndex(), disk.lastIndex(), disk::term),
                hasOpenReady);
    }

    private static String digits(long firstIndex, long lastIndex, LongUnaryOperator terms) {
        StringBuilder log = new StringBuilder();
        for (long index = 1; index <= lastIndex; index++) {
            log.append(index < firstIndex - 1 ? COMPACTED : digit(shortened(terms.applyAsLong(index))));
        }
        return log.toString();
    }

    /** Lets a rescue raise the term by 2 only, so that a term fits into a digit. */
    private static long shortened(long term) {
        return term < NodeProbe.termsOfRescue() ? term : term - NodeProbe.termsOfRescue() + 2;
    }

    static char digit(long term) {
        return Character.forDigit((int) term, Character.MAX_RADIX);
    }

    /** Returns whether a log has an entry. For compacted entries, the term of the snapshot is checked instead. */
    static boolean has(String log, int index, char term) {
        return index <= log.length() && (log.charAt(index - 1) == term || log.charAt(index - 1) == COMPACTED);
    }

    boolean leads() {
        return role == RaftRole.LEADER;
    }

    boolean isVoter() {
        return members.voters().contains(id) || members.votersOutgoing().contains(id);
    }

    @Override
    public String toString() {
        return role + " term " + term + ", log " + log + (durableLog.equals(log) ? "" : " (durable " + durableLog + ")")
                + ", commit " + commit + ", voters " + members.voters()
                + (members.isJoint() ? " and " + members.votersOutgoing() : "");
    }
}
