package dev.keelraft.groups.host;

import java.util.List;

/** Decides whether this process is much slower than its peers in one respect: its disk, or its network. */
final class Health {
    /** A process is slow after so many election timeouts, and healthy again after so many. */
    private static final int SLOW_TIMEOUTS = 3;

    private static final int HEALTHY_TIMEOUTS = 10;

    private final int timeoutTicks;
    private boolean isSlow;

    /** For how many ticks in a row the delays have contradicted {@link #isSlow}. */
    private int contraryTicks;

    Health(int timeoutTicks) {
        this.timeoutTicks = timeoutTicks;
    }

    /** Compares delays in ticks, which may be {@link Report#UNKNOWN}. Only a minority of the processes can be slow. */
    void tick(long own, List<Long> ofPeers) {
        List<Long> known = ofPeers.stream().filter(ticks -> ticks >= 0).sorted().toList();
        if (own < 0 || known.isEmpty()) {
            contraryTicks = 0;
            return;
        }
        long usual = known.get(known.size() / 2);
        boolean isContrary = isSlow ? own <= 1 + 2 * usual : own >= 2 + 3 * usual;
        contraryTicks = isContrary ? contraryTicks + 1 : 0;
        if (contraryTicks >= (isSlow ? HEALTHY_TIMEOUTS : SLOW_TIMEOUTS) * timeoutTicks) {
            isSlow = !isSlow;
            contraryTicks = 0;
        }
    }

    boolean isSlow() {
        return isSlow;
    }
}
