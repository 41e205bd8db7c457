package dev.keelraft.host.internal.disk;

import dev.keelraft.host.internal.threads.Worker;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalStorage;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * What this member knows of groups whose data it lacks: that they exist, that it has lost their data, or that its state
 * is wrong. A supervisor restarts each process that ends, and the member that knew may be down then. So this is in the
 * file {@code known-groups} next to the log. Any thread, unless a method says otherwise.
 */
/*
 * member 3 of cluster 7      the file counts only for this member
 * restored                   a restore has written this directory, and has listed all of its groups
 * exists GROUP
 * differs GROUP              the state here is not that of the majority
 * lost GROUP WITNESS INCARNATION INDEX      see Loss
 */
public final class KnownGroups {
    public static final String NAME = "known-groups";

    /** For so many groups that differ, a loop thread waits for the file. The marks of more are written together. */
    private static final int MAX_MARKS_AT_ONCE = 16;

    private static final Logger LOG = System.getLogger(KnownGroups.class.getName());

    /**
     * A loss that another member has shown. It no longer counts if the operator puts the right log back.
     *
     * @param incarnation that of the log that lacks data
     * @param index that log must not be used before it reaches this index
     */
    private record Loss(long witness, long incarnation, long index) {}

    private record Watch(long group, CompletableFuture<?> found) {}

    private final Wal wal;
    private final Executor background;
    private final Set<Long> existing = ConcurrentHashMap.newKeySet();
    private final Set<Long> differing = ConcurrentHashMap.newKeySet();
    private final Map<Long, Loss> losses = new ConcurrentHashMap<>();
    private final AtomicBoolean isWriteDue = new AtomicBoolean();

    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    private volatile boolean hasWriteFailed;
    private boolean isRestored;

    /** Knows nothing yet, and writes on an executor. */
    public KnownGroups(Wal wal, Executor background) {
        this.wal = wal;
        this.background = background;
    }

    /** Reads the file, before any group runs. */
    public static KnownGroups read(Wal wal, Executor background) throws IOException {
        KnownGroups known = new KnownGroups(wal, background);
        List<String> lines = TextFile.read(known.file());
        if (!lines.isEmpty() && lines.get(0).equals(known.head())) {
            for (String line : lines.subList(1, lines.size())) {
                known.take(line);
            }
        }
        known.existing.removeIf(group -> !wal.storage(group).isNew() || wal.isRemoved(group));
        known.differing.removeIf(group -> wal.storage(group).isNew());
        known.losses.keySet().removeIf(group -> known.witnessOfLoss(group, true).isEmpty());
        return known;
    }

    private void take(String line) throws IOException {
        String[] words = line.split(" +", -1);
        try {
            switch (words[0]) {
                case "restored" -> isRestored = true;
                case "exists" -> existing.add(Long.parseLong(words[1]));
                case "differs" -> differing.add(Long.parseLong(words[1]));
                case "lost" ->
                    losses.put(
                            Long.parseLong(words[1]),
                            new Loss(
                                    Long.parseUnsignedLong(words[2]),
                                    Long.parseLong(words[3]),
                                    Long.parseLong(words[4])));
                default -> throw new IOException(file() + " has an invalid line: " + line);
            }
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
            throw new IOException(file() + " has an invalid line: " + line, e);
        }
    }

    /** Writes the file of a directory that a restore makes, with all groups of the new cluster. */
    public static void restore(Wal wal, Collection<Long> groups) throws IOException {
        KnownGroups known = new KnownGroups(wal, Runnable::run);
        known.isRestored = true;
        known.existing.addAll(groups);
        known.write();
    }

    public Path file() {
        return StoreDirectories.dataOf(wal).resolve(NAME);
    }

    private String head() {
        return "member " + Long.toUnsignedString(wal.identity().memberId()) + " of cluster "
                + wal.identity().clusterId();
    }

    /** Returns whether a restore has written this directory. */
    public boolean isRestored() {
        return isRestored;
    }

    /** Returns whether a group is known to exist, although this member lacks its data. */
    public boolean exists(long group) {
        return existing.contains(group) || losses.containsKey(group);
    }

    /** Returns whether this directory has lost the data of any group. It may have lost that of others too. */
    public boolean hasLoss() {
        return !losses.isEmpty();
    }

