package dev.keelraft.host.availability;

import dev.keelraft.host.Backup;
import dev.keelraft.host.ToolRequests;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.state.LogEnds;
import dev.keelraft.host.internal.state.NewCluster;
import dev.keelraft.host.internal.state.RescuePlan;
import dev.keelraft.testkit.Dice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Follows the runbooks for a lost majority and for a restore. */
final class Disasters {
    private final AvailabilityRun run;
    private final Dice dice;

    Disasters(AvailabilityRun run) {
        this.run = run;
        this.dice = run.dice;
    }

    private Instant now() {
        return Instant.parse("2027-01-01T00:00:00Z").plusMillis(run.network.millis());
    }

    /** Loses the majority of a group in the middle of whatever goes on, and rescues the survivors. */
    void rescue() {
        Logs logs = run.logs();
        List<Server> voters = run.shuffled(run.membersOf(run.any(run.histories())).stream()
                .filter(server -> !server.isLost)
                .toList());
        List<Server> survivors = new ArrayList<>(run.servers());
        survivors.removeIf(server -> !run.histories().stream().allMatch(server::canServe));
        for (Server voter : voters) {
            if (logs.isCore(survivors) || dice.chance(200)) {
                survivors.remove(voter);
            }
        }
        boolean hasAllGroups = run.histories().stream()
                .allMatch(history -> survivors.stream()
                        .anyMatch(server -> logs.votes(server, history)
                                && run.history(history.group).voters().contains(server.id)
                                && !server.withoutState.contains(history.group)));
        if (logs.isCore(survivors) || !hasAllGroups) {
            return;
        }
        List<Server> lost = run.servers().stream()
                .filter(server -> !survivors.contains(server))
                .toList();
        run.note("the members " + idsOf(lost) + " are lost");
        lost.forEach(Server::kill);
        // A killed member may forget the last commits, and with them the incarnation of another member.
        Logs stored = new Logs(run);
        List<Server> returning = lose(lost, logs);
        survivors.forEach(Server::kill);
        run.pass(dice.between(0, 5_000));
        applyPlans(survivors, idsOf(lost));
        returning.forEach(server -> server.isSupervised = true);
        run.calm();
        History history = run.any(run.histories());
        if (dice.nextBoolean()) {
            // The runbook forbids a majority of lost members. An empty one counts where its old disk is unknown.
            List<Server> harmless = lost.stream()
                    .filter(server ->
                            stored.isFenced(server) || returning.stream().allMatch(server::equals))
                    .toList();
            run.operator.giveVote(
                    history,
                    dice.chance(700) ? run.operator.newcomer(history) : newDiskFor(run.any(harmless), history));
        }
    }

