package dev.keelraft.testkit;

import dev.keelraft.FailureCause;
import dev.keelraft.MemoryStorage;
import dev.keelraft.RaftConfig;
import dev.keelraft.RaftFailedException;
import dev.keelraft.Status;
import dev.keelraft.Storage;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import dev.keelraft.testkit.Violation.Rule;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A machine: a disk, a clock, and at most one process. When the process ends, everything that it still waits for is
 * dropped.
 */
final class SimulatedMember {
    /** The pause before a write to a full disk is tried again. */
    static final long RETRY_MILLIS = 100;

    private final SimulatedCluster cluster;
    private final long id;
    private final Dice dice;
    private List<Long> founders;
    private final ExpectedLog expectedLog = new ExpectedLog();
    private final DurabilityChecker durabilityChecker;
    private @Nullable FlowChecker flowChecker;
    private SimulatedDisk disk;
    private @Nullable SimulatedDisk backup;
    private long backupCommit;
    private long incarnation;

    /** True if the host passes the first voters to a restart at index 0: see {@link UnloggedFounders}. */
    private boolean knowsFirstVoters;

    /** True if the disk was replaced and the group has not added the new one yet. */
    private boolean diskExchanged;

    /** True if the disk was ever replaced: messages that refer to the old disk may still arrive. */
    private boolean mayLackAcknowledged;

    /** True if the member is down because its machine lost power. */
    private boolean lostPower;

    private boolean removed;
    private boolean stopped;

    /** True if the host has ignored the last request for its status. */
    private boolean hidesNode;

    /** True if a host of this member has put {@link Host#tell} into its inbox. The checkers cannot wait for that. */
    private boolean queuesCalls;

    /** The running process. Callbacks of earlier ones are dropped. */
    private @Nullable SimulatedProcess process;

    private long startedAt;

    private boolean paused;
    private int missedTicks;
    private final ArrayDeque<Runnable> deferred = new ArrayDeque<>();

    private int clockPercent = 100;
    private int ticker;
    private long ticks;

    /** For the tick at which a pause ended: how many further ticks came together with it. */
    private final Map<Long, Integer> overdueTicks = new HashMap<>();

    /** True if the process gets its ticks by {@link Host#passTicks}. */
    private boolean passesTicks;

    /** How many ticks the host has allowed to leave out, and how many of these have passed. */
    private int quietTicks;

    private int skippedTicks;

    /** The settings of the running process, or of the last one. */
    private @Nullable RaftConfig settings;

    private long settingsSeed;
    private long stoppedAt;

    private long diskMillis = 2;

    /** The least value of {@link #diskMillis} until the member is healed. */
    private long lastingDiskMillis;

    private long stalledUntil;
    private long slowUntil;

    /** The number of persist points until power is lost; 0 for never. */
    private int powerLossIn;

    /** Counts everything that may have changed the member, its process or its disk. */
    private long changes;

    private long sentThisTick;
    private long mostSentInATick;

    SimulatedMember(SimulatedCluster cluster, long id, Dice dice, List<Long> founders) {
        this.cluster = cluster;
        this.id = id;
        this.dice = dice;
        this.founders = founders;
        this.disk = cluster.options().disks().make(id, dice.fork());
        this.incarnation = cluster.setup().incarnations() ? Math.abs(dice.nextLong() | 1) : 0;
        this.durabilityChecker = new DurabilityChecker(cluster, this);
        if (cluster.unloggedFounders().beginsWithFirstVoters(id)) {
            // A node restarts only from a storage that is not empty.
            MemoryStorage begun = new MemoryStorage();
            begun.setHardState(new HardState(1, NodeId.NONE, 0));
            disk = new MemoryDisk(begun);
            expectedLog.becomes(begun);
            knowsFirstVoters = true;
        }
    }

    long id() {
        return id;
    }

    long incarnation() {
        return incarnation;
    }

    ExpectedLog expectedLog() {
        return expectedLog;
    }

    /** Returns the log, without what the last power loss may have taken. */
    Storage survivingLog() {
        return lostPower ? expectedLog.durable() : expectedLog.written();
    }

    /** Returns the commit index that survives any crash. */
    long durableCommit() {
        return Math.min(expectedLog.durable().hardState().commit(), lowestCommit());
    }

    private long lowestCommit() {
        return disk instanceof LaggingCommitDisk lagging ? lagging.lowestCommit() : Long.MAX_VALUE;
    }

    boolean isUp() {
        return process != null;
    }

    boolean isPaused() {
        return paused;
    }

    /** Returns the configuration of the running node. */
    Optional<RaftConfig> config() {
        return process == null ? Optional.empty() : Optional.of(process.config());
    }