    /**
     * Returns the member that knows that the log of a group lacks data, if there is one. Only on the thread of that
     * group.
     *
     * @param bootstraps whether the member would bootstrap the group if its log is empty
     */
    public OptionalLong witnessOfLoss(long group, boolean bootstraps) {
        Loss loss = losses.get(group);
        if (loss == null) {
            return OptionalLong.empty();
        }
        WalStorage log = wal.storage(group);
        boolean counts = (log.isNew() && bootstraps)
                || (loss.incarnation == incarnationOf(group) && log.lastIndex() < loss.index);
        return counts ? OptionalLong.of(loss.witness) : OptionalLong.empty();
    }

    /** Returns the number that tells the log of a group from each earlier one of this member. */
    public long incarnationOf(long group) {
        return wal.recovered(group).incarnation().getMostSignificantBits();
    }

    /** Returns whether a group was deleted in this directory, and has been joined again. */
    public boolean hasReturned(long group) {
        return incarnationOf(group) != IdentityFile.directoryOf(wal);
    }

    /** Returns whether the last comparison has found that a majority has another state than this member. */
    public boolean differs(long group) {
        return !differing.isEmpty() && differing.contains(group);
    }

    /**
     * Notes the result of a comparison, or that the state is a new one. A mark is written before the call returns: once
     * a store or a snapshot includes the comparison, no replay finds it again.
     */
    public void noteDiffers(long group, boolean differs) {
        boolean isNews = differs ? differing.add(group) : differing.remove(group);
        if (isNews && differs && differing.size() <= MAX_MARKS_AT_ONCE) {
            writeOrWarn();
        } else if (isNews || hasWriteFailed) {
            writeSoon();
        }
        if (differs) {
            watches.stream().filter(watch -> watch.group == group).forEach(watch -> watch.found.complete(null));
        }
    }

    /** Returns what completes as soon as a group differs. Cancel it when that no longer matters. */
    public CompletableFuture<?> whenDiffers(long group) {
        Watch watch = new Watch(group, new CompletableFuture<>());
        watches.add(watch);
        var _ = watch.found.whenComplete((any, cancelled) -> watches.remove(watch));
        if (differs(group)) {
            watch.found.complete(null);
        }
        return watch.found;
    }

    /** Notes that a group exists. That is durable soon. */
    public void noteExists(long group) {
        if (existing.add(group)) {
            writeSoon();
        }
    }

    /** Notes that the log has data of a group now, which says that the group exists. */
    public void noteStored(long group) {
        existing.remove(group);
    }

    /**
     * Notes that the log of a group lacks data. The first loss is durable when the call returns, because the process
     * may end then. Those of many more groups are written together.
     *
     * @param index the log must not be used before it reaches this index; 0 if it is empty
     */
    public void noteLoss(long group, long witness, long index) {
        boolean isFirst = losses.isEmpty();
        losses.put(group, new Loss(witness, incarnationOf(group), index));
        if (isFirst) {
            writeOrWarn();
        } else {
            writeSoon();
        }
    }

    /** Notes that the log of a group is a copy. Its original may have voted since, so the log never counts again. */
    public void noteCopy(long group, long witness) {
        noteLoss(group, witness, Long.MAX_VALUE);
    }

    private void writeSoon() {
        if (isWriteDue.compareAndSet(false, true)) {
            try {
                background.execute(() -> {
                    isWriteDue.set(false);
                    writeOrWarn();
                });
            } catch (RejectedExecutionException e) {
                // The host is about to stop.
            }
        }
    }

    private void writeOrWarn() {
        Worker.clearInterrupt();
        try {
            hasWriteFailed = false;
            write();
        } catch (IOException e) {
            hasWriteFailed = true;
            LOG.log(
                    Level.WARNING,
                    "after a restart, this member may bootstrap a group that exists, or serve a state that differs: "
                            + e);
        }
    }

    private synchronized void write() throws IOException {
        StringBuilder text = new StringBuilder(head() + "\n" + (isRestored ? "restored\n" : ""));
        new TreeSet<>(existing).forEach(group -> text.append("exists " + group + "\n"));
        new TreeSet<>(differing).forEach(group -> text.append("differs " + group + "\n"));
        new TreeMap<>(losses)
                .forEach((group, loss) -> text.append("lost " + group + " " + Long.toUnsignedString(loss.witness) + " "
                        + loss.incarnation + " " + loss.index + "\n"));
        TextFile.write(StoreDirectories.dataOf(wal), NAME, text.toString());
    }
}
