package dev.keelraft.multiraft.internal.snapshots;

import dev.keelraft.RawNode;
import dev.keelraft.model.ConfState;
import dev.keelraft.multiraft.internal.disk.SnapshotFiles;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.Wal;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Searches the old entries for damage, and replaces damaged files while the process runs. The states are intact, so a new
 * snapshot replaces both a snapshot file and applied entries.
 */
public final class Healer {
    /** A scrub reads so much in each election timeout. */
    private static final int SCRUBBED_BYTES = 1 << 20;

    /** In how many ticks a member has failed to read an entry after this applied index. */
    private record Stall(long appliedIndex, int ticks) {}

    private final Clock clock;
    private final Wal wal;
    private final SnapshotFiles files;
    private final Compactor compactor;
    private final LongPredicate isDown;
    private final Events events;
    private final Executor reader;
    private final AtomicBoolean isScrubbing = new AtomicBoolean();
    private final Map<Group, SnapshotFile> damagedSnapshots = new LinkedHashMap<>();
    private final Set<Group> failedReaders = new LinkedHashSet<>();
    private final Map<Group, Stall> stalls = new HashMap<>();

    /** The files that the operator was told of, since the process last had no damage. */
    private final Set<Path> reported = new LinkedHashSet<>();

    public Healer(
            Clock clock,
            Wal wal,
            SnapshotFiles files,
            Compactor compactor,
            LongPredicate isDown,
            Events events,
            Executor reader) {
        this.clock = clock;
        this.wal = wal;
        this.files = files;
        this.compactor = compactor;
        this.isDown = isDown;
        this.events = events;
        this.reader = reader;
    }

    /** Returns the name of a file that is known to be damaged, as long as a member or a start needs that file. */
    public Optional<String> damage() {
        return wal.unreadableEntries().stream()
                .findFirst()
                .map(entries -> String.valueOf(entries.file().getFileName()))
                .or(() -> damagedSnapshots.values().stream().findFirst().map(SnapshotFile::name))
                .or(() -> wal.damage().map(_ -> "a segment without a summary"));
    }

    /** Lets a member that has started survive its failed reads. */
    public void watch(Group group) {
        group.guarded.whenFailed(_ -> failedReaders.add(group));
    }

    public void remove(Group group) {
        stalls.remove(group);
    }

    boolean hasDamagedSnapshot(Group group) {
        return damagedSnapshots.containsKey(group);
    }

    /** Finds out whether a stream has failed because of its file, and then runs a job. */
    void checkSnapshot(Group group, SnapshotInUse use, Runnable then) {
        files.verify(use, problem -> {
            List<SnapshotFile> saved = wal.referencedSnapshots(group.key);
            if (problem.isPresent()
                    && !saved.isEmpty()
                    && saved.get(saved.size() - 1).equals(use.file())) {
                damagedSnapshots.put(group, use.file());
                report(
                        use.uncheckedPath(),
                        "the snapshot of " + Ids.nameOf(group.id) + " " + problem.get()
                                + ". A start needs that file, so do not stop this process until it is replaced");
            }
            then.run();
        });
    }

    /** Continues the healing. {@code delete} gets each member that cannot be healed. */
    public void tick(Collection<Group> groups, Consumer<Group> delete) {
        List<UnreadableEntries> unreadable = wal.unreadableEntries();
        unreadable.forEach(entries -> report(entries.file(), "an entry cannot be read"));
        repeatReads(delete);
        damagedSnapshots
                .entrySet()
                .removeIf(each -> !wal.referencedSnapshots(each.getKey().key).contains(each.getValue()));
        if (clock.isEvery(clock.timeout)) { // On a full disk, each attempt encodes a state in vain.
            scrub();
            damagedSnapshots.keySet().forEach(this::renew);
            if (!unreadable.isEmpty()) {
                release(unreadable, groups);
            }
        }
        if (!reported.isEmpty() && damage().isEmpty()) {
            events.warn("the damage is healed: no member and no start needs what is damaged in " + reported);
            reported.clear();
            stalls.clear();
        }
    }

    private void scrub() {
        if (!isScrubbing.getAndSet(true)) {
            reader.execute(() -> {
                wal.scrub(SCRUBBED_BYTES);
                isScrubbing.set(false);
            });
        }
    }

    private void report(Path file, String problem) {
        if (reported.add(file)) {
            events.warn(
                    "the file " + file + " is damaged: " + problem + ". New snapshots will replace it. Check the disk");
        }
    }

    private void release(List<UnreadableEntries> unreadable, Collection<Group> groups) {
        Map<Long, List<UnreadableEntries>> byKey =
                unreadable.stream().collect(Collectors.groupingBy(UnreadableEntries::group));
        for (Group group : groups) {
            if (byKey.getOrDefault(group.key, List.of()).stream().anyMatch(entries -> canRelease(group, entries))) {
                renew(group);
            }
        }
    }

    /** Returns whether one of the entries is applied, and still in the log. */
    private static boolean canRelease(Group group, UnreadableEntries entries) {
        return Math.max(entries.firstIndex(), group.storage.firstIndex())
                <= Math.min(entries.lastIndex(), group.state.index());
    }

    private void renew(Group group) {
        compactor.renew(group, () -> damagedSnapshots.remove(group));
    }

    private void repeatReads(Consumer<Group> delete) {
        List<Group> readers = List.copyOf(failedReaders);
        failedReaders.clear();
        for (Group group : readers) {
            if (group.guarded.takeFailedIndex() > group.state.index() && !group.hasEnded()) {
                stalled(group, delete);
            }
            group.call(RawNode::entriesFetched);
        }
    }

    /**
     * Gives up a member that repeatedly cannot read an entry that its state lacks. No leader sends an acknowledged entry
     * again. The member would serve nothing as a leader, and its entry would keep the segments of all other groups.
     */
    private void stalled(Group group, Consumer<Group> delete) {
        Stall before = stalls.get(group);
        int ticks = before != null && before.appliedIndex() == group.state.index() ? before.ticks() + 1 : 1;
        stalls.put(group, new Stall(group.state.index(), ticks));
        String problem = "the member of " + Ids.nameOf(group.id) + " cannot read an entry that it has not applied";
        if (ticks >= clock.timeout && isDispensable(group)) {
            events.warn(problem + ", and is deleted. To replace it, set the same voters of the group again");
            delete.accept(group);
        } else if (ticks == clock.timeout) {
            events.warn(
                    problem
                            + ", and the group has no majority without it. Start the other voters, or call discard here to give up this copy");
        }
    }

    private boolean isDispensable(Group group) {
        ConfState state = group.members().state();
        if (!group.isMember()) { // It has not applied its own addition, so it does not know the present voters.
            return group.leader() != 0 && isOtherAndUp(group, group.leader());
        }
        return hasOtherMajority(group, state.voters())
                && (!state.isJoint() || hasOtherMajority(group, state.votersOutgoing()));
    }

    private boolean hasOtherMajority(Group group, List<Long> voters) {
        return voters.stream().filter(voter -> isOtherAndUp(group, voter)).count() > voters.size() / 2;
    }

    private boolean isOtherAndUp(Group group, long member) {
        return member != group.member && !group.others.isDeleted(member) && !isDown.test(member);
    }
}
