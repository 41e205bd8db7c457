package dev.keelraft.loop;

import dev.keelraft.loop.internal.Observer;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Keeps wrong directories out of the group: they have forgotten their votes and entries, or have those of another group.
 *
 * <ol>
 *   <li>A member stores the first directory that it learns of each id. Each packet has all that its sender knows, and the
 *       receiver stores them before the entries of that packet.
 *   <li>A new founder waits for the others: see {@link Founding}. A later member becomes a voter only when the leader knows its
 *       directory: see {@link Changes}. So each member that counts a vote knows the directory of that voter.
 *   <li>An older copy has the same number as its original, and {@link Marks} find it.
 *   <li>A member with other founders, with another {@link Origin}, or with other directories for all members, is of another group: its entries have the same
 *       indexes and terms, but other contents. Neither side can know which group is wanted, so both continue.
 *   <li>A member that learns that its own directory is wrong stops: see {@link Refusal}.
 * </ol>
 */
final class Peers {
    private static final int QUIET_WAIT_TICKS = 50;

    /** A member greets the voters when it has heard no leader for so many ticks, or for an election timeout. */
    private static final int MAX_LEADERLESS_TICKS = 10;

    /** After so many rounds of greetings without any answer, a member doubts its address. */
    private static final int MAX_UNHEARD_GREETINGS = 10;

    /** A rescue raises the term by twice as much. No group holds so many elections. */
    private static final long TERMS_OF_RESCUE = 1 << 19;

    private static final String REPLACE = " by a member with a new id and an empty directory."
            + " That needs a majority: if a majority is lost, follow kernel/docs/rescue.md";

    final long self;
    final long directory;
    final Links links;
    final Marks marks;
    final Addresses addresses;
    final Founding founding;
    private final int heartbeatTicks;

    /** In so many ticks, each running member of the group greets this one, or its leader sends a heartbeat. */
    final int greetingTicks;

    private final StoredFile file;
    private final List<Long> founders;
    private final Refusal refusal;
    private final Progress progress;
    private final Jobs jobs;
    private final Writes writes;
    private final Wal wal;

    /** False if the log has begun without a stored list. The given list may then be wrong, and must stay correctable. */
    private final boolean storesFounders;

    /** These get a greeting at the next tick. An answer at once could start an endless exchange. */
    private final Set<Long> uninformed = new TreeSet<>();

    /** So do the refused processes at these addresses. */
    private final Map<Long, String> strangers = new TreeMap<>();

    private Directories known;
    private int openSaves;
    private boolean hasBegun;
    private long ticks;
    private long heardTick;

    /* The leader that has committed other entries than this member, or 0, and when this member stops for that. */
    private long contradictor;
    private long stopTick = Long.MAX_VALUE;

    Peers(AsyncLoop.Builder settings, Wal wal, Progress progress, Jobs jobs, Writes writes, Observer observer)
            throws IOException {
        this.wal = wal;
        this.progress = progress;
        this.jobs = jobs;
        this.writes = writes;
        founders = Origin.isAllOf(wal) ? wal.recovered().snapshot().confState().voters() : settings.founders;
        self = wal.identity().memberId();
        directory =
                wal.incarnation().getMostSignificantBits() ^ wal.incarnation().getLeastSignificantBits();
        refusal = new Refusal(wal, jobs);
        marks = new Marks(wal, jobs);
        addresses = new Addresses(settings, wal, jobs, writes);
        links = new Links(settings, wal.identity(), marks.process(), this::envelope, addresses, jobs, observer);
        file = Directories.fileOf(wal);
        Directories own = new Directories(founders, Map.of(self, directory));
        if (Directories.readFile(file.outside()).contradicts(own, self)
                || Directories.readFile(file).contradicts(own, self)) {
            throw new IOException(describeLoss(self));
        }
        Directories stored = Directories.load(file);
        boolean isBound = !wal.storage().isNew() && !stored.founders().isEmpty();
        storesFounders = isBound || isNew();
        known = stored.with(own).withOrigin(Origin.of(wal)).withFounders(isBound ? stored.founders() : founders);
        if (differ(settings.founders, known.founders())) {
            jobs.warn("ignores the founders " + settings.founders + ": its group has begun with " + known.founders()
                    + ". Give that list, and use changeMembers to change the members");
        }
        if (storesFounders && (!known.founders().equals(stored.founders()) || known.origin() != stored.origin())) {
            store(known);
        }
        greetingTicks = Math.min(MAX_LEADERLESS_TICKS, settings.config.electionTicks());
        heartbeatTicks = settings.config.heartbeatTicks();
        boolean isNewFounder = isNew() && founders.contains(self);
        // Several founders seldom lose their directories at once. They listen until each member can have greeted once.
        int listenTicks = founders.size() == 1 ? 2 * greetingTicks : Math.ceilDiv(greetingTicks, 2);
        founding = new Founding(founders, self, isNewFounder ? listenTicks : 0);
        hasBegun = founding.isDone();
    }

