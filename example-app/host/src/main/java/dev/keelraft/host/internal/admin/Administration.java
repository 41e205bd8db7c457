package dev.keelraft.host.internal.admin;

import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.Health;
import dev.keelraft.host.internal.group.MemberChanges;
import dev.keelraft.host.internal.group.Survey;
import dev.keelraft.host.internal.loop.Backups;
import dev.keelraft.host.internal.loop.GroupHandle;
import dev.keelraft.host.internal.loop.Groups;
import dev.keelraft.host.internal.member.HostParts;
import dev.keelraft.host.internal.protocol.Report;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Carries out the requests of operators on one host. A request is a verb, the id of a group or an empty text, and the
 * arguments. A row of the answer has names and values in turn. Any thread.
 */
public final class Administration {
    /** A new member may have to receive a large state, and a backup has to write it. The operator can give up. */
    private static final Duration LONG = Duration.ofDays(1);

    /** The requests that show no data, and change nothing. */
    private static final Set<String> HARMLESS = Set.of("status", "health", "members");

    private final HostParts host;
    private final AdminToken token;
    private final long member;
    private final Groups groups;
    private final Backups backups;
    private final Duration timeout;

    public Administration(HostParts host, AdminToken token, Groups groups, Backups backups, Duration timeout) {
        this.host = host;
        this.token = token;
        this.member = host.member();
        this.groups = groups;
        this.backups = backups;
        this.timeout = timeout;
    }

    public AdminToken token() {
        return token;
    }

    /** Returns whether any user of the machine may make a request. */
    static boolean isHarmless(List<String> request) {
        return request.isEmpty() || HARMLESS.contains(request.get(0));
    }

    /**
     * Begins a request. Cancel the future to stop a change before its next step.
     *
     * @param data gets the bytes of a backup
     * @throws IllegalArgumentException if the request is invalid
     */
    public CompletableFuture<List<List<String>>> run(List<String> request, OutputStream data) {
        String verb = word(request, 0);
        List<GroupHandle> chosen = chosen(word(request, 1));
        if (verb.equals("status") || verb.equals("health")) {
            List<CompletableFuture<List<String>>> rows = chosen.stream()
                    .map(group -> verb.equals("status")
                            ? CompletableFuture.completedFuture(status(group))
                            : group.health().thenApply(health -> health(group, health)))
                    .toList();
            return CompletableFuture.allOf(rows.toArray(CompletableFuture<?>[]::new))
                    .thenApply(all -> rows.stream().map(CompletableFuture::join).toList());
        }
        if (chosen.size() > 1) {
            throw new IllegalArgumentException(
                    "member " + text(member) + " has " + chosen.size() + " groups: choose one with --group");
        }
        GroupHandle group = chosen.get(0);
        if (verb.equals("remove") && Long.parseUnsignedLong(word(request, 2)) == member) {
            return leave(group);
        }
        CompletableFuture<?> work = begin(verb, group, request, data);
        CompletableFuture<List<List<String>>> rows = verb.equals("backup")
                ? work.thenApply(any -> List.of())
                : work.thenCompose(any -> group.survey()).thenApply(survey -> members(group, survey));
        var _ = rows.whenComplete((any, failure) -> work.cancel(false));
        return rows;
    }

    /* A removed member hears no reports, so it asks for them first. */
    @SuppressWarnings("FutureReturnValueIgnored") // The inner future is composed below, and kept for cancelling.
    private CompletableFuture<List<List<String>>> leave(GroupHandle group) {
        CompletableFuture<Survey> before = group.survey();
        var removal = before.thenApply(any -> group.remove(member, timeout));
        var rows = removal.thenCompose(work -> work).thenApply(any -> members(group, before.join()));
        var _ = rows.whenComplete((any, failure) -> {
            removal.cancel(false);
            var _ = removal.thenAccept(work -> work.cancel(false));
        });
        return rows;
    }

    private CompletableFuture<?> begin(String verb, GroupHandle group, List<String> request, OutputStream data) {
        return switch (verb) {
            case "members" -> CompletableFuture.completedFuture(true);
            case "add" ->
                group.add(Long.parseUnsignedLong(word(request, 2)), MemberChanges.Goal.VOTER, word(request, 3), LONG);
            case "remove" -> group.remove(Long.parseUnsignedLong(word(request, 2)), timeout);
            case "transfer" ->
                group.status().leader() == member
                        ? group.transferLeadership(Long.parseUnsignedLong(word(request, 2)), timeout)
                        : CompletableFuture.failedFuture(new AdminWire.NotLeaderException());
            case "raise" -> group.raiseVersion(Integer.parseInt(word(request, 2)), timeout);
            case "backup" -> group.unlessDiffers(() -> backups.take(group, data, timeout, LONG));
            default ->
                throw new IllegalArgumentException(
                        "this member does not know the request \"" + verb + "\"; the tool may be newer");
        };
    }

    private static String word(List<String> request, int place) {
        if (place >= request.size()) {
            throw new IllegalArgumentException("incomplete request: " + request);
        }
        return request.get(place);
    }

    private List<GroupHandle> chosen(String id) {
        List<GroupHandle> chosen = groups.started().stream()
                .filter(group -> id.isEmpty() || id.equals(Long.toString(group.id())))
                .toList();
        if (chosen.isEmpty()) {
            throw new IllegalArgumentException(
                    "member " + text(member) + " has not started " + (id.isEmpty() ? "any group" : "group " + id));
        }
        return chosen;
    }

    private List<String> status(GroupHandle group) {
        GroupStatus status = group.status();
        return row(
                "cluster",
                host.cluster(),
                "member",
                text(member),
                "group",
                group.id(),
                "leader",
                status.leader() == 0 ? "" : text(status.leader()),
                "term",
                status.term(),
                "commit",
                status.commitIndex(),
                "applied",
                status.appliedIndex(),
                "version",
                group.version(),
                "identity",
                host.greetings().identity().durable());
    }

    private List<String> health(GroupHandle group, Health health) {
        return row(
                "member",
                text(member),
                "group",
                group.id(),
                "state",
                health.state(),
                "lag",
                health.lag(),
                "condition",
                conditionOf(group, health),
                "reason",
                health.reason().isEmpty() ? group.trouble() : health.reason());
    }

    private static Report.Condition conditionOf(GroupHandle group, Health health) {
        Report.Condition ofState = group.condition();
        return switch (health.state()) {
            case STOPPED, REMOVED -> Report.Condition.STOPPED;
            case DISK_FULL, DISK_STALLED -> ofState == Report.Condition.SOUND ? Report.Condition.BAD_DISK : ofState;
            default -> ofState;
        };
    }

    private static List<List<String>> members(GroupHandle group, Survey survey) {
        return survey.members().stream()
                .map(each -> {
                    Report report = survey.reports().get(each.id());
                    String role = each.id() == group.status().leader()
                            ? "leader"
                            : each.isVoter() ? "voter" : group.replicas().contains(each) ? "replica" : "learner";
                    return row(
                            "id",
                            text(each.id()),
                            "address",
                            each.address(),
                            "role",
                            role,
                            "condition",
                            report == null ? "NO_ANSWER" : report.condition(),
                            "lag",
                            report == null ? "" : survey.commit() - report.appliedIndex(),
                            "version",
                            survey.version(),
                            "code",
                            report == null ? "" : report.highestVersion());
                })
                .toList();
    }

    private static String text(long id) {
        return Long.toUnsignedString(id);
    }

    private static List<String> row(Object... namesAndValues) {
        return Stream.of(namesAndValues).map(String::valueOf).toList();
    }
}