    /** Returns the election timeout of the running process, or of the last one. */
    int electionTicks() {
        return settings == null ? cluster.setup().electionTicks() : settings.electionTicks();
    }

    boolean hasPreVote() {
        return settings == null || settings.preVote();
    }

    /** Returns for how many ticks the running process, or the last one, promises a leader not to vote. */
    int promiseTicks() {
        return settings == null ? 0 : promiseTicks(settings);
    }

    private static int promiseTicks(RaftConfig config) {
        return config.leaseReads() ? config.electionTicks() : 0;
    }

    /** Returns whether the member has synced anything to its disk. */
    boolean hasSynced() {
        return !expectedLog.durable().hardState().isEmpty();
    }

    /** Returns whether the process is storing a leader's snapshot. */
    boolean isInstalling() {
        return process != null && process.isInstalling();
    }

    /** Returns whether messages are sent as soon as the node creates them, except those that wait for the disk. */
    boolean sendsAtOnce() {
        return process != null
                && process.host() instanceof PipelinedHost
                && cluster.setup().choices().sendsAtOnce();
    }

    /** Returns whether the process runs a loop of this package, which adds no protocol to that of the kernel. */
    boolean hasPlainLoop() {
        return host() instanceof HostLoop;
    }

    /** Returns the number of ticks of all processes together. */
    long ticks() {
        return ticks;
    }

    /**
     * Returns how many ticks the node may have had since an input at this tick. After a pause, a host without leases may
     * handle the waiting inputs before the overdue ticks.
     */
    long maxTicksSince(long tick) {
        return ticks - tick + overdueTicks.getOrDefault(tick, 0);
    }

    /** Returns whether the disk is slow, or was so a moment ago. */
    boolean hasSlowDisk() {
        return lastingDiskMillis > 0 || slowUntil + 2_000 > cluster.queue().now();
    }

    long startedAt() {
        return startedAt;
    }

    boolean isRemoved() {
        return removed;
    }

    boolean isDiskExchanged() {
        return diskExchanged;
    }

    /** Returns whether the disk was ever replaced. */
    boolean hasHadOtherDisk() {
        return mayLackAcknowledged;
    }

    /** Returns whether the disk holds everything that the member has acknowledged. */
    boolean isTrustworthy() {
        return !diskExchanged && !removed;
    }

    DurabilityChecker durabilityChecker() {
        return durabilityChecker;
    }

    /** Returns the checker of the running process, or of the last one. */
    FlowChecker flowChecker() {
        return Objects.requireNonNull(flowChecker);
    }

    // ---------------------------------------------------------------- start and stop

    void start() {
        if (process != null || removed || stopped) {
            return;
        }
        int unsynced = expectedLog.unsynced();
        HostLog log;
        int lost;
        try {
            log = disk.open();
            lost = expectedLog.recovered(log.storage(), lowestCommit());
        } catch (Exception thrown) {
            if (!disk.isToBlame(thrown)) {
                throw logThrew(thrown);
            }
            disk.losePower(dice);
            cluster.restartLater(this);
            return;
        }
        startedAt = cluster.queue().now();
        lostPower = false;
        cluster.trace().started(id);
        cluster.coverage().count(Coverage.Seen.UNSYNCED_LOST, lost);
        cluster.coverage().count(Coverage.Seen.UNSYNCED_SURVIVED, unsynced - lost);
        cluster.safetyChecker().started(this);
        RaftConfig config = drawSettings();
        settings = config;
        passesTicks = cluster.setup().variety() != Variety.FIXED && dice.nextBoolean();
        SimulatedProcess starting = new SimulatedProcess(cluster, this, dice, log, config);
        process = starting;
        hidesNode = false;
        flowChecker = starting.flowChecker();
        cluster.situations().starts(this);
        cluster.aimedFaults().starts(this);
        guarded(starting::run);
        ticker++;
        int tick = cluster.setup().tickMillis();
        tickAfter(ticker, cluster.setup().choices().ticksInStep() ? tick - startedAt % tick : dice.nextInt(tick) + 1L);
    }

    /*
     * A start cannot know the promise of the process before. So a member may start with a shorter promise only if it was
     * down for the longer one. After the faults a member keeps its settings, because the limits on waiting depend on them.
     */
    private RaftConfig drawSettings() {
        Dice random = dice.fork();
        if (cluster.setup().variety() == Variety.UNEQUAL && (settings == null || !cluster.isHealed())) {
            long drawn = dice.nextLong();
            long downTicks = (startedAt - stoppedAt) / cluster.setup().tickMillis();
            if (downTicks >= promiseTicks() || promiseTicks(cluster.config(this, random, drawn)) >= promiseTicks()) {
                settingsSeed = drawn;
            }
        }
        return settings(random);
    }

