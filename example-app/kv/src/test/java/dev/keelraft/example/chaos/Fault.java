package dev.keelraft.example.chaos;

import dev.keelraft.example.chaos.Network.Flow;
import java.io.IOException;
import java.util.concurrent.locks.LockSupport;

/** What can happen to a member, its disk or its network. */
enum Fault {
    /** {@code kill -9}; the member starts again after a while. */
    KILL,
    /** All members are killed at the same time. */
    KILL_ALL,
    /** The process stands still, and goes on as if nothing had happened. */
    PAUSE,
    /** The member hears nobody, and nobody hears it. */
    CUT,
    /** The member hears nobody, but the others hear it. */
    CUT_INCOMING,
    /** Nobody hears the member, but it hears the others. */
    CUT_OUTGOING,
    /** Messages to and from the member take their time. */
    DELAY,
    /** Few bytes get through. */
    THROTTLE,
    /** Connections break again and again. */
    RESET,
    /** The member has lost its disk. It is removed, and a new one takes its place. */
    REPLACE,
    /**
     * The disk is set back to an older copy, which lacks what the member has acknowledged since. Then the member gets what is
     * missing, or ends and is replaced.
     */
    OLD_COPY,
    /** A fourth member joins and leaves. */
    GROW,
    /** The disk has no room for a while. */
    FULL_DISK,
    /** The disk reports an error for a sync. The member must end, as it cannot know what is stored. */
    FAILING_SYNC;

    /** Does it to the member, for this time, and heals it. */
    void inflict(Members members, Member member, Disks disks, long nanos) throws IOException, InterruptedException {
        switch (this) {
            case KILL -> {
                member.kill();
                LockSupport.parkNanos(nanos);
            }
            case KILL_ALL -> {
                for (Member each : members.all()) {
                    each.signal("KILL");
                }
                for (Member each : members.all()) {
                    each.kill();
                }
            }
            case PAUSE -> {
                member.signal("STOP");
                LockSupport.parkNanos(nanos);
                member.signal("CONT");
            }
            case CUT -> disturb(members, member, Flow.CUT, Flow.CUT, nanos);
            case CUT_INCOMING -> disturb(members, member, Flow.CUT, Flow.OPEN, nanos);
            case CUT_OUTGOING -> disturb(members, member, Flow.OPEN, Flow.CUT, nanos);
            case DELAY -> disturb(members, member, new Flow(false, 60, 0), new Flow(false, 60, 0), nanos);
            case THROTTLE -> disturb(members, member, new Flow(false, 0, 100_000), new Flow(false, 0, 100_000), nanos);
            case RESET -> {
                long end = System.nanoTime() + nanos;
                while (System.nanoTime() - end < 0) {
                    members.all().forEach(each -> each.network().reset());
                    LockSupport.parkNanos(150_000_000);
                }
            }
            case REPLACE -> {
                member.kill();
                replace(members, member, disks);
            }
            case OLD_COPY -> {
                member.signal("STOP");
                disks.copy(member);
                member.signal("CONT");
                LockSupport.parkNanos(nanos);
                member.kill();
                members.awaitLeader();
                disks.restore(member);
                member.restart();
                if (!members.takesBack(member)) {
                    replace(members, member, disks);
                }
            }
            case GROW -> {
                members.add(members.free());
                LockSupport.parkNanos(nanos);
                members.remove(members.free());
                members.free().awaitEnd();
                disks.wipe(members.free());
            }
            case FULL_DISK -> {
                disks.fill(member);
                LockSupport.parkNanos(nanos);
                disks.makeRoom(member);
            }
            case FAILING_SYNC -> disks.failSync(member);
        }
    }

    private static void replace(Members members, Member member, Disks disks) throws IOException {
        members.remove(member);
        disks.wipe(member);
        members.add(member);
    }

    private static void disturb(Members members, Member member, Flow incoming, Flow outgoing, long nanos) {
        members.network(member, incoming, outgoing);
        LockSupport.parkNanos(nanos);
        members.network(member, Flow.OPEN, Flow.OPEN);
    }
}
