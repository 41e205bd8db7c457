package dev.keelraft.host.availability;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.Health;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.ToolRequests;
import dev.keelraft.host.fixtures.VirtualHosts;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What must hold while a core runs and is connected: each group serves, and the health of each member is true. */
final class Demands {
    /** Within so many election timeouts, each member of the core answers a new command and a read. */
    static final int MEMBER_TIMEOUTS = 15;

    /** A remote client gets so many more for each other process, at which it may wait in vain. */
    static final int TIMEOUTS_PER_DETOUR = 3;

    private static final int RETRY_MILLIS = 100;

    /** A request that is repeated until it succeeds, or until it is given up. */
    private final class Repeated {
        final String what;
        boolean hasSucceeded;
        boolean isGivenUp;
        String last = "no answer";

        Repeated(String what, Supplier<CompletableFuture<?>> request) {
            this.what = what;
            attempt(request);
        }

        private void attempt(Supplier<CompletableFuture<?>> request) {
            if (!isGivenUp) {
                var _ = request.get().whenComplete((answer, failure) -> {
                    if (failure == null) {
                        hasSucceeded = true;
                    } else {
                        last = String.valueOf(failure.getMessage());
                        run.network.in(RETRY_MILLIS, () -> attempt(request));
                    }
                });
            }
        }
    }

    private record Place(Server server, History history) {
        RaftGroup<? extends Ledger> group() {
            return server.group(history.group).orElseThrow();
        }

        @Override
        public String toString() {
            return server + " in " + history;
        }
    }

    private final AvailabilityRun run;
    private final Set<Server> core;
    private final Set<Server> unsteady;

    /**
     * Prepares the demands.
     *
     * @param unsteady the processes that come and go, so that what is true of them changes
     */
    Demands(AvailabilityRun run, Collection<Server> core, Collection<Server> unsteady) {
        this.run = run;
        this.core = new LinkedHashSet<>(core);
        this.unsteady = new LinkedHashSet<>(unsteady);
    }

    private List<Place> places(Collection<Server> servers) {
        return run.histories().stream()
                .flatMap(history -> servers.stream().map(server -> new Place(server, history)))
                .toList();
    }

    private boolean isMember(Place place) {
        return run.history(place.history.group).members().contains(place.server.id);
    }

    /*
     * Raft routes no messages. A leader outside of the core stays leader while it reaches a majority, and cannot serve
     * a member that it does not reach. The remote client must be served even then.
     */
    private boolean mustServe(Place place) {
        return core.contains(place.server)
                && place.server.canServe(place.history)
                && isMember(place)
                && run.leaderOf(place.history)
                        .filter(leader -> !core.contains(leader)
                                && !unsteady.contains(leader)
                                && !areLinked(leader, place.server)
                                && reachesMajority(leader, place.history))
                        .isEmpty();
    }

    private boolean reachesMajority(Server leader, History history) {
        return 2
                        * history.voters().stream()
                                .filter(id -> run.server(id)
                                        .filter(voter -> voter.isUp() && areLinked(leader, voter))
                                        .isPresent())
                                .count()
                > history.voters().size();
    }

    private boolean areLinked(Server one, Server other) {
        return one == other || (run.network.isOpen(one.id, other.id) && run.network.isOpen(other.id, one.id));
    }

    /** Demands that each group answers a new command and a read at each member of the core. */
    void service() {
        long end = run.network.millis() + MEMBER_TIMEOUTS * VirtualHosts.ELECTION_MILLIS;
        Set<Place> served = new HashSet<>();
        // A change of the members that was in a log may take effect meanwhile.
        for (List<Place> open = dueBut(served); !open.isEmpty(); open = dueBut(served)) {
            Map<Repeated, BooleanSupplier> requests = new LinkedHashMap<>();
            for (Place place : open) {
                requests.put(new Repeated("" + place, () -> writeAndRead(place)), () -> mustServe(place));
            }
            await("a member of the core does not serve", requests, end);
            served.addAll(open);
        }
    }

