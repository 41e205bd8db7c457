package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Writes and reads, and checks that the answers are linearizable. It needs no model of the service, but a <i>replay</i>: a
 * state machine that never restarts, and executes each command as soon as the first member applies it.
 */
final class Clients {
    private static final String DUTY = "A state machine must depend only on its commands,"
            + " put its whole state into a snapshot, and replace its whole state in restore";

    private record Step(String command, String result) {}

    /** A read, with all that the replay has answered since the request. */
    private record Read(byte[] question, CompletableFuture<byte[]> result, Set<String> answers) {}

    private final Cluster cluster;
    private final Machine replay;
    private final TreeMap<Long, Step> steps = new TreeMap<>();
    private final List<Read> openReads = new ArrayList<>();
    private final Map<String, byte[]> questions = new TreeMap<>();
    private final List<CompletableFuture<?>> checks = new ArrayList<>();

    /** How often each command was sent, less how often it was refused or executed. */
    private final Map<String, Integer> unexecuted = new HashMap<>();

    /** Gives the cluster its state machines, so no member may have started yet. */
    Clients(Cluster cluster, Supplier<Machine> machines) {
        this.cluster = cluster;
        replay = machines.get();
        cluster.machines = () -> new Watched(machines.get());
    }

    CompletableFuture<?> write(long member, byte[] command) {
        String text = text(command);
        long before = steps.isEmpty() ? 0 : steps.lastKey();
        unexecuted.merge(text, 1, Integer::sum);
        CompletableFuture<Requests.Written> result = cluster.write(member, command);
        onAnswer(result, written -> {
            assertThat(written.index()).as("the index of %s", text).isGreaterThan(before);
            assertThat(new Step(text, text(written.result())))
                    .as("an acknowledged write, and entry %d", written.index())
                    .isEqualTo(steps.get(written.index()));
        });
        var _ = result.whenComplete(
                (written, refusal) -> unexecuted.merge(text, refusal == null ? 0 : -1, Integer::sum));
        return result;
    }

    CompletableFuture<?> read(long member, byte[] question) {
        questions.put(text(question), question);
        Set<String> answers = new HashSet<>(Set.of(text(replay.query(question))));
        CompletableFuture<byte[]> result = cluster.read(member, question);
        openReads.add(new Read(question, result, answers));
        onAnswer(
                result,
                answer -> assertThat(text(answer))
                        .as("member %d answers %s, or has read too early. %s", member, text(question), DUTY)
                        .isIn(answers));
        return result;
    }

    /** Asks each question so far again, and requires an answer. */
    void readAll(long member) {
        var reads = List.copyOf(questions.values()).stream()
                .map(question -> read(member, question))
                .toList();
        cluster.runUntil(() -> reads.stream().allMatch(CompletableFuture::isDone));
        reads.forEach(CompletableFuture::join);
    }

    private <T> void onAnswer(CompletableFuture<T> result, Consumer<T> check) {
        checks.add(result.thenApply(Optional::of)
                .exceptionally(refusal -> Optional.empty())
                .thenAccept(answer -> answer.ifPresent(check)));
    }

    /** Throws the failure of the first wrong answer. */
    void verify() {
        checks.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
        unexecuted.forEach((command, count) -> assertThat(count)
                .as("%s has taken effect, although it was refused", command)
                .isNotNegative());
    }

    private void execute(long index, byte[] command) {
        steps.put(index, new Step(text(command), text(replay.apply(index, command.clone()))));
        unexecuted.merge(text(command), -1, Integer::sum);
        openReads.removeIf(read -> read.result().isDone());
        openReads.forEach(read -> read.answers().add(text(replay.query(read.question()))));
    }

    /** Returns a readable text, which differs for different bytes. */
    private static String text(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (byte each : bytes) {
            boolean isPlain = each >= ' ' && each < 0x7F && each != '\\';
            text.append(
                    isPlain ? Character.toString(each) : "\\x" + HexFormat.of().toHexDigits(each));
        }
        return text.toString();
    }

    /** The state machine of a member. */
    private final class Watched implements Machine {
        private final Machine machine;

        Watched(Machine machine) {
            this.machine = machine;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            if (steps.isEmpty() || index > steps.lastKey()) {
                execute(index, command);
            }
            Step expected = steps.getOrDefault(index, new Step("", ""));
            assertThat(text(command)).as("the command of entry %d", index).isEqualTo(expected.command());
            byte[] result = machine.apply(index, command);
            assertThat(text(result))
                    .as("the result of %s in entry %d. %s", expected.command(), index, DUTY)
                    .isEqualTo(expected.result());
            return result;
        }

        @Override
        public byte[] query(byte[] question) {
            return machine.query(question);
        }

        @Override
        public byte[] snapshot() {
            return machine.snapshot();
        }

        @Override
        public void restore(byte[] snapshot) {
            machine.restore(snapshot);
        }
    }
}