    /** Returns the settings that the member has drawn last, with another source of random numbers. */
    RaftConfig settings(Dice random) {
        return cluster.config(this, random, settingsSeed);
    }

    void kill() {
        crash(false);
    }

    void losePower() {
        crash(true);
    }

    private void crash(boolean power) {
        if (process == null) {
            return;
        }
        countRole();
        end(power);
    }

    private void countRole() {
        status().ifPresent(status -> {
            RaftRole role = status.softState().role();
            if (role == RaftRole.LEADER) {
                cluster.coverage().count(Coverage.Seen.LEADER_CRASHED);
            } else if (role != RaftRole.FOLLOWER) {
                cluster.coverage().count(Coverage.Seen.CANDIDATE_CRASHED);
            }
            if (status.confState().isJoint()) {
                cluster.coverage().count(Coverage.Seen.FAULT_WHILE_JOINT);
            }
        });
    }

    private void end(boolean power) {
        changes++;
        stop();
        if (power) {
            disk.losePower(dice);
        } else {
            disk.kill();
        }
        lostPower = power;
        cluster.trace().stopped(id, power);
    }

    /* Ends the process after a failure of its disk. */
    private void endWithDisk() {
        boolean power = disk.isOff();
        cluster.coverage().count(power ? Coverage.Seen.POWER_LOST_IN_OPERATION : Coverage.Seen.LOG_FAILED);
        end(power || dice.chance(300));
        cluster.restartLater(this);
    }

    private void stop() {
        process = null;
        paused = false;
        stoppedAt = cluster.queue().now();
        quietTicks = 0;
        skippedTicks = 0;
        missedTicks = 0;
        deferred.clear();
        powerLossIn = 0;
        stalledUntil = 0;
        ticker++;
    }

    void losePowerWhileWriting(int points) {
        powerLossIn = points;
    }

    /** Cuts the power during one of the next disk operations; returns false if the disk does not support it. */
    boolean losePowerInOperation(int operations) {
        return disk.losePowerAt(operations, dice);
    }

    boolean failDisk(int operations, boolean reads) {
        return disk.failAt(operations, reads, dice);
    }

    boolean fillDisk(long millis) {
        SimulatedDisk full = disk;
        slowUntil = Math.max(slowUntil, cluster.queue().now() + millis + RETRY_MILLIS);
        cluster.queue().in(millis, () -> full.fill(false));
        return full.fill(true);
    }

    /** Ends the process permanently. The disk still counts. */
    void stopPermanently() {
        kill();
        neverRestart();
    }

    /** Makes the running process the last one. */
    void neverRestart() {
        stopped = true;
    }

    /** Ends the process permanently and removes the member; its id is never used again. */
    void retire() {
        if (process != null) {
            kill();
        }
        removed = true;
    }

    /** Copies the disk if told so, before the process stops. */
    void keepBackup(boolean copy) {
        if (copy) {
            backup = disk.copy();
            backupCommit = durableCommit();
        }
    }

    /** Returns the commit index that was durable when the disk was last copied. */
    long backupCommit() {
        return backupCommit;
    }

    /** Returns an old copy of the disk, if there is one. */
    @Nullable
    SimulatedDisk backup() {
        return backup;
    }

    /**
     * Replaces the disk, which gives the member another incarnation. It must not start before the group has added this
     * one.
     */
    void exchangeDisk(SimulatedDisk other) {
        kill();
        disk = other;
        diskExchanged = true;
        mayLackAcknowledged = true;
        founders = List.of();
        knowsFirstVoters = false;
        try {
            expectedLog.becomes(other.open().storage());
        } catch (Exception thrown) {
            throw logThrew(thrown); // no fault was planned here
        }
        other.kill();
        incarnation = Math.abs(dice.nextLong() | 1);
    }

    /** Records that the group has added the member with its new disk. */
    void taken(long named) {
        incarnation = named;
        diskExchanged = false;
    }

    // ---------------------------------------------------------------- time

    void pause(long millis) {
        if (process == null || paused) {
            return;
        }
        if (isLeader()) {
            cluster.coverage().count(Coverage.Seen.LEADER_PAUSED);
        }
        paused = true;
        changes++;
        SimulatedProcess pausing = process;
        cluster.queue().in(millis, () -> {
            if (process == pausing) {
                resume();
            }
        });
    }