    private List<Place> dueBut(Set<Place> served) {
        return places(core).stream()
                .filter(place -> !served.contains(place) && mustServe(place))
                .toList();
    }

    private CompletableFuture<?> writeAndRead(Place place) {
        return run.clients
                .write(place.server, place.history)
                .thenCompose(answer -> run.clients.read(place.server, place.history));
    }

    /** Begins the requests of the remote client, and returns what demands their answers. */
    Runnable remoteService() {
        long others = run.servers().stream().filter(Server::isUp).count() - 1;
        long end =
                run.network.millis() + (MEMBER_TIMEOUTS + TIMEOUTS_PER_DETOUR * others) * VirtualHosts.ELECTION_MILLIS;
        Map<Repeated, BooleanSupplier> requests = new LinkedHashMap<>();
        for (History history : run.histories()) {
            requests.put(
                    new Repeated(
                            "" + history,
                            () -> run.clients
                                    .writeRemotely(history)
                                    .thenCompose(answer -> run.clients.readRemotely(history))),
                    () -> true);
        }
        return () -> await("a remote client is not served", requests, end);
    }

    /** Waits until each request has succeeded, or is no longer due. */
    private void await(String rule, Map<Repeated, BooleanSupplier> requests, long end) {
        List<Repeated> open = new ArrayList<>(requests.keySet());
        while (!open.isEmpty()) {
            run.require(run.network.millis() < end, rule, () -> open.get(0).what + ": " + open.get(0).last);
            run.pass(RETRY_MILLIS);
            open.removeIf(request -> request.hasSucceeded
                    || !requireNonNull(requests.get(request)).getAsBoolean());
        }
        requests.keySet().forEach(request -> request.isGivenUp = true);
    }

    /** Demands that the health of each running member becomes true. The groups serve already. */
    void health() {
        Map<Repeated, BooleanSupplier> requests = new LinkedHashMap<>();
        for (Place place : places(run.servers())) {
            if (place.server.group(place.history.group).isPresent() && !unsteady.contains(place.server)) {
                RaftGroup<? extends Ledger> group = place.group();
                BooleanSupplier isStarted = () -> place.server.groups.get(place.history.group) == group;
                requests.put(
                        new Repeated(
                                "" + place,
                                () -> isStarted.getAsBoolean() ? checkHealth(place) : new CompletableFuture<>()),
                        isStarted);
            }
        }
        await(
                "the health is not true",
                requests,
                run.network.millis() + MEMBER_TIMEOUTS * VirtualHosts.ELECTION_MILLIS);
    }

    /** Demands that keel-tool shows the truth about the members, at each member of the core. */
    void members() {
        Map<Repeated, BooleanSupplier> requests = new LinkedHashMap<>();
        for (Place place : dueBut(Set.of())) {
            requests.put(
                    new Repeated(
                            "" + place,
                            () -> ToolRequests.send(place.server.host(), "members", place.history.group)
                                    .thenAccept(rows -> checkMembers(place, rows))),
                    () -> mustServe(place));
        }
        await(
                "the tool shows wrong members",
                requests,
                run.network.millis() + MEMBER_TIMEOUTS * VirtualHosts.ELECTION_MILLIS);
    }

    private void checkMembers(Place asked, List<Map<String, String>> rows) {
        assertThat(rows.stream().map(row -> Long.valueOf(row.get("id"))))
                .containsExactlyElementsOf(run.history(asked.history.group).members());
        for (Map<String, String> row : rows) {
            Server server = run.server(Long.parseLong(row.get("id"))).orElseThrow();
            if (mustServe(new Place(server, asked.history))) {
                assertThat(row).containsEntry("condition", "SOUND").containsEntry("code", "" + server.codeVersion);
            } else if (!server.isUp() && !unsteady.contains(server)) {
                assertThat(row).containsEntry("condition", "NO_ANSWER");
            }
        }
    }

