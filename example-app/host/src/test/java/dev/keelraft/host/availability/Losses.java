package dev.keelraft.host.availability;

import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.testkit.Dice;

/** Destroys data of single members, but never so much that no core is left. */
final class Losses {
    private final AvailabilityRun run;
    private final Dice dice;

    Losses(AvailabilityRun run) {
        this.run = run;
        this.dice = run.dice;
    }

    /** Deletes a store. Often another member has missed the last commands, and the leader fails next. */
    void loseStore() {
        History history =
                run.any(run.histories().stream().filter(each -> each.isOnDisk).toList());
        Server server = run.any(run.membersOf(history));
        if (dice.chance(700)) {
            run.faults.cutOff(run.any(run.membersOf(history)));
            run.pass(dice.between(200, 2_000));
        }
        Logs logs = run.logs();
        if (server.hasRun && !server.isLost && server.withoutState.add(history.group)) {
            if (logs.isCore(run.servers())) {
                run.note(server + " loses the store of group " + history.group);
                server.loseStore(history.group);
                run.leaderOf(history).filter(any -> dice.nextBoolean()).ifPresent(run.faults::cutOff);
                server.start();
            } else {
                server.withoutState.remove(history.group);
            }
        }
    }

    /** Wipes a process, which a supervisor then restarts with its configuration, again and again. */
    void wipe() {
        Server server = run.any(run.servers());
        if (mayLoseDisk(server) && !isLastFounder(server)) {
            run.note(server + " loses its disk, and is restarted whenever it fails");
            wipeAndRestart(server);
        }
    }

    private boolean mayLoseDisk(Server server) {
        Logs logs = run.logs();
        return server.hasRun
                && !server.isLost
                && logs.isFenced(server)
                && logs.isCore(
                        run.servers().stream().filter(other -> other != server).toList());
    }

    /* Founders that have all lost their disks cannot tell that from a first start. */
    private boolean isLastFounder(Server server) {
        return server.configuration.values().stream()
                .filter(Server.Start::founds)
                .anyMatch(start -> start.members().keySet().stream()
                        .allMatch(id -> id == server.id || run.server(id).orElseThrow().isLost));
    }

    private static void wipeAndRestart(Server server) {
        server.wipe();
        server.isLost = true;
        server.isSupervised = true;
        server.start();
    }

    /**
     * Wipes the only founder. It cannot know that it is not new before another member reaches it. From then on it must
     * not serve while the others answer. The operator stops it before the next faults.
     */
    void wipeSoleFounder() {
        run.calm();
        Server founder = run.server(1).orElseThrow();
        boolean isMember = run.histories().stream()
                .allMatch(history -> run.history(history.group).members().contains(founder.id));
        boolean isSole = !founder.configuration.isEmpty()
                && founder.configuration.values().stream()
                        .allMatch(start -> start.founds() && start.members().size() == 1);
        if (isMember && isSole && mayLoseDisk(founder)) {
            run.note("the only founder loses its disk, and runs for a while");
            founder.kill();
            founder.isOutsideOfHistory = true;
            founder.hasClients = false;
            wipeAndRestart(founder);
            run.pass(5 * VirtualHosts.ELECTION_MILLIS);
            founder.hasClients = true;
            run.pass(15 * VirtualHosts.ELECTION_MILLIS);
            founder.isSupervised = false;
            founder.kill();
        }
    }

    /** Lets the state of a member diverge, and replaces that member. Afterwards no alarm has a cause. */
    void differ() {
        run.calm();
        Server server = run.any(run.servers());
        if (!server.isLost
                && run.histories().stream()
                        .allMatch(history -> run.history(history.group).voters().contains(server.id))
                && mayLoseDisk(server)) {
            History diverging = run.any(run.histories());
            diverging.divergence = new Divergence(run, server, diverging);
            diverging.divergence.run();
            Server next = run.operator.newcomer(run.histories());
            for (History history : run.histories()) {
                run.operator.insist(history, Operator.Change.replace(server.id, next.id));
            }
            run.note(server + " is stopped permanently");
            server.kill();
            server.isLost = true;
            server.isSupervised = false;
            run.calm();
            diverging.divergence = null;
        }
    }
}