    void resume() {
        if (!paused) {
            return;
        }
        paused = false;
        // With leases the host must first deliver all missed ticks. Without them hosts differ.
        int ticks = promiseTicks() > 0 ? missedTicks : Math.min(missedTicks, dice.of(List.of(0, 1, 1000)));
        missedTicks = 0;
        if (promiseTicks() > 0 && ticks > 0) {
            cluster.diagnosis().ticksWereOverdue();
        } else if (ticks > 1) {
            overdueTicks.put(this.ticks + ticks, ticks - 1);
        }
        tick(ticks);
        while (!paused && !deferred.isEmpty()) {
            deferred.remove().run();
        }
    }

    void clock(int percent) {
        clockPercent = percent;
    }

    private void tickAfter(int number, long millis) {
        cluster.queue().in(millis, () -> {
            if (ticker != number) {
                return;
            }
            tickAfter(number, Math.max(1, (long) cluster.setup().tickMillis() * 100 / clockPercent));
            mostSentInATick = Math.max(mostSentInATick, sentThisTick);
            sentThisTick = 0;
            if (paused) {
                missedTicks++;
            } else {
                tick(1);
            }
        });
    }

    private void tick(int count) {
        if (!passesTicks) {
            for (int i = 0; i < count; i++) {
                ticks++;
                call(Host::tick);
            }
            return;
        }
        ticks += count;
        skippedTicks += count;
        if (skippedTicks > quietTicks) {
            int due = skippedTicks;
            skippedTicks = 0;
            call(host -> passTicks(host, due));
        }
    }

    private void passTicks(Host host, int count) {
        if (count > 1) {
            cluster.coverage().count(Situation.TICKS_PASSED_AT_ONCE);
        }
        long before = changes;
        int quiet = host.passTicks(count);
        quietTicks = changes == before ? quiet : 0;
    }

    private void makeUpForTicks() {
        Host host = host();
        int due = skippedTicks;
        skippedTicks = 0;
        if (host != null && due > 0) {
            passTicks(host, due);
        }
        quietTicks = 0;
    }

    /** Returns the highest number of messages sent between two ticks since the last call. */
    long takeMostSentInATick() {
        long most = mostSentInATick;
        mostSentInATick = 0;
        sentThisTick = 0;
        return most;
    }

    void slowDisk(long millis, long lasting) {
        diskMillis = millis;
        slowUntil = Math.max(slowUntil, cluster.queue().now() + lasting);
        cluster.queue().in(lasting, () -> diskMillis = 2);
    }

    /** Makes the disk slow until the member is healed. */
    void keepDiskSlow(long millis) {
        lastingDiskMillis = millis;
    }

    void stallDisk(long millis) {
        if (isLeader()) {
            cluster.coverage().count(Coverage.Seen.LEADER_STALLED);
        }
        stalledUntil = Math.max(stalledUntil, cluster.queue().now() + millis);
        changes++;
        slowUntil = Math.max(slowUntil, stalledUntil);
    }

    void heal() {
        changes++;
        clockPercent = 100;
        diskMillis = 2;
        if (lastingDiskMillis > 0) {
            lastingDiskMillis = 0;
            slowUntil = Math.max(slowUntil, cluster.queue().now());
        }
        stalledUntil = 0;
        powerLossIn = 0;
        disk.heal();
        resume();
    }

    // ---------------------------------------------------------------- the process

    /** Calls the host, now or after a pause; not at all if the process ends before. */
    void call(Consumer<Host> call) {
        Host host = host();
        if (host == null) {
            return;
        }
        if (paused) {
            deferred.add(() -> call(call));
            return;
        }
        guarded(() -> call.accept(host));
    }

    /** Unlike {@link #call}, this gives the host no tick, so the run stays the same. */
    void checkAtEnd() {
        Instance.call(() -> "checkAtEnd of node " + id, () -> {
            Optional.ofNullable(host()).ifPresent(Host::checkAtEnd);
            return true;
        });
    }

    void reportUnreachable(long peer) {
        call(host -> host.tell(node -> {
            flowChecker().reportedUnreachable(peer);
            node.reportUnreachable(peer);
        }));
    }

    private @Nullable Host host() {
        return process == null ? null : process.host();
    }

    private Violation logThrew(Exception thrown) {
        return thrown instanceof Violation violation
                ? violation
                : new Violation(
                        Rule.LOG_RECOVERY,
                        "the log of node " + id + " threw an unexpected exception: " + thrown,
                        thrown);
    }