    private CompletableFuture<?> checkHealth(Place place) {
        RaftGroup<? extends Ledger> group = place.group();
        // A lag counts entries of the log, and the indexes of the status count commands.
        CompletableFuture<Long> before = group.kernelStatus()
                .handle((kernel, failure) ->
                        kernel == null ? 0L : kernel.hardState().commit());
        return group.health().thenCompose(health -> {
            long commit = before.getNow(0L);
            Optional<String> untruth =
                    untruthOf(health.state(), place, group).or(() -> untruthOf(health.followers(), place, commit));
            if (untruth.isPresent()) {
                return CompletableFuture.failedFuture(new AssertionError(untruth.get() + ": " + health));
            }
            CompletableFuture<?> proof = switch (health.state()) {
                case READY ->
                    writeAndRead(place).exceptionally(failure -> {
                        throw new AssertionError("it is READY, and does not serve: " + failure.getMessage());
                    });
                case REMOVED ->
                    group.readLocal(0, ledger -> ledger.count)
                            .handle((read, failure) ->
                                    requireNonNull(failure, "it is REMOVED, and serves a local read"));
                default -> CompletableFuture.completedFuture(health);
            };
            return proof.thenRun(() -> {});
        });
    }

    private Optional<String> untruthOf(Health.State state, Place place, RaftGroup<?> group) {
        if (mustServe(place) && state != Health.State.READY) {
            return Optional.of("it belongs to the core");
        }
        if (!isMember(place) && state != Health.State.REMOVED && canLearnOfRemoval(place, group)) {
            return Optional.of("it is removed, and reaches the core");
        }
        boolean isTrue = switch (state) {
            case READY -> isMember(place) && !place.server.isOutsideOfHistory;
            case REMOVED, STOPPED -> group.ended().isDone();
            case DISK_FULL, DISK_STALLED -> place.server.hasHadFullDisk;
            case BUSY -> false;
            case JOINING, NO_LEADER, BEHIND -> !group.ended().isDone();
        };
        return isTrue ? Optional.empty() : Optional.of("this state has no cause");
    }

    /* It must know the address of a member, and both must know the question. A member with a new directory is no witness. */
    private boolean canLearnOfRemoval(Place place, RaftGroup<?> group) {
        List<Long> known = Stream.concat(group.status().members().stream(), group.replicas().stream())
                .map(GroupMember::id)
                .toList();
        return known.contains(place.server.id)
                && !group.ended().isDone()
                && !place.server.isLost
                && core.stream()
                        .anyMatch(other -> known.contains(other.id)
                                && areLinked(place.server, other)
                                && mustServe(new Place(other, place.history))
                                && !new Logs(run).knowsEarlierDisk(place.server, other, place.history));
    }

    private Optional<String> untruthOf(List<Health.Follower> followers, Place place, long commit) {
        if (!mustServe(place) || !run.leaderOf(place.history).equals(Optional.of(place.server))) {
            return Optional.empty();
        }
        List<Long> listed = Stream.concat(
                        Stream.of(place.server.id), followers.stream().map(Health.Follower::id))
                .sorted()
                .toList();
        if (!listed.equals(place.history.members())) {
            return Optional.of("it leads, and lists other followers than the group has");
        }
        return followers.stream()
                .filter(follower -> !isTrue(follower, place, commit))
                .findFirst()
                .map(follower -> "it leads, and is wrong about follower " + follower.id());
    }

    private boolean isTrue(Health.Follower follower, Place leader, long commit) {
        Server server = run.server(follower.id()).orElseThrow();
        Place place = new Place(server, leader.history);
        if (unsteady.contains(server)) {
            return true;
        }
        if (!follower.isReachable()) {
            return !mustServe(place);
        }
        return server.runs(leader.history.group)
                && areLinked(leader.server, server)
                && commit - follower.lag() <= place.group().status().appliedIndex();
    }
}
