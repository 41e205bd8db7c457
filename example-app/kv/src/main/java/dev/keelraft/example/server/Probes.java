package dev.keelraft.example.server;

import dev.keelraft.example.etcd.KeyValueBackend;
import dev.keelraft.example.etcd.wire.AlarmType;
import dev.keelraft.example.kv.Alarm;
import dev.keelraft.example.net.Pages.Page;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Answers {@code /health}, {@code /livez} and {@code /readyz}, with etcd's checks, parameters and reasons. */
final class Probes {
    private static final Map<String, List<String>> CHECKS = Map.of(
            "/livez", List.of("serializable_read"),
            "/readyz", List.of("data_corruption", "serializable_read", "linearizable_read", "non_learner"));

    private final KeyValueBackend backend;
    private final Duration patience;

    Probes(KeyValueBackend backend, Duration patience) {
        this.backend = backend;
        this.patience = patience;
    }

    /** Answers {@code /health}. {@code exclude} names alarms that do not count; with {@code serializable=true} no leader is needed. */
    CompletableFuture<Page> health(Map<String, List<String>> query) {
        List<String> excluded = query.getOrDefault("exclude", List.of());
        Optional<AlarmType> alarm =
                alarms().filter(type -> !excluded.contains(type.name())).findFirst();
        if (alarm.isPresent()) {
            return CompletableFuture.completedFuture(health("ALARM " + alarm.get()));
        }
        if (query.getOrDefault("serializable", List.of()).contains("true")) {
            return CompletableFuture.completedFuture(health(""));
        }
        if (backend.status().leader() == 0) {
            return CompletableFuture.completedFuture(health("RAFT NO LEADER"));
        }
        return canRead().thenApply(canRead -> health(canRead ? "" : "RANGE ERROR"));
    }

    private static Page health(String reason) {
        return new Page(
                reason.isEmpty() ? 200 : 503,
                MonitorPages.JSON,
                "{\"health\":\"" + reason.isEmpty() + "\",\"reason\":\"" + reason + "\"}");
    }

    private Stream<AlarmType> alarms() {
        return Stream.concat(
                backend.currentState().alarms().stream().map(Alarm::type),
                backend.status().diskFull() ? Stream.of(AlarmType.NOSPACE) : Stream.empty());
    }

    private CompletableFuture<Boolean> canRead() {
        return backend.linearizableState(Deadline.after(patience.toNanos(), TimeUnit.NANOSECONDS))
                .handle((state, failure) -> failure == null);
    }

    /**
     * Answers {@code /livez}, {@code /readyz}, or one of their checks below them. {@code exclude} names checks that do not count, and {@code
     * verbose} lists the others.
     *
     * @return empty for any other path
     */
    Optional<CompletableFuture<Page>> checks(String path, Map<String, List<String>> query) {
        int slash = path.indexOf('/', 1);
        List<String> all = CHECKS.getOrDefault(slash < 0 ? path : path.substring(0, slash), List.of());
        List<String> named = slash < 0
                ? all
                : all.stream().filter(path.substring(slash + 1)::equals).toList();
        if (named.isEmpty()) {
            return Optional.empty();
        }
        CompletableFuture<String> lines = CompletableFuture.completedFuture("");
        for (String check : named) {
            if (!query.getOrDefault("exclude", List.of()).contains(check)) {
                lines = lines.thenCombine(
                        problemOf(check),
                        (before, problem) -> before
                                + (problem.isEmpty()
                                        ? "[+]" + check + " ok\n"
                                        : "[-]" + check + " failed: " + problem + "\n"));
            }
        }
        return Optional.of(lines.thenApply(text -> text.contains("[-]")
                ? Page.of(503, text)
                : Page.of(200, (query.containsKey("verbose") ? text : "") + "ok\n")));
    }

    /** Returns why a check fails, or an empty text. A serializable read always works. */
    private CompletableFuture<String> problemOf(String check) {
        if (check.equals("linearizable_read")) {
            return canRead().thenApply(canRead -> canRead ? "" : "the member cannot reach a leader with a majority");
        }
        if (check.equals("data_corruption") && alarms().anyMatch(AlarmType.CORRUPT::equals)) {
            return CompletableFuture.completedFuture("the alarm CORRUPT is active");
        }
        boolean isLearner = check.equals("non_learner") && backend.status().learner();
        return CompletableFuture.completedFuture(isLearner ? "the member is a learner" : "");
    }
}
