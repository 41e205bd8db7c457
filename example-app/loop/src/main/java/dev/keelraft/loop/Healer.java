package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.wal.GuardedStorage;
import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalAppendRefused;
import dev.keelraft.wal.WalException;
import dev.keelraft.wal.WalSpaceExhausted;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Searches the old entries for damage, and gets unreadable ones from the other members in turn. If none has them, it releases
 * what the retention allows. A member whose node cannot continue without them stops, so that a majority can serve without it.
 */
final class Healer {
    /** With ten ticks of 100 ms between two steps, a scrub covers 100 GiB in 28 hours. */
    private static final int TICKS_PER_STEP = 10;

    private static final int SCRUBBED_BYTES = 1 << 20;

    /** An answer has entries of so many bytes, or one. A bad block often has neighbours, which the same answer heals. */
    private static final int ANSWER_BYTES = 256 << 10;

    /** After so many steps without a restored entry, a leader that cannot apply hands over. */
    private static final int STEPS_UNTIL_HAND_OVER = 3;

    /** After so many, and one more for each other member, no member has the entries. */
    private static final int MAX_STEPS = 10;

    private final RawNode node;
    private final GuardedStorage storage;
    private final Wal wal;
    private final Jobs jobs;
    private final Writes writes;
    private final Peers peers;
    private final Snapshots snapshots;
    private final Progress progress;

    /** The members for which a job reads entries. */
    private final Set<Long> askers = new HashSet<>();

    private @Nullable WalException lastFailure;
    private boolean isScrubbing;
    private long ticks;
    private long questions;

    /* The steps in which entries were unreadable, and in which the machine has waited for those after an index. */
    private int unhealedSteps;
    private int stalledSteps;
    private long stalledIndex;

    Healer(
            RawNode node,
            GuardedStorage storage,
            Wal wal,
            Jobs jobs,
            Writes writes,
            Peers peers,
            Snapshots snapshots,
            Progress progress) {
        this.node = node;
        this.storage = storage;
        this.wal = wal;
        this.jobs = jobs;
        this.writes = writes;
        this.peers = peers;
        this.snapshots = snapshots;
        this.progress = progress;
        storage.whenFailed(failure -> lastFailure = failure);
    }

    /** Returns whether this member, as a leader, can answer no request. */
    boolean isStalled() {
        return stalledSteps >= STEPS_UNTIL_HAND_OVER;
    }

    void tick() {
        if (++ticks % TICKS_PER_STEP != 0) {
            return;
        }
        scrub();
        snapshots.scrub();
        List<UnreadableEntries> unreadable = wal.unreadableEntries();
        if (unreadable.isEmpty()) {
            if (unhealedSteps > 0) {
                jobs.warn("can read all its entries again");
            }
            unhealedSteps = 0;
            wal.damage().ifPresent(damage -> jobs.warn("finds that " + damage));
        } else {
            heal(unreadable);
        }
        repeatReads();
    }

    private void scrub() {
        if (!isScrubbing && !wal.groupsHolding(1).isEmpty()) {
            isScrubbing = true;
            jobs.onDisk(() -> {
                wal.scrub(SCRUBBED_BYTES);
                jobs.onLoop(() -> isScrubbing = false);
            });
        }
    }

    private void heal(List<UnreadableEntries> unreadable) {
        UnreadableEntries first = unreadable.getFirst();
        List<Long> others = others();
        if (++unhealedSteps <= MAX_STEPS + others.size()) {
            jobs.warn(
                    "cannot read entries in " + first.file() + ", and asks the other members for them. Check its disk");
        } else {
            unreadable.forEach(entries -> snapshots.giveUpEntries(entries.lastIndex()));
            jobs.warn("gets the entries " + first.firstIndex() + " to " + first.lastIndex() + " in " + first.file()
                    + " from no other member, and releases them unless they are retained. Until then, consumers and new"
                    + " members cannot pass them. Start a member that has them, or shorten the retention. Do not restart"
                    + " this member if its snapshot is before them");
        }
        if (!others.isEmpty()) {
            // Each damaged place gets its turn at each member, because the others may lack some.
            long turn = questions++;
            ask(others.get((int) (turn % others.size())), unreadable.get((int)
                    (turn / others.size() % unreadable.size())));
        }
    }

    /** A joiner may know only its leader. */
    private List<Long> others() {
        ConfState members = node.status().confState();
        return Stream.of(members.voters(), members.votersOutgoing(), members.learners(), List.of(node.leader()))
                .flatMap(List::stream)
                .filter(member -> member != 0 && member != peers.self)
                .distinct()
                .toList();
    }

    private void ask(long member, UnreadableEntries entries) {
        if (entries.firstIndex() <= commitIndex()) {
            peers.links.send(member, new Packet.EntriesRequest(entries.firstIndex()));
        }
    }

    private long commitIndex() {
        return wal.storage().hardState().commit();
    }

    /** No leader sends an acknowledged entry again, and a leader commits nothing after an entry that it cannot send. */
    private void repeatReads() {
        long failedIndex = storage.takeFailedIndex();
        boolean stalls = failedIndex > progress.index && progress.index == stalledIndex;
        stalledSteps = stalls ? stalledSteps + 1 : 0;
        stalledIndex = progress.index;
        if (stalls && lastFailure != null && stalledSteps > MAX_STEPS + others().size()) {
            throw lastFailure;
        }
        if (failedIndex > 0) {
            node.entriesFetched();
        }
    }

    // Packets

    /** Answers from the committed entries. */
    void receive(long member, Packet.EntriesRequest request) {
        if (request.firstIndex() >= wal.storage().firstIndex()
                && request.firstIndex() <= commitIndex()
                && askers.add(member)) {
            jobs.onDisk(() -> {
                List<Entry> entries = read(request.firstIndex());
                jobs.onLoop(() -> {
                    askers.remove(member);
                    if (!entries.isEmpty()) {
                        peers.links.send(member, new Packet.Entries(entries));
                    }
                });
            });
        }
    }

    /** Skips what this member cannot read either: the asker may have lost a longer batch. */
    private List<Entry> read(long index) {
        try {
            return wal.reader().read(index, Long.MAX_VALUE, ANSWER_BYTES);
        } catch (WalException releasedOrDamaged) {
            return wal.unreadableEntries().stream()
                    .filter(lost -> lost.firstIndex() <= index && index <= lost.lastIndex())
                    .findFirst()
                    .map(lost -> read(lost.lastIndex() + 1))
                    .orElse(List.of());
        }
    }

    void receive(long member, Packet.Entries answer) {
        List<Entry> entries = answer.entries().stream()
                .takeWhile(entry -> entry.index() <= commitIndex())
                .toList();
        List<UnreadableEntries> before = wal.unreadableEntries();
        if (!before.isEmpty() && !entries.isEmpty()) {
            writes.add(
                    Snapshots.bytesOf(entries), () -> restore(member, entries), true, () -> restored(member, before));
        }
    }

    private void restore(long member, List<Entry> entries) {
        try {
            wal.restore(0, entries);
        } catch (WalAppendRefused | WalSpaceExhausted e) {
            jobs.warn("cannot restore the entries of member " + Long.toUnsignedString(member) + ": " + e.getMessage());
        }
    }

    /** A member that has helped gets the next question at once. */
    private void restored(long member, List<UnreadableEntries> before) {
        List<UnreadableEntries> left = wal.unreadableEntries();
        if (!left.containsAll(before)) {
            unhealedSteps = 1;
            repeatReads();
            stalledSteps = 0;
            left.stream().findFirst().ifPresent(next -> ask(member, next));
        }
    }
}
