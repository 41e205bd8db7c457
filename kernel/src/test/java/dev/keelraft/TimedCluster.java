package dev.keelraft;

import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/** Voters with asynchronous writes in virtual microseconds. By default a link carries 1 Gbit/s, and a tick takes 100 ms. */
final class TimedCluster {
    static final long SECOND = 1_000_000;
    private static final long TICK = SECOND / 10;

    final SplittableRandom random;
    final List<Member> members = new ArrayList<>();
    ToLongFunction<Message> delay = message -> 250;
    long bytesPerMicro = 125;
    private final TreeMap<Long, List<Runnable>> events = new TreeMap<>();
    private long now;

    TimedCluster(long seed, int voters, UnaryOperator<RaftConfig.Builder> settings) {
        random = new SplittableRandom(seed);
        for (long id = 1; id <= voters; id++) {
            Member member = new Member(
                    settings.apply(RaftConfig.builder(id, random.split()).asyncStorageWrites(true))
                            .build(),
                    voters);
            members.add(member);
            after(random.nextLong(TICK), member::tick);
        }
    }

    Member member(long id) {
        return members.get((int) id - 1);
    }

    /** Runs until the condition holds, or for at most the given time. Returns the time that has passed. */
    long runUntil(long maxMicros, BooleanSupplier condition) {
        long start = now;
        members.forEach(Member::work);
        while (!condition.getAsBoolean()) {
            if (events.firstKey() > start + maxMicros) {
                now = start + maxMicros;
                break;
            }
            now = events.firstKey();
            events.pollFirstEntry().getValue().forEach(Runnable::run);
        }
        return now - start;
    }

    void run(long micros) {
        runUntil(micros, () -> false);
    }

    private void after(long micros, Runnable event) {
        events.computeIfAbsent(now + micros, time -> new ArrayList<>()).add(event);
    }

    /** A node, its disk, and the payload that it is sent. */
    final class Member {
        final MemoryStorage storage;
        final RawNode node;
        long syncMicros = 1000;
        boolean isCutOff;
        int appendsToLose;
        long receivedBytes;
        long maxQueuedBytes;
        private long queuedBytes;
        private final Map<Long, Long> linksBusyUntil = new HashMap<>();
        private final List<Ready> waiting = new ArrayList<>();
        private boolean isWriting;

        private Member(RaftConfig config, int voters) {
            storage = PumpedCluster.storage(TestNode.confState(voters).voters());
            node = RawNode.restart(config, storage, Applied.of(storage.snapshot()));
        }

        private void tick() {
            node.tick();
            work();
            after(TICK, this::tick);
        }

        private void work() {
            while (node.hasReady()) {
                Ready ready = node.ready();
                ready.messages().forEach(this::send);
                ready.committedEntries().stream()
                        .filter(entry -> entry.type().isConfChange())
                        .forEach(node::applyConfChange);
                node.applied(ready);
                waiting.add(ready);
            }
            if (!isWriting && !waiting.isEmpty()) {
                List<Ready> batch = List.copyOf(waiting);
                waiting.clear();
                isWriting = true;
                after(
                        batch.stream().anyMatch(Ready::mustSync) ? syncMicros * random.nextLong(90, 101) / 100 : 0,
                        () -> written(batch));
            }
        }

        private void written(List<Ready> batch) {
            for (Ready ready : batch) {
                storage.append(ready.snapshot(), ready.hardState(), ready.entries());
                ready.messagesAfterPersist().forEach(this::send);
                node.persisted(ready);
            }
            isWriting = false;
            work();
        }

        private void send(Message message) {
            Member to = member(message.to());
            if (isCutOff || to.isCutOff) {
                return;
            }
            long bytes = message.body() instanceof Body.Append append ? Entry.payloadBytes(append.entries()) : 0;
            if (bytes > 0 && to.appendsToLose > 0) {
                to.appendsToLose--;
                return;
            }
            to.queuedBytes += bytes;
            to.maxQueuedBytes = Math.max(to.maxQueuedBytes, to.queuedBytes);
            long sent = Math.max(now, linksBusyUntil.getOrDefault(message.to(), 0L)) + 1 + bytes / bytesPerMicro;
            linksBusyUntil.put(message.to(), sent);
            after(sent - now + delay.applyAsLong(message), () -> {
                to.queuedBytes -= bytes;
                to.receivedBytes += bytes;
                to.node.step(message);
                to.work();
            });
        }
    }
}
