package dev.keelraft.multiraft.internal.requests;

import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Requests;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.peers.Outbox;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Confirms the linearizable reads of all groups that this process leads, with one question for each peer in each turn.
 * The kernels decide; this class only carries. No group wakes. A read that is not confirmed so uses {@code readIndex}.
 */
public final class SharedReads {
    private static final int NUMBERS_PER_MEMBER = 3;

    /** The reads of one group in one round. */
    private static final class Batch {
        final Group group;
        final List<Requests.Read> reads = new ArrayList<>(1);
        long index;
        long[] confirmers = {};
        int count;

        Batch(Group group) {
            this.group = group;
        }
    }

    /** The question for one process. */
    private static final class Asked {
        final List<Batch> batches = new ArrayList<>();
        long[] numbers = new long[16 * NUMBERS_PER_MEMBER];
        int length;

        void add(Batch batch, long member) {
            numbers = length < numbers.length ? numbers : Arrays.copyOf(numbers, 2 * length);
            numbers[length++] = batch.group.id;
            numbers[length++] = member;
            numbers[length++] = batch.group.node.term();
            batches.add(batch);
        }
    }

    private record Round(List<Batch> batches, Map<Integer, Asked> unanswered, long endTick) {}

    private final Clock clock;
    private final FailureDetector detector;
    private final Outbox outbox;
    private final Map<Long, Round> rounds = new LinkedHashMap<>();
    private final Map<Group, Batch> waiting = new LinkedHashMap<>();
    private long lastRound;

    /** The example uses no incarnations: no id returns. */
    private long[] incarnations = {};

    public SharedReads(Clock clock, FailureDetector detector, Outbox outbox) {
        this.clock = clock;
        this.detector = detector;
        this.outbox = outbox;
        lastRound = outbox.firstNumber();
    }

    /** Queues a read for the next question. An answer confirms only the reads that arrived before its question. */
    public void add(Group leader, Requests.Read read) {
        waiting.computeIfAbsent(leader, Batch::new).reads.add(read);
    }

    public void flush() {
        if (waiting.isEmpty()) {
            return;
        }
        Round round = new Round(List.copyOf(waiting.values()), new TreeMap<>(), clock.now() + clock.timeout / 2);
        waiting.clear();
        round.batches().forEach(batch -> prepare(batch, round.unanswered()));
        rounds.put(++lastRound, round);
        round.unanswered()
                .forEach((process, asked) -> outbox.add(
                        process, new Packet.Question(lastRound, Arrays.copyOf(asked.numbers, asked.length))));
        endIfAnswered(lastRound, round);
    }

    private void prepare(Batch batch, Map<Integer, Asked> questions) {
        Group group = batch.group;
        batch.index = group.hasEnded() ? 0 : group.node.confirmableIndex();
        if (batch.index == 0) {
            fallBack(batch);
        } else if (!serveIfConfirmed(batch)) { // An only voter needs no answer.
            batch.confirmers = new long[group.others.ids().length];
            for (long peer : group.others.ids()) {
                if (!detector.isDown(peer)) {
                    questions
                            .computeIfAbsent(Ids.process(peer), process -> new Asked())
                            .add(batch, peer);
                }
            }
        }
    }

    /** Returns the answer of this store's members. It may leave at once: nothing need be durable. */
    public static Packet.Answer answer(Packet.Question question, LongFunction<@Nullable Group> groups) {
        long[] numbers = question.numbers();
        long[] refusals = new long[numbers.length / NUMBERS_PER_MEMBER];
        int count = 0;
        for (int i = 0; i < refusals.length; i++) {
            int at = NUMBERS_PER_MEMBER * i;
            Group group = groups.apply(numbers[at]);
            if (group == null || group.member != numbers[at + 1] || !group.node.confirmsTerm(numbers[at + 2])) {
                refusals[count++] = i;
            }
        }
        return new Packet.Answer(question.round(), Arrays.copyOf(refusals, count));
    }

    public void receive(long from, Packet.Answer answer) {
        Round round = rounds.get(answer.round());
        Asked asked = round == null ? null : round.unanswered().remove(Ids.process(from));
        if (round == null || asked == null) {
            return;
        }
        for (int i = 0, next = 0; i < asked.batches.size(); i++) {
            Batch batch = asked.batches.get(i);
            if (next < answer.refusals().length && answer.refusals()[next] == i) {
                next++;
            } else if (!batch.reads.isEmpty() && !batch.group.hasEnded()) {
                batch.confirmers[batch.count++] = asked.numbers[NUMBERS_PER_MEMBER * i + 1];
                serveIfConfirmed(batch);
            }
        }
        endIfAnswered(answer.round(), round);
    }

    private boolean serveIfConfirmed(Batch batch) {
        incarnations = incarnations.length < batch.count ? new long[batch.count] : incarnations;
        if (!batch.group.node.isConfirmed(batch.index, batch.confirmers, incarnations, batch.count)) {
            return false;
        }
        batch.group.serveAt(batch.index, batch.reads);
        batch.reads.clear();
        return true;
    }

    private void endIfAnswered(long number, Round round) {
        if (round.unanswered().isEmpty()) {
            rounds.remove(number);
            round.batches().forEach(SharedReads::fallBack);
        }
    }

    /** Ends the rounds that are late. A question teaches no member a term, so only {@code readIndex} is sure to end. */
    public void tick() {
        List<Round> late = rounds.values().stream()
                .takeWhile(round -> round.endTick() <= clock.now())
                .toList();
        rounds.values().removeIf(round -> round.endTick() <= clock.now());
        late.forEach(round -> round.batches().forEach(SharedReads::fallBack));
    }

    private static void fallBack(Batch batch) {
        batch.group.readWithNode(batch.reads);
        batch.reads.clear();
    }
}