    private static Set<Long> idsOf(List<Server> servers) {
        return servers.stream().map(server -> server.id).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Stops the lost members, or restarts them with empty disks. Returns those that return later with their data. */
    private List<Server> lose(List<Server> lost, Logs logs) {
        List<Server> sound =
                lost.stream().filter(server -> server.hasRun && !server.isLost).toList();
        for (Server server : lost) {
            server.isLost = true;
            server.isSupervised = false;
        }
        int way = dice.nextInt(3);
        if (way == 0 && sound.stream().allMatch(logs::isFenced)) {
            restartEmpty(sound);
            lost.stream().filter(server -> !server.isSupervised).forEach(server -> server.isOutsideOfHistory = true);
            return List.of();
        }
        lost.forEach(server -> server.isOutsideOfHistory = true);
        return sound.stream()
                .filter(server -> way == 1 && !logs.isMajorityAlone(server))
                .limit(1)
                .toList();
    }

    /* A founder that never meets a member that knows it cannot tell that it is not new, so it stays down. */
    private void restartEmpty(List<Server> lost) {
        List<Server> restarted = lost.stream()
                .filter(server -> server.configuration.values().stream()
                        .allMatch(start -> start.members().size() > 1))
                .toList();
        run.faults.heal();
        for (Server server : restarted) {
            run.note(server + " restarts with an empty disk");
            server.wipe();
            server.start();
            run.pass(VirtualHosts.ELECTION_MILLIS);
            server.isSupervised = server.configuration.keySet().stream().noneMatch(server::runs);
            server.kill();
        }
        restarted.stream().filter(server -> server.isSupervised).forEach(Server::start);
    }

    private void applyPlans(List<Server> survivors, Set<Long> lost) {
        survivors.forEach(server -> run.hosts.disk(server.id).heal());
        List<LogEnds> reports = survivors.stream()
                .map(server -> run.hosts.withLog(server.id, LogEnds::of))
                .toList();
        for (Server server : survivors) {
            run.hosts.withLog(server.id, wal -> {
                RescuePlan plan = new RescuePlan(wal, lost, reports, now());
                run.note(plan.toString().strip().replace('\n', ' '));
                try {
                    plan.apply(wal);
                } catch (IllegalStateException nothingToRescue) {
                    run.note(String.valueOf(nothingToRescue.getMessage()));
                }
                return plan;
            });
        }
        for (History history : run.histories()) {
            history.keepAtLeast(survivors.stream()
                    .filter(server -> history.members().contains(server.id))
                    .mapToInt(server -> server.executed.getOrDefault(history.group, 0))
                    .max()
                    .orElse(0));
        }
    }

    private Server newDiskFor(Server lost, History history) {
        run.note(lost + " joins with an empty disk, under its id");
        lost.wipe();
        lost.configuration.clear();
        lost.isOutsideOfHistory = false;
        lost.start();
        lost.startGroup(history.group);
        return lost;
    }

    /** Makes a new cluster from backups. Some of its founders do not get them, and may start first. */
    void restore() {
        run.calm();
        try {
            Path directory = Files.createTempDirectory("keel-backups-");
            try {
                Map<History, Integer> answered = new LinkedHashMap<>();
                run.histories().forEach(history -> answered.put(history, history.answered));
                List<Path> files = run.histories().stream()
                        .map(history -> backUp(history, directory))
                        .toList();
                run.pass(dice.between(0, 1_000));
                for (Server old : run.servers()) {
                    old.kill();
                    old.isLost = true;
                    old.isOutsideOfHistory = true;
                    old.isSupervised = false;
                }
                answered.forEach(History::keepAtLeast);
                found(files);
            } finally {
                StoreDirectories.delete(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        run.calm();
    }

    private Path backUp(History history, Path directory) {
        Server source = run.any(run.membersOf(history).stream()
                .filter(server -> server.canServe(history))
                .toList());
        Path file = directory.resolve("" + history.group);
        CompletableFuture<Backup> backup = run.usesTool
                ? ToolRequests.backup(source.host(), history.group, file)
                : source.group(history.group).orElseThrow().backup(file);
        run.await(10_000, backup::isDone);
        run.require(
                backup.isDone() && backup.join().isCurrent(),
                "a member that serves gives no current backup",
                () -> source + " in " + history);
        return backup.join().file();
    }

    private void found(List<Path> files) throws IOException {
        List<Server> founders = Stream.generate(run::newServer).limit(3).toList();
        Map<Long, String> addresses = run.configureFounders(founders);
        List<Server> restored = founders.subList(0, dice.between(1, 3));
        // Otherwise a small group could have no founder that is restored.
        Map<Long, Set<Long>> voters = run.histories().stream()
                .filter(history -> restored.size() < founders.size())
                .collect(Collectors.toMap(history -> history.group, history -> addresses.keySet()));
        NewCluster next = new NewCluster(files, addresses, voters);
        run.hosts.cluster = next.idAt(now());
        run.note("a backup is restored on " + idsOf(restored) + ", of the founders " + addresses.keySet());
        for (Server founder : restored) {
            run.hosts.withLog(founder.id, wal -> {
                next.begin(wal, run.hosts.cluster);
                return next;
            });
        }
        for (Server founder : run.shuffled(founders)) {
            run.note(founder + " starts");
            founder.start();
            run.pass(dice.nextBoolean() ? 0 : dice.between(0, 5_000));
        }
    }
}
