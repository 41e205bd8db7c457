package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Writes and reads, and checks that the answers are linearizable. Each write has the next number as its value. A leader
 * appends a write during the call, so the writes that take effect do so in the order of their numbers. A read must then
 * return at least the highest number that any client had seen for its key when the read began.
 */
final class Clients {
    private static final String SHARED_KEY = "shared";
    private static final int ABSENT = -1;

    private record Write(String key, CompletableFuture<Long> result) {}

    private final Cluster cluster;
    private final List<Write> writes = new ArrayList<>();
    private final Map<String, Integer> highestSeen = new TreeMap<>();
    private final List<CompletableFuture<?>> checks = new ArrayList<>();

    Clients(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Writes the shared key, or a new key, where no later write can hide a loss. */
    CompletableFuture<Long> write(long member) {
        int number = writes.size();
        String key = number % 2 == 0 ? SHARED_KEY : "key-" + number;
        CompletableFuture<Long> result = cluster.put(member, key, Integer.toString(number));
        writes.add(new Write(key, result));
        onAnswer(result, index -> highestSeen.merge(key, number, Math::max));
        return result;
    }

    void readSharedKey(long member) {
        var unused = read(member, SHARED_KEY);
    }

    /** Reads each key that has a value, and requires an answer. */
    void readAll(long member) {
        var reads = List.copyOf(highestSeen.keySet()).stream()
                .map(key -> read(member, key))
                .toList();
        cluster.runUntil(() -> reads.stream().allMatch(CompletableFuture::isDone));
        assertThat(reads).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    private CompletableFuture<Optional<String>> read(long member, String key) {
        int least = highestSeen.getOrDefault(key, ABSENT);
        CompletableFuture<Optional<String>> result = cluster.get(member, key);
        onAnswer(result, value -> {
            int number = value.map(Integer::parseInt).orElse(ABSENT);
            assertThat(number).as("%s on member %d", key, member).isGreaterThanOrEqualTo(least);
            if (number != ABSENT) {
                assertThat(writes.get(number).key()).isEqualTo(key);
                assertThat(writes.get(number).result()).isNotCompletedExceptionally();
                highestSeen.merge(key, number, Math::max);
            }
        });
        return result;
    }

    private <T> void onAnswer(CompletableFuture<T> result, Consumer<T> check) {
        checks.add(result.thenApply(Optional::of)
                .exceptionally(refusal -> Optional.empty())
                .thenAccept(answer -> answer.ifPresent(check)));
    }

    /** Throws the failure of the first wrong answer. */
    void verify() {
        checks.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
    }
}
