package dev.keelraft.host.compare;

import java.util.StringJoiner;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * An open loop: a fixed number of commands is due each millisecond, whatever has become of the earlier ones. A latency
 * counts from that time, so a stall of the library or of its client counts for each command that it delays.
 */
final class FixedRate {
    static final int COMMAND_BYTES = 128;
    static final int SIGNIFICANT_DIGITS = 2;

    /** Further commands wait in the client, because some libraries would refuse them. */
    private static final int MAX_IN_FLIGHT = 4096;

    private static final long MILLISECOND = 1_000_000;

    private FixedRate() {}

    /** Returns pairs of a latency in microseconds, and the number of commands that had it. */
    static String run(Member member, int perMillisecond, long millis) throws Exception {
        Histogram micros = new Histogram(SIGNIFICANT_DIGITS);
        long all = perMillisecond * millis;
        long begin = System.nanoTime();
        for (long sent = 0, done = 0; done < all; ) {
            boolean maySend = sent < all && sent - done < MAX_IN_FLIGHT;
            long untilDue = begin + sent / perMillisecond * MILLISECOND - System.nanoTime();
            int oldest = (int) (done % MAX_IN_FLIGHT);
            if (maySend && untilDue <= 0) {
                int offset = (int) (sent * COMMAND_BYTES % Member.POOL.length);
                member.write((int) (sent++ % MAX_IN_FLIGHT), 0, offset, COMMAND_BYTES);
            } else if (done == sent) {
                LockSupport.parkNanos(untilDue);
            } else if (!maySend || member.isAnswered(oldest, untilDue)) {
                member.await(oldest);
                micros.recordValue((System.nanoTime() - begin - done++ / perMillisecond * MILLISECOND) / 1000);
            }
        }
        StringJoiner pairs = new StringJoiner(" ");
        micros.recordedValues()
                .forEach(each -> pairs.add(each.getValueIteratedTo() + " " + each.getCountAtValueIteratedTo()));
        return pairs.toString();
    }
}