    private void guarded(Runnable action) {
        changes++;
        SimulatedProcess acting = process;
        try {
            makeUpForTicks();
            if (process == acting) {
                action.run();
            }
        } catch (Violation violation) {
            throw violation;
        } catch (RuntimeException | Error thrown) {
            // An exception of a process that has just ended has no effect.
            if (process == acting) {
                failed(thrown);
            }
        }
        // The machine has lost power even if the host ignored the disk's error.
        if (acting != null && process == acting && disk.isOff()) {
            endWithDisk();
        }
    }

    private void failed(Throwable thrown) {
        if (disk.isToBlame(thrown)) {
            endWithDisk();
        } else if (thrown instanceof RaftFailedException failed) {
            boolean expected = mayLackAcknowledged && failed.failure() == FailureCause.LOG_LOSS;
            if (!expected) {
                String cause = failed.getCause() == null ? "" : ": " + failed.getCause();
                throw new Violation(
                        Rule.NO_FAILURE, "node " + id + " has failed: " + failed.getMessage() + cause, failed);
            }
            cluster.coverage().count(Coverage.Seen.LOSS_NOTICED);
            end(false);
            cluster.replacements().lossNoticed(this);
        } else {
            throw new Violation(
                    Rule.NO_FAILURE, "the host of node " + id + " threw an unexpected exception: " + thrown, thrown);
        }
    }

    Optional<Status> status() {
        SimulatedProcess asked = process;
        Host host = host();
        if (asked == null || host == null) {
            return Optional.empty();
        }
        AtomicReference<Status> status = new AtomicReference<>();
        AtomicBoolean hasReturned = new AtomicBoolean();
        guarded(() -> host.tell(node -> {
            queuesCalls |= hasReturned.get();
            hidesNode = false;
            status.set(asked.statusOf(node));
        }));
        hasReturned.set(true);
        hidesNode = status.get() == null;
        // During the faults, ticks may wait in the inbox for long, so that the node would look late.
        if (hidesNode && queuesCalls && process == asked && cluster.isHealed()) {
            guarded(() -> status.set(asked.statusOfLastNode()));
        }
        return Optional.ofNullable(status.get());
    }

    /** Returns whether the process runs, but its host no longer calls its node, as after a removal. */
    boolean hasEndedItself() {
        return isUp() && hidesNode && (!queuesCalls || cluster.removals().isKnownTo(this));
    }

    Optional<Omissions> omissions() {
        return Optional.ofNullable(process).map(SimulatedProcess::omissions);
    }

    /** Returns after how many entries the running process was told to save a snapshot. */
    int snapshotEntries() {
        return Objects.requireNonNull(process).toldSnapshotEntries();
    }

    /** Returns a number that is the same as before only if nothing has changed since. */
    long changes() {
        return changes;
    }

    /** Returns the status for a recording, which must not influence the run. Not all hosts have it. */
    Optional<Status> statusWithoutEffect() {
        Host host = host();
        return host == null ? Optional.empty() : host.status();
    }

    /** Returns the current term; 0 while the member is down. */
    long term() {
        return status().map(status -> status.hardState().term()).orElse(0L);
    }

    boolean isLeader() {
        return status().map(status -> status.softState().role() == RaftRole.LEADER)
                .orElse(false);
    }

    // ---------------------------------------------------------------- called by the process

    /** Returns whether a process is the running one. */
    boolean runs(SimulatedProcess other) {
        return process == other;
    }

    List<Long> foundersToStartWith() {
        return founders;
    }

    boolean knowsFirstVoters() {
        return knowsFirstVoters;
    }

    /** Gives the host the first voters, for its next starts. */
    void tellFirstVoters() {
        knowsFirstVoters = true;
    }

    void sends(Message message) {
        sentThisTick++;
        durabilityChecker.leaves(message);
    }

    /** Returns how long the next disk operation takes. */
    long diskDelay() {
        return dice.nextInt((int) Math.max(diskMillis, lastingDiskMillis)) + 1L;
    }

    long stalledUntil() {
        return stalledUntil;
    }

    /** Handles an exception of the log. */
    void logFailed(Exception thrown) {
        if (!disk.isToBlame(thrown)) {
            throw logThrew(thrown);
        }
        endWithDisk();
    }

    /** Passes a persist point; returns whether power was lost there. */
    boolean crashesHere() {
        if (powerLossIn > 0 && --powerLossIn == 0) {
            losePower();
            cluster.restartLater(this);
            return true;
        }
        return false;
    }

    /** Continues a process, now or after a pause; not at all if the process ends before. */
    void resume(SimulatedProcess caller, Runnable then) {
        changes++;
        if (process != caller) {
            return;
        }
        if (paused) {
            deferred.add(() -> resume(caller, then));
        } else {
            guarded(then);
        }
    }
}
