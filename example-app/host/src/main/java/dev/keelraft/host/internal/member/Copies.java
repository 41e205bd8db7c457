package dev.keelraft.host.internal.member;

import dev.keelraft.host.internal.net.BusyException;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.host.internal.threads.Ids;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps <b>a copy of a directory</b> out of the cluster. If both run, one member votes twice. If the copy runs
 * later, it lacks the entries that the original has acknowledged. Any thread.
 *
 * <p>While a member is connected, the host refuses a second process with that id. The member may only have restarted,
 * so the host probes the first process. If that still answers, the second process is a copy. The host then names the
 * copy in its greeting, and the copy marks its own directory as outdated.
 */
final class Copies {
    /** Compared by reference: a probe counts only for a suspicion that has lasted since before it began. */
    private static final class Suspect {
        final long process;

        Suspect(long process) {
            this.process = process;
        }
    }

    private final Wal wal;
    private final Greetings.Parts parts;

    /** The second processes that have called, by member. */
    private final Map<Long, Suspect> suspects = new ConcurrentHashMap<>();

    /** The last process of each member that was found to be a copy. It may never ask for its verdict. */
    private final Map<Long, Long> copies = new ConcurrentHashMap<>();

    private volatile long found;

    /** The member that has named this process, or 0. */
    private volatile long witness;

    private boolean isRecorded;

    Copies(Wal wal, Greetings.Parts parts) {
        this.wal = wal;
        this.parts = parts;
    }

    /** Returns the last process that this host has found to be a copy, or 0. */
    long found() {
        return found;
    }

    /** Returns whether a member has found this process to be a copy. */
    boolean isSelf() {
        return witness != 0;
    }

    /** Refuses a connection if one of the two processes is known to be a copy. */
    void refuseKnown(Greeting own, long member, Greeting other) throws IOException {
        if (other.copy() == own.process() && own.identity().matches(other.identity())) {
            witness = member;
        }
        if (witness != 0 || Long.valueOf(other.process()).equals(copies.get(member))) {
            throw new IOException("two processes run as member "
                    + Ids.text(witness != 0 ? wal.identity().memberId() : member)
                    + ". The later one has a copy of the directory, and takes no part: stop it");
        }
    }

    /** Checks a process of a member, while the one with the first greeting is connected. */
    void checkOther(long member, Greeting first, Greeting other, boolean isIncoming) throws IOException {
        if (first.process() == other.process()) {
            if (other.hasLostData()) {
                clear(member);
            }
            return;
        }
        if (!isIncoming
                || first.hasLostData()
                || first.hasUnknownRescue(parts.lost().all())) {
            suspects.remove(member);
            return;
        }
        if (first.directory() == other.directory() && first.givenUp().equals(other.givenUp())) {
            suspects.putIfAbsent(member, new Suspect(other.process()));
        }
        // The connection of a machine that has lost its power stays open until the silence ends it.
        throw new BusyException("member " + Ids.text(wal.identity().memberId())
                + " is still connected to another process of member " + Ids.text(member)
                + ". If this lasts, two processes have that id: stop the later one");
    }

    /** Drops the suspicion, because the first process of a member may have ended. */
    void clear(long member) {
        suspects.remove(member);
    }

    /**
     * Calls the first process of each suspect. Only on the first loop thread.
     *
     * @param isAlone whether no member has accepted this process. It then gets their greetings only with probes
     */
    void probe(boolean isAlone) {
        if (witness != 0 && !isRecorded) {
            isRecorded = true;
            wal.groups().stream()
                    .filter(group -> wal.recovered(group).lastIndex() > 0)
                    .forEach(group -> parts.known().noteCopy(group, witness));
        }
        parts.moved().addresses().forEach((member, address) -> {
            Suspect suspect = suspects.get(member);
            if (suspect != null || (isAlone && !isRecorded)) {
                var _ = parts.transport().probe(member, address).thenAccept(answers -> {
                    if (suspect != null && suspects.remove(member, suspect) && answers) {
                        copies.put(member, suspect.process);
                        found = suspect.process;
                    }
                });
            }
        });
    }
}
