package dev.keelraft.example.chaos;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/** Chooses one fault after another, and heals the cluster after each. */
final class Nemesis {
    /** The next fault, the member that it strikes, and how long it lasts. */
    record Strike(Fault fault, Member member, long nanos) {}

    private final Random random;
    private final Members members;
    private final Disks disks;
    private final List<Fault> possible = new ArrayList<>(List.of(Fault.values()));
    private int turn;

    Nemesis(long seed, Members members, Disks disks) throws InterruptedException {
        this.random = new Random(seed);
        this.members = members;
        this.disks = disks;
        if (!disks.canBeFull()) {
            possible.remove(Fault.FULL_DISK);
        }
        if (!Disks.canFail()) {
            possible.remove(Fault.FAILING_SYNC);
        }
        Collections.shuffle(possible, random);
    }

    /** Returns each fault once, and then any. */
    Strike next() {
        Fault fault = possible.get(turn < possible.size() ? turn++ : random.nextInt(possible.size()));
        Member member = random.nextBoolean()
                ? members.leader().orElse(members.all().get(0))
                : members.all().get(random.nextInt(members.all().size()));
        return new Strike(fault, member, 500_000_000L + random.nextInt(2_000) * 1_000_000L);
    }

    void inflict(Strike strike) throws IOException, InterruptedException {
        strike.fault.inflict(members, strike.member, disks, strike.nanos);
    }

    /** Starts members that have ended, and leaves the cluster alone for a moment. */
    void heal() throws IOException {
        for (Member member : members.all()) {
            if (!member.isRunning()) {
                member.restart();
            }
        }
        members.awaitHealthy();
        LockSupport.parkNanos(random.nextInt(500) * 1_000_000L);
    }
}
