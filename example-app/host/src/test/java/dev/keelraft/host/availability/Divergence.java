package dev.keelraft.host.availability;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;

import dev.keelraft.host.ToolRequests;
import dev.keelraft.model.Message;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One member executes one command wrongly, while faults strike. From when a majority has contradicted that member, its
 * state must answer no client and replace no correct copy. No correct member may be declared wrong.
 *
 * <p>No host can stop a wrong state before a comparison has found it. So the simulation corrects a copy that has left
 * earlier.
 */
final class Divergence {
    private final AvailabilityRun run;
    private final Server wrong;
    private final History history;

    /** The position of the command, which goes wrong again in each replay. */
    private final int position;

    /** The voters that have contradicted the member in its last comparison. */
    private final Set<Long> contradicting = new HashSet<>();

    private long comparedIndex;
    private boolean isKnown;

    /** The members to which a snapshot has left since then. */
    private final Set<Long> receivers = new HashSet<>();

    Divergence(AvailabilityRun run, Server wrong, History history) {
        this.run = run;
        this.wrong = wrong;
        this.history = history;
        this.position = wrong.executed.getOrDefault(history.group, 0);
    }

    /** Tells the story. Afterwards all faults have ended, and the correct members serve. */
    void run() {
        run.note("the state of " + wrong + " diverges in group " + history.group);
        strike();
        work(5 * ELECTION_MILLIS);
        if (!isKnown) {
            run.faults.heal();
            work(5 * ELECTION_MILLIS);
        }
        if (run.dice.chance(700)) {
            leaveWithLaggingVoters();
        }
        strike();
        work(run.dice.between(1, 8) * ELECTION_MILLIS);
        run.faults.heal();
        List<Server> correct = run.servers().stream()
                .filter(server -> !server.isLost && server != wrong)
                .toList();
        new Demands(
                        run,
                        correct,
                        run.servers().stream()
                                .filter(server -> server.isSupervised)
                                .toList())
                .service();
        if (isKnown && wrong.runs(history.group)) {
            requireRefusals();
        }
    }

    private void strike() {
        for (int faults = run.dice.between(0, 2); faults > 0; faults--) {
            run.faults.strike();
        }
    }

    /* The wrong member then has the longest log among those that run. */
    private void leaveWithLaggingVoters() {
        List<Server> others = run.shuffled(run.membersOf(history).stream()
                .filter(server ->
                        server != wrong && !server.isLost && history.voters().contains(server.id))
                .toList());
        List<Server> lagging = others.subList(0, others.size() / 2);
        run.note(lagging + " are killed");
        lagging.forEach(Server::kill);
        work(run.dice.between(1, 5) * ELECTION_MILLIS);
        run.note(lagging + " start, and the other correct voters are killed");
        others.forEach(Server::kill);
        lagging.forEach(Server::start);
    }

    private void work(long millis) {
        for (long end = run.network.millis() + millis; run.network.millis() < end; ) {
            var _ = CompletableFuture.allOf(
                    run.clients.write(run.any(run.membersOf(history)), history),
                    run.clients.write(wrong, history),
                    run.clients.readLocally(wrong, history));
            boolean wasKnown = isKnown;
            if (run.await(run.dice.between(5, 100), () -> isKnown && !wasKnown) && run.dice.chance(300)) {
                run.note(wrong + " loses its power, and starts");
                wrong.losePower();
                wrong.start();
            }
        }
    }

    private void requireRefusals() {
        CompletableFuture<List<Map<String, String>>> health = ToolRequests.send(wrong.host(), "health", history.group);
        CompletableFuture<?> backup = ToolRequests.backup(wrong.host(), history.group, run.files.next());
        run.await(10_000, () -> health.isDone() && backup.isDone());
        Map<String, String> row = health.getNow(List.of(Map.of())).get(0);
        run.require(
                !isKnown || ("DIFFERS".equals(row.get("condition")) && backup.isCompletedExceptionally()),
                "a member that differs does not say so, or writes a backup",
                row::toString);
    }

    /** Returns whether a member executes the command at a position wrongly. */
    boolean strikes(Server server, int at) {
        return server == wrong && at == position;
    }

    /** Returns whether the member has seen that a majority has another state. */
    boolean isKnown() {
        return isKnown;
    }

    /** Notes that a member has seen another digest than its own, and returns whether that has a cause. */
    boolean explainsAlarm(long member, long index, long other) {
        if (member == wrong.id && history.voters().contains(other)) {
            if (index != comparedIndex) {
                comparedIndex = index;
                contradicting.clear();
            }
            contradicting.add(other);
            // A full disk cannot keep that knowledge.
            if (!isKnown && 2 * contradicting.size() > history.voters().size() && !wrong.hasHadFullDisk) {
                run.note(wrong + " knows that it differs");
                isKnown = true;
            }
        }
        return member == wrong.id || other == wrong.id;
    }

    void snapshotLeft(Message message) {
        if (isKnown && message.from() == wrong.id) {
            receivers.add(message.to());
        }
    }

    /** Checks a member that reads a snapshot of the wrong state, and returns whether its copy is wrong. */
    boolean restoredBy(Server server) {
        run.require(
                !receivers.contains(server.id),
                "a state that is known to be wrong replaces a correct one",
                () -> server + " in " + history);
        return server == wrong;
    }

    /** Notes that a member has the state of its leader now. */
    void installedBy(Server server) {
        isKnown &= server != wrong;
    }
}