    private boolean isNew() {
        return wal.storage().isNew() || Origin.isAllOf(wal);
    }

    /** Returns whether the node may act. */
    boolean hasBegun() {
        return hasBegun;
    }

    boolean knows(long member) {
        return known.has(member);
    }

    void tick(long leader) {
        founding.tick();
        if (ticks >= stopTick) {
            throw refusal.ofOtherHistory(contradictor, wal.storage().hardState().term());
        }
        if (++ticks >= QUIET_WAIT_TICKS && !hasBegun) {
            jobs.warn(founding.describeWait());
        }
        greetFounders();
        // A voter with a wrong directory may take itself for the only one, and then asks no other member.
        boolean lacksLeader = leader == 0 || (leader != self && links.silentTicks(leader) >= 2L * heartbeatTicks);
        if (hasBegun && lacksLeader && (ticks - 1) % Math.ceilDiv(greetingTicks, 5) == 0) {
            uninformed.addAll(progress.members.voters());
            uninformed.remove(self);
            if (addresses.areUsed
                    && !uninformed.isEmpty()
                    && ticks - heardTick > (long) MAX_UNHEARD_GREETINGS * greetingTicks) {
                jobs.warn("hears no other member. If they run, check that they reach it at '" + addresses.of(self)
                        + "', which its builder has given");
            }
        }
        if (openSaves == 0) {
            uninformed.forEach(links::greet);
            uninformed.clear();
            strangers.forEach(links::greetAt);
            strangers.clear();
        }
        links.tick();
    }

    /** Stops this member, after it has greeted the voters: it may have the only mark that reveals an older copy. */
    void noteOtherHistory(long leader) {
        contradictor = leader;
        stopTick = ticks + 2L * greetingTicks;
    }

    /** Other founders rely on a greeting, so it names only what is durable. */
    void greetFounders() {
        if (!hasBegun && openSaves == 0) {
            hasBegun = founding.isDone();
            founders.stream().filter(founder -> founder != self).forEach(links::greet);
        }
    }

    /** Learns from a packet, and returns whether the node may get its items. Throws if this member's directory is wrong. */
    boolean admits(Packet packet, long term) {
        if (contradictor != 0) {
            return false; // A snapshot would replace what may be the last copy of acknowledged writes.
        } else if (wal.storage().isNew() && !founders.contains(self) && !packet.isOfRaft()) {
            return false; // An empty joiner must not take the directories of a stranger for those of its group.
        }
        if (packet.form() == Packet.Form.FALLBACK
                || !hasTrueDirectory(packet, term)
                || !marks.admits(packet, uninformed::add)) {
            uninformed.add(packet.from());
            noteStranger(packet);
            return false;
        }
        if (isFromBeforeRescue(packet, term)) {
            return false;
        }
        links.heard(packet);
        heardTick = ticks;
        addresses.learn(packet.from(), packet.addresses());
        Directories theirs = packet.directories();
        if (known.founders().isEmpty() && !theirs.founders().isEmpty() && packet.isOfRaft()) {
            store(known.with(theirs).withFounders(theirs.founders()));
        } else if (!known.byMember().keySet().containsAll(theirs.byMember().keySet())) {
            store(known.with(theirs));
        }
        if (!hasBegun) {
            founding.note(packet, known);
            if (founding.isDone()) {
                greetFounders();
            }
        } else if (!packet.hasBegun()) {
            uninformed.add(packet.from());
        }
        return hasBegun;
    }

    private void noteStranger(Packet packet) {
        String address = packet.addresses().textOf(packet.from());
        if (!address.isEmpty() && !address.equals(addresses.of(packet.from()))) {
            strangers.put(packet.from(), address);
        }
    }

