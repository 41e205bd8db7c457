package dev.keelraft.loop;

import dev.keelraft.Storage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * How far one process of a member has brought its directory. Each process begins where the last one has ended, unless its
 * directory is an older copy.
 *
 * @param process a random number of each start
 */
record Mark(long member, long process, Point start, Point reached) {
    static final int BYTES = 6 * Long.BYTES;

    /**
     * The durable promises of a log. They never go back: the term only rises, a vote stays for its term, and no leader replaces
     * an entry of its own term (paper, figure 3). Entries of earlier terms commit nothing (paper, 5.4.2).
     *
     * @param promises 1 for a vote, plus the index of the last entry if that is of this term
     */
    record Point(long term, long promises) {
        static Point of(Storage log) {
            long term = log.hardState().term();
            long index = log.term(log.lastIndex()) == term ? log.lastIndex() : 0;
            return new Point(term, index + (log.hardState().vote() == 0 ? 0 : 1));
        }

        boolean isAfter(Point other) {
            return term == other.term ? promises > other.promises : term > other.term;
        }
    }

    /** Returns whether this process has all that another mark of its member has promised. */
    boolean covers(Mark other) {
        return process == other.process || !other.reached.isAfter(start);
    }

    static void writeAll(List<Mark> marks, ByteBuffer out) {
        out.putInt(marks.size());
        for (Mark mark : marks) {
            out.putLong(mark.member).putLong(mark.process);
            out.putLong(mark.start.term).putLong(mark.start.promises);
            out.putLong(mark.reached.term).putLong(mark.reached.promises);
        }
    }

    static List<Mark> readAll(ByteBuffer in) {
        List<Mark> marks = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            marks.add(new Mark(
                    in.getLong(),
                    in.getLong(),
                    new Point(in.getLong(), in.getLong()),
                    new Point(in.getLong(), in.getLong())));
        }
        return marks;
    }
}
