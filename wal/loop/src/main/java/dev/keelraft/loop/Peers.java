package dev.keelraft.loop;

import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Sends packets, and refuses those of a member that has lost its directory: it has forgotten its votes and entries.
 *
 * <ol>
 *   <li>A member stores the first directory that it learns of each id. Each packet has all that its sender knows, and the
 *       receiver stores them before the entries of that packet.
 *   <li>A new founder does nothing until each founder has stored the same founders and their directories. A member that
 *       has begun, and names these founders and this directory, proves that too.
 *   <li>A later member becomes a voter only when the leader knows its directory: see {@link Requests#changeMembers}.
 * </ol>
 *
 * <p>So each member that counts a vote knows the directory of that voter.
 *
 * <p>A member with other founders is refused too: its entries have the same indexes and terms, but other contents.
 */
final class Peers {
    private static final int QUIET_WAIT_TICKS = 50;

    final long self;
    final long directory;
    private final long cluster;
    private final Path file;
    private final List<Long> founders;
    private final Transport transport;
    private final Jobs jobs;
    private final Writes writes;
    private final Wal wal;

    /** False if the log has begun without a stored list. The given list may then be wrong, and must stay correctable. */
    private final boolean storesFounders;

    /** The founders that have not confirmed the directories yet. Empty on a member that need not wait. */
    private final Set<Long> awaited = new TreeSet<>();

    /** These get a greeting at the next tick. An answer at once could start an endless exchange. */
    private final Set<Long> uninformed = new TreeSet<>();

    private final Map<Long, Long> heardTicks = new HashMap<>();
    private Directories known;
    private int openSaves;
    private boolean hasBegun;
    private long ticks;

    Peers(Wal wal, List<Long> founders, Transport transport, Jobs jobs, Writes writes) throws IOException {
        this.wal = wal;
        this.founders = founders;
        this.transport = transport;
        this.jobs = jobs;
        this.writes = writes;
        self = wal.identity().memberId();
        cluster = wal.identity().clusterId();
        directory =
                wal.incarnation().getMostSignificantBits() ^ wal.incarnation().getLeastSignificantBits();
        file = StoredFile.beside(wal, "DIRECTORIES");
        Directories own = new Directories(founders, Map.of(self, directory));
        Directories stored = Directories.load(file);
        boolean isBound = !wal.storage().isNew() && !stored.founders().isEmpty();
        storesFounders = isBound || wal.storage().isNew();
        known = stored.with(own).withFounders(isBound ? stored.founders() : founders);
        if (known.contradicts(own, self)) {
            throw new IOException(describeLoss(self));
        }
        if (differ(founders, known.founders())) {
            jobs.warn("ignores the founders " + founders + ": its group has begun with " + known.founders()
                    + ". Give that list, and use changeMembers to change the members");
        } else if (storesFounders && !known.founders().equals(stored.founders())) {
            store(known);
        }
        if (wal.storage().isNew() && founders.contains(self)) {
            awaited.addAll(founders);
            awaited.remove(self);
        }
        hasBegun = awaited.isEmpty();
    }

    /** Returns whether the node may act. */
    boolean hasBegun() {
        return hasBegun;
    }

    String describeWait() {
        List<Long> unheard = awaited.stream()
                .filter(founder -> !heardTicks.containsKey(founder))
                .toList();
        return "waits for the founders " + (unheard.isEmpty() ? awaited : unheard) + ": a new group needs all of them"
                + (unheard.isEmpty() ? ", with the same list" : "");
    }

    boolean knows(long member) {
        return known.byMember().containsKey(member);
    }

    long silentTicks(long member) {
        return heardTicks.containsKey(member) ? ticks - heardTicks.get(member) : Long.MAX_VALUE;
    }

    void tick() {
        if (++ticks >= QUIET_WAIT_TICKS && !hasBegun) {
            jobs.warn(describeWait());
        }
        greetFounders();
        if (openSaves == 0) {
            uninformed.forEach(member -> send(member, new Packet.Greeting()));
            uninformed.clear();
        }
    }

    /** Other founders rely on a greeting, so it names only what is durable. */
    void greetFounders() {
        if (!hasBegun && openSaves == 0) {
            hasBegun = awaited.isEmpty();
            founders.stream()
                    .filter(founder -> founder != self)
                    .forEach(founder -> send(founder, new Packet.Greeting()));
        }
    }

    /** Learns from a packet, and returns whether the node may get its content. */
    boolean admits(Packet packet) {
        Directories theirs = packet.directories();
        if (known.contradicts(theirs, packet.from())) {
            jobs.warn("refuses a packet: " + describeLoss(packet.from()));
            uninformed.add(packet.from());
            return false;
        } else if (known.contradicts(theirs, self)) {
            String problem = "member " + Long.toUnsignedString(packet.from()) + " says that " + describeLoss(self);
            if (wal.storage().isNew()) {
                throw new IllegalStateException(problem);
            }
            jobs.warn("refuses a packet: " + problem);
            return false;
        } else if (differ(theirs.founders(), known.founders())) {
            jobs.warn("refuses a packet: member " + Long.toUnsignedString(packet.from()) + " has the founders "
                    + theirs.founders() + ", and this member has " + known.founders()
                    + ". Give each member, also one that joins, the list with which the group has begun."
                    + " A member that has begun with another list has another state, and needs an empty directory");
            uninformed.add(packet.from());
            return false;
        }
        heardTicks.put(packet.from(), ticks);
        // Any stranger may greet, but only a member that has begun sends more.
        if (known.founders().isEmpty() && !theirs.founders().isEmpty() && packet.content() instanceof Packet.Raft) {
            store(known.with(theirs).withFounders(theirs.founders()));
        } else if (!known.byMember().keySet().containsAll(theirs.byMember().keySet())) {
            store(known.with(theirs));
        }
        if (!hasBegun && theirs.founders().equals(founders)) {
            noteConfirmation(packet);
        } else if (hasBegun && !packet.hasBegun()) {
            uninformed.add(packet.from());
        }
        return hasBegun;
    }

    private static boolean differ(List<Long> founders, List<Long> others) {
        return !founders.isEmpty() && !others.isEmpty() && !founders.equals(others);
    }

    private void noteConfirmation(Packet packet) {
        Map<Long, Long> theirs = packet.directories().byMember();
        if (packet.hasBegun() && theirs.containsKey(self)) {
            awaited.clear();
        } else if (founders.stream()
                .allMatch(id -> theirs.containsKey(id) && !known.contradicts(packet.directories(), id))) {
            awaited.remove(packet.from());
        }
        if (awaited.isEmpty()) {
            greetFounders();
        }
    }

    private void store(Directories next) {
        known = next;
        Directories all = storesFounders ? next : next.withFounders(List.of());
        openSaves++;
        writes.add(0, () -> all.save(file), false, () -> {
            openSaves--;
            greetFounders();
        });
    }

    private static String describeLoss(long member) {
        return "member " + Long.toUnsignedString(member)
                + " has run with another directory. If it has lost that one, replace it"
                + " by a member with a new id. That needs a majority: if a majority is lost, follow kernel/docs/rescue.md."
                + " If the group has never served, start all founders with empty directories";
    }

    void send(long member, Packet.Content content) {
        // An empty joiner has not begun, as far as others are concerned: it knows nothing of the founders.
        boolean vouches = founders.contains(self) ? hasBegun : !wal.storage().isNew();
        byte[] packet = new Packet(self, vouches, known, content).encode(cluster, member);
        try {
            transport.send(member, packet);
        } catch (Throwable e) {
            jobs.warn("cannot send to member " + Long.toUnsignedString(member), e);
        }
    }
}
