package dev.keelraft.multiraft.internal.group;

import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.peers.Line;
import dev.keelraft.multiraft.internal.peers.Outbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Lets the leaders of a process propose only what the lines to a majority can carry soon. Further writes wait before their
 * proposal, where a refusal still has no effect. A follower that the majority does not need holds up no write.
 *
 * <p>A line takes a command while less than one window of entries waits for it, and the groups take turns for that space. A
 * group that has less than an equal share of that window need not wait for its turn, so a small write passes an import.
 */
public final class WriteGate {
    /** After so many groups that must go on waiting, only a tick looks at the remaining ones. */
    private static final int MAX_BLOCKED = 32;

    /** The writes of one member. */
    abstract static class Writer {
        private final long group;
        private final long member;
        private long waitingBytes;
        private boolean isInQueue;

        /* What it has proposed in a round of Readys. Its lines do not have that yet. */
        private long round;
        private long proposedBytes;

        Writer(long group, long member) {
            this.group = group;
            this.member = member;
        }

        /** Returns the voters, or none if the member does not lead: it then refuses each write at once. */
        abstract List<Long> voters();

        abstract boolean isDeleted(long voter);

        /** Returns whether the node keeps entries of earlier rounds from a voter, so that its line does not show them. */
        abstract boolean holdsBack(long voter);

        /** Returns whether the member leads, although its removal is under way. */
        abstract boolean leaves();

        /** Proposes the oldest write that waits, if it fits now. Returns whether it does. */
        abstract boolean proposeNext();
    }

    private enum Question {
        RUNS,
        FITS_NOW,
        FITS_IN_TURN,
        IS_IN_TIME
    }

    private final FailureDetector detector;
    private final Outbox outbox;
    private final Deque<Writer> queue = new ArrayDeque<>();
    private final List<Writer> blocked = new ArrayList<>();
    private long waitingBytes;
    private int waitingGroups;
    private boolean hasTicked;

    private long round = 1;
    private long proposedBytes;
    private int proposingGroups;

    public WriteGate(FailureDetector detector, Outbox outbox) {
        this.detector = detector;
        this.outbox = outbox;
    }

    /** Counts a command as proposed, unless it must wait. */
    boolean admits(Writer writer, int bytes, boolean hasTurn) {
        List<Long> voters = writer.voters();
        if (voters.size() < 2) {
            return true;
        } else if (!holdsForMajority(
                voters, hasTurn || waitingGroups == 0 ? Question.FITS_IN_TURN : Question.FITS_NOW, writer, bytes)) {
            return false;
        }
        proposingGroups += writer.round == round ? 0 : 1;
        writer.proposedBytes = proposedBytesOf(writer) + bytes;
        writer.round = round;
        proposedBytes += bytes;
        return true;
    }

    /** Counts a command as waiting, unless it would wait for over an election timeout, or no majority runs. */
    boolean queues(Writer writer, int bytes) {
        List<Long> voters = writer.voters();
        if (voters.size() > 1 && !holdsForMajority(voters, Question.IS_IN_TIME, writer, bytes)) {
            return false;
        }
        count(writer, bytes);
        if (!writer.isInQueue) {
            writer.isInQueue = true;
            queue.add(writer);
        }
        return true;
    }

    boolean hasMajority(Writer writer) {
        return holdsForMajority(writer.voters(), Question.RUNS, writer, 0);
    }

    /** Notes that more or fewer bytes of a member wait. */
    void count(Writer writer, long change) {
        waitingGroups += Long.signum(writer.waitingBytes + change) - Long.signum(writer.waitingBytes);
        writer.waitingBytes += change;
        waitingBytes += change;
    }

    private long proposedBytesOf(Writer writer) {
        return writer.round == round ? writer.proposedBytes : 0;
    }

    private boolean holdsForMajority(List<Long> voters, Question question, Writer writer, int bytes) {
        int count = 0;
        for (int i = 0; i < voters.size() && 2 * count <= voters.size(); i++) {
            count += voters.get(i) == writer.member || holds(question, writer, voters.get(i), bytes) ? 1 : 0;
        }
        return 2 * count > voters.size();
    }

    private boolean holds(Question question, Writer writer, long voter, int bytes) {
        if (detector.isDown(voter) || writer.isDeleted(voter)) {
            return false;
        }
        Line line = outbox.lineTo(voter);
        return switch (question) {
            case RUNS -> true;
            case FITS_NOW -> fits(line, writer, bytes, line.entryBytes() == 0) && !writer.holdsBack(voter);
            case FITS_IN_TURN -> fits(line, writer, bytes, true) && !writer.holdsBack(voter);
            case IS_IN_TIME -> !line.delaysCommand(bytes, writer.waitingBytes, waitingBytes, waitingGroups + 1);
        };
    }

    private boolean fits(Line line, Writer writer, int bytes, boolean mayTakeAnySpace) {
        return (mayTakeAnySpace && line.entryBytes() + proposedBytes < line.windowBytes())
                || line.isWithinShare(
                        writer.group, proposedBytesOf(writer) + bytes, waitingGroups + proposingGroups + 1);
    }

    public void tick() {
        hasTicked = true;
    }

    /** Proposes the writes that fit now. Call this when the lines have the entries of all earlier proposals. */
    public void resume() {
        round++;
        proposedBytes = 0;
        proposingGroups = 0;
        while (!queue.isEmpty() && (hasTicked || blocked.size() < MAX_BLOCKED)) {
            Writer next = queue.remove();
            if (next.waitingBytes == 0) {
                next.isInQueue = false;
            } else if (next.proposeNext()) {
                queue.add(next);
            } else {
                blocked.add(next);
            }
        }
        hasTicked = false;
        while (!blocked.isEmpty()) {
            queue.addFirst(blocked.remove(blocked.size() - 1));
        }
    }
}