    private boolean hasTrueDirectory(Packet packet, long term) {
        Directories theirs = packet.directories();
        long from = packet.from();
        if (!known.equals(theirs)) {
            // A sole founder has no proof of its own. Other members of a group that it has never met are the better
            // one.
            boolean isOutvoted = known.founders().equals(List.of(self)) && known.hasOnly(self) && packet.isOfRaft();
            boolean isOfGroup = known.agreesOnAny(theirs);
            if (hasOtherOrigin(packet)) {
                return refuse("member " + Long.toUnsignedString(from)
                        + " and this member have not begun from the same backup. Give each founder of a new group"
                        + " an empty directory and the same backup, and stop each member of the old group");
            } else if (known.contradicts(theirs, from) && (isOfGroup || !packet.hasBegun())) {
                return refuse(describeLoss(from));
            } else if (known.contradicts(theirs, self) && (isOfGroup || isOutvoted || isNew())) {
                throw refusal.of(from, term, describeLoss(self));
            } else if (differ(theirs.founders(), known.founders())) {
                String problem = "member " + Long.toUnsignedString(from) + " has the founders " + theirs.founders()
                        + ", and this member has " + known.founders()
                        + ". Give each member, also one that joins, the list with which the group has begun."
                        + " A member that has begun with another list has another state, and needs an empty directory";
                if (isOutvoted) {
                    throw wal.storage().isNew() ? new IllegalStateException(problem) : refusal.of(from, term, problem);
                }
                return refuse(problem);
            } else if (!isOfGroup && known.contradictsAny(theirs)) {
                return refuse(
                        "member " + Long.toUnsignedString(from) + " is of another group with this cluster id: it knows"
                                + " the members with other directories. Check the addresses. Stop the member that is left from an"
                                + " earlier group, or has lost its directory, and replace it" + REPLACE);
            }
        }
        if (marks.isOutdatedBy(packet)) {
            throw refusal.of(
                    from,
                    term,
                    "this directory is an older copy, or its disk has lost synced writes."
                            + " If the newest directory is lost, replace this member" + REPLACE);
        } else if (packet.items().contains(new Packet.Exclusion())) {
            throw refusal.of(
                    from, term, "a rescue has removed this member. Wipe its directory, and never use its id again");
        }
        return true;
    }

    /** An empty joiner has no origin yet. A founder that has lost its directory must learn that, and not begin again. */
    private boolean hasOtherOrigin(Packet packet) {
        Directories theirs = packet.directories();
        if (known.origin() == theirs.origin()) {
            return false;
        } else if (theirs.origin() == 0) {
            return packet.hasBegun() || known.founders().contains(packet.from());
        }
        return known.origin() != 0 || !isNew() || (founders.contains(self) && !known.contradicts(theirs, self));
    }

    /**
     * Keeps the members that a rescue has removed away from the node. They would learn its term, and then depose its leader. Which
     * members remain is known only when the rescue is applied.
     */
    private boolean isFromBeforeRescue(Packet packet, long term) {
        if (packet.marks().isEmpty()
                || term - packet.marks().getFirst().reached().term() < TERMS_OF_RESCUE) {
            return false;
        } else if (term - progress.term >= TERMS_OF_RESCUE) {
            return true;
        } else if (progress.hasMember(packet.from())) {
            return false;
        }
        links.send(packet.from(), new Packet.Exclusion());
        return true;
    }

    private boolean refuse(String problem) {
        jobs.warn("refuses a packet: " + problem);
        return false;
    }

    private static boolean differ(List<Long> founders, List<Long> others) {
        return !founders.isEmpty() && !others.isEmpty() && !founders.equals(others);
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
                + " has run with another directory. Check its path and its volume. If that directory is lost, replace the member"
                + REPLACE + ". If the group has never served, start all founders with empty directories";
    }

    private Packet envelope(List<Packet.Item> items, Packet.Form form, long to) {
        // An empty joiner has not begun, as far as others are concerned: it knows nothing of the founders.
        boolean vouches = founders.contains(self) ? hasBegun : !wal.storage().isNew();
        List<Packet.Item> all = form == Packet.Form.SECOND ? addresses.addTo(items, links.addressDigest(to)) : items;
        return new Packet(form, self, vouches, known, progress.index, marks.toSend(to, progress.members), all);
    }
}
