package dev.keelraft.multiraft.internal.snapshots;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.internal.disk.Export;
import dev.keelraft.multiraft.internal.disk.SnapshotFiles;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.State;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.wire.Offer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Streams snapshots to one process: a few large ones at a time, and as many small ones as arrive promptly. A snapshot that
 * waits holds no file and no memory.
 */
public final class SnapshotSender {
    static final int MAX_STREAMS = 2;

    static final int MAX_SMALL_STREAMS = 64;

    /** A connection, its greetings, the offer and the file take so many round trips. */
    private static final int ROUND_TRIPS = 6;

    /** So many copies may hang beside the streams. Each occupies a thread. */
    private static final int MAX_HANGING = 8;

    /** From its second failure on, a snapshot pauses for so many times as long as its last attempt took. */
    private static final int PAUSE_FACTOR = 4;

    public interface Network {
        void stream(Offer offer, Path file, Consumer<Offer.Result> done);
    }

    /** A process may get a new member of a group while the stream to the earlier one still runs. */
    private record Target(Group group, long member) {}

    private final Clock clock;
    private final LongSupplier roundTripTicks;
    private final SnapshotFiles files;
    private final Healer healer;
    private final CopyFailures failures;
    private final Network network;
    private final Executor onLoop;
    private final Map<Target, Message> waiting = new LinkedHashMap<>();
    private final Set<Target> streaming = new HashSet<>();

    /** The streams whose files have turned out to be small. */
    private final Set<Target> small = new HashSet<>();

    /** Grows with each small copy that is prompt, and is halved by each other one. So a thin line gets few at once. */
    private int smallLimit = MAX_STREAMS;

    /* The streams whose states still write their copies, and those of them that hang. */
    private final Set<Target> exporting = new LinkedHashSet<>();
    private final Set<Target> hanging = new HashSet<>();

    /** The targets whose last attempt has failed, with the tick of the next one. */
    private final Map<Target, Long> retryTicks = new HashMap<>();

    /** The offers that the next tick repeats. They keep their files, which may have been written only for them. */
    private final Queue<Runnable> declined = new ArrayDeque<>();

    public SnapshotSender(
            Clock clock,
            LongSupplier roundTripTicks,
            SnapshotFiles files,
            Healer healer,
            CopyFailures failures,
            Network network,
            Executor onLoop) {
        this.clock = clock;
        this.roundTripTicks = roundTripTicks;
        this.files = files;
        this.healer = healer;
        this.failures = failures;
        this.network = network;
        this.onLoop = onLoop;
    }

    void add(Group group, Message message) {
        Target target = new Target(group, message.to());
        if (!streaming.contains(target)) { // A long stream outlasts the kernel's timeout.
            waiting.put(target, message);
        }
    }

    void tick() {
        retryTicks
                .keySet()
                .removeIf(target ->
                        !target.group().leads() || !target.group().members().contains(target.member()));
        while (!declined.isEmpty()) {
            declined.remove().run();
        }
        for (Target target : exporting) {
            Group group = target.group();
            if (!failures.isSlow(group)
                    && (group.state.isStuck() || files.streams.writesNothing(group.id, State.STUCK_TIMEOUTS))) {
                hanging.add(target);
                if (!group.hasEnded()) {
                    failures.noteHang(group, group.lacks(target.member(), group.storage.firstIndex() - 1));
                }
            }
        }
    }

    void peerFailed() {
        waiting.forEach((target, message) -> report(target.group(), message, false));
        waiting.clear();
        retryTicks.clear();
    }

    void flush() {
        while (!waiting.isEmpty()
                && streaming.size() - small.size() < MAX_STREAMS + Math.min(hanging.size(), MAX_HANGING)
                && streaming.size() - hanging.size() < smallLimit) {
            Target target = waiting.keySet().iterator().next();
            start(target.group(), Objects.requireNonNull(waiting.remove(target)));
        }
    }

    private void start(Group group, Message message) {
        Snapshot wanted = ((Body.InstallSnapshot) message.body()).snapshot();
        Target target = new Target(group, message.to());
        streaming.add(target);
        long begin = clock.now();
        if (!isNeeded(group, message, wanted) || begin < retryTicks.getOrDefault(target, begin)) {
            finish(group, message, false); // If it is still needed, the kernel tries again with its newest snapshot.
            return;
        }
        Consumer<Export> then = export -> {
            exporting.remove(target);
            if (hanging.remove(target)) {
                failures.noteSlow(group);
            }
            failures.note(group, export);
            export.outgoing()
                    .ifPresentOrElse(
                            outgoing -> offer(
                                    group,
                                    Offer.withSnapshot(message, outgoing.snapshot()),
                                    outgoing,
                                    clock.now() - begin),
                            () -> {
                                pause(target, clock.now() - begin);
                                finish(group, message, false);
                            });
        };
        if (healer.hasDamagedSnapshot(group)) {
            then.accept(Export.NONE);
        } else {
            exporting.add(target);
            group.state.export(wanted, then);
        }
    }

    /** The state of a later term may have entries that the message's term lacks. */
    private static boolean isNeeded(Group group, Message message, Snapshot snapshot) {
        return group.lacks(message.to(), snapshot.index()) && group.node.term() == message.term();
    }

    private void offer(Group group, Message message, Export.Outgoing outgoing, long exportTicks) {
        Consumer<Boolean> end = arrived -> {
            files.close(outgoing);
            finish(group, message, arrived);
        };
        if (!isNeeded(group, message, outgoing.snapshot()) || group.others.isDeleted(message.to())) {
            end.accept(false);
            return;
        }
        Target target = new Target(group, message.to());
        long begin = clock.now();
        if (outgoing.file().bytes() <= SnapshotReceiver.SMALL_BYTES) {
            small.add(target);
        }
        Consumer<Offer.Result> then = result -> {
            if (small.contains(target)) {
                adaptLimit(result, clock.now() - begin);
            }
            switch (result) {
                case DECLINED -> declined.add(() -> offer(group, message, outgoing, exportTicks));
                case ARRIVED -> {
                    retryTicks.remove(target);
                    end.accept(true);
                }
                case FAILED -> {
                    pause(target, exportTicks + clock.now() - begin);
                    if (group.isOnDisk) {
                        end.accept(false);
                    } else {
                        healer.checkSnapshot(group, outgoing.use(), () -> end.accept(false));
                    }
                }
            }
        };
        Offer offer = new Offer(
                group.id, message, outgoing.file().bytes(), outgoing.file().crc32c());
        network.stream(offer, outgoing.use().uncheckedPath(), result -> onLoop.execute(() -> then.accept(result)));
    }

    private void adaptLimit(Offer.Result result, long ticks) {
        boolean isPrompt = result == Offer.Result.ARRIVED
                && ticks <= clock.timeout + ROUND_TRIPS * Math.max(0, roundTripTicks.getAsLong());
        smallLimit = isPrompt ? Math.min(smallLimit + 1, MAX_SMALL_STREAMS) : Math.max(smallLimit / 2, MAX_STREAMS);
    }

    private void pause(Target target, long attemptTicks) {
        retryTicks.put(target, clock.now() + (retryTicks.containsKey(target) ? PAUSE_FACTOR * attemptTicks : 0));
    }

    private void finish(Group group, Message message, boolean arrived) {
        Target target = new Target(group, message.to());
        streaming.remove(target);
        small.remove(target);
        report(group, message, arrived);
    }

    private static void report(Group group, Message message, boolean arrived) {
        group.call(node -> node.reportSnapshot(message.to(), arrived));
    }
}
