package dev.keelraft.host.availability;

import static dev.keelraft.host.fixtures.VirtualHosts.address;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.ToolRequests;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.testkit.Dice;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Changes the members of groups, and checks the second invariant: a call that succeeds has made its change, and has not
 * lowered the number of members that may fail, unless it was asked to.
 */
final class Operator {
    /** Without faults, a change that can succeed does so within so many election timeouts. */
    private static final int CHANGE_TIMEOUTS = 15;

    private static final Pattern OF_TOOL = Pattern.compile("(add|remove|transfer) (\\d+)");

    /**
     * A call of the operator.
     *
     * @param isMade returns whether the members are as the call wants them
     * @param mayWeaken whether the call asks for fewer voters
     */
    record Change(
            String text,
            Function<RaftGroup<?>, CompletableFuture<?>> call,
            Predicate<History> isMade,
            boolean mayWeaken) {
        /** Returns the request of keel-tool for this change; empty if the tool has none. */
        Optional<Object[]> request(long group) {
            Matcher words = OF_TOOL.matcher(text);
            return words.matches()
                    ? Optional.of(
                            new Object[] {words.group(1), group, words.group(2), address(Long.parseLong(words.group(2)))
                            })
                    : Optional.empty();
        }

        static Change add(long id) {
            return new Change(
                    "add " + id,
                    group -> group.add(id, address(id)),
                    history -> history.voters().contains(id),
                    false);
        }

        static Change addLearner(long id) {
            return new Change(
                    "add learner " + id,
                    group -> group.addLearner(id, address(id)),
                    history ->
                            history.members().contains(id) && !history.voters().contains(id),
                    true);
        }

        static Change addReplica(long id) {
            return new Change(
                    "add replica " + id, group -> group.addReplica(id, address(id)), addLearner(id).isMade, false);
        }

        static Change promote(long id) {
            return new Change("promote " + id, group -> group.promote(id), add(id).isMade, false);
        }

        static Change remove(long id) {
            return new Change(
                    "remove " + id,
                    group -> group.remove(id),
                    history -> !history.members().contains(id),
                    true);
        }

        static Change replace(long old, long id) {
            return new Change(
                    "replace " + old + " by " + id,
                    group -> group.replace(old, id, address(id)),
                    add(id).isMade.and(remove(old).isMade),
                    false);
        }
    }

    private final AvailabilityRun run;
    private final Dice dice;

    Operator(AvailabilityRun run) {
        this.run = run;
        this.dice = run.dice;
    }

    /** Makes a call at any member while faults may strike. Returns whether it has succeeded. */
    boolean attempt(History history, Change change) {
        List<Server> members = run.membersOf(history).stream()
                .filter(server -> server.runs(history.group))
                .toList();
        return !members.isEmpty() && attempt(run.any(members), history, change, dice.chance(300));
    }

    /** Makes a call at a member, and cancels it after some seconds. Returns whether it has succeeded. */
    boolean attempt(Server at, History history, Change change, boolean hasFault) {
        if (!at.runs(history.group)) {
            return false;
        }
        run.note("the operator asks " + at + " to " + change.text + " in group " + history.group);
        CompletableFuture<?> done = checked(at, history, change);
        if (hasFault && !run.await(dice.between(0, dice.nextBoolean() ? 60 : 400), done::isDone)) {
            run.faults.strike();
        }
        run.await(dice.between(1_000, 5_000), done::isDone);
        done.cancel(false);
        // The check of a success must come before the next call.
        run.pass(1);
        run.note("the call "
                + done.handle((members, failure) -> failure == null ? "succeeds" : "fails: " + failure)
                        .join());
        return !done.isCompletedExceptionally();
    }

    /** Makes a call, and checks the invariant when it succeeds. */
    CompletableFuture<?> checked(Server at, History history, Change change) {
        boolean wasMade = change.isMade.test(run.history(history.group));
        List<Long> before = history.voters();
        CompletableFuture<?> done = change.request(history.group)
                .filter(any -> run.usesTool)
                .<CompletableFuture<?>>map(words -> ToolRequests.send(at.host(), words))
                .orElseGet(() -> change.call.apply(at.group(history.group).orElseThrow()));
        var _ = done.thenRun(() -> run.network.in(0, () -> {
            List<Long> after = run.history(history.group).voters();
            Supplier<String> what = () -> change.text + " at " + at + ", from the voters " + before + " to " + history;
            run.require(wasMade || change.isMade.test(history), "a call succeeds without its change", what);
            run.require(
                    after.stream().allMatch(id -> before.contains(id) || canServe(id, history)),
                    "a member that cannot serve gets a vote",
                    what);
            run.require(
                    change.mayWeaken || wasMade || mayFail(after, history) >= mayFail(before, history),
                    "a call lowers the number of members that may fail",
                    what);
        }));
        return done;
    }

    private boolean canServe(long id, History history) {
        return run.server(id).orElseThrow().canServe(history);
    }

    private long mayFail(List<Long> voters, History history) {
        return voters.stream().filter(id -> canServe(id, history)).count() - (voters.size() / 2 + 1);
    }

    /** Repeats a call until it succeeds. All faults that can end have ended. */
    void insist(History history, Change change) {
        long end = run.network.millis() + CHANGE_TIMEOUTS * VirtualHosts.ELECTION_MILLIS;
        while (true) {
            List<Server> able = run.membersOf(history).stream()
                    .filter(server -> server.canServe(history) && server.runs(history.group))
                    .toList();
            run.require(
                    run.network.millis() < end && !able.isEmpty(),
                    "a change of the members does not succeed",
                    () -> change.text + " in " + history);
            run.pass(0);
            if (attempt(run.any(able), history, change, false)) {
                return;
            }
            run.pass(200);
        }
    }

    /** Starts a new process that joins a group, at once or when its host names the group. */
    Server newcomer(History history) {
        return newcomer(dice.chance(800) ? List.of(history) : List.of());
    }

    /** Starts a new process that joins some groups at once. */
    Server newcomer(List<History> joined) {
        Server server = run.newServer();
        run.note(server + " is new");
        server.start();
        joined.forEach(history -> server.startGroup(history.group));
        return server;
    }

    /** Asks for a vote for a process, in one of the ways that the API has. */
    void giveVote(History history, Server server) {
        List<Long> voters = run.history(history.group).voters();
        switch (voters.size() >= 5 ? 0 : dice.nextInt(3)) {
            case 0 ->
                attempt(
                        history,
                        Change.replace(
                                run.any(voters.stream()
                                        .filter(id -> id != server.id || voters.size() == 1)
                                        .toList()),
                                server.id));
            case 1 -> attempt(history, Change.add(server.id));
            default -> {
                if (attempt(history, Change.addLearner(server.id))) {
                    attempt(history, Change.promote(server.id));
                }
            }
        }
    }

    /** Makes one of the ordinary changes. */
    void changeSomething(History history) {
        long member = run.any(run.history(history.group).members());
        switch (dice.nextInt(8)) {
            case 0 -> attempt(history, Change.remove(member));
            case 1 -> attempt(history, Change.addLearner(member));
            case 2 -> attempt(history, Change.add(member));
            case 3 -> attempt(history, Change.addReplica(newcomer(history).id));
            case 4 ->
                run.leaderOf(history).ifPresent(leader -> attempt(leader, history, transfer(member), dice.chance(300)));
            default -> giveVote(history, newcomer(history));
        }
    }

    private Change transfer(long id) {
        return new Change("transfer " + id, group -> group.transferLeadership(id), history -> true, false);
    }

    /** Tries to give a vote to a process that never starts, or never starts the group. */
    void addAbsent(History history) {
        Server server = run.newServer();
        if (dice.nextBoolean()) {
            run.note(server + " is new, and never starts");
            server.isLost = true;
        } else {
            run.note(server + " is new, and starts without group " + history.group);
            server.refused.add(history.group);
            server.start();
        }
        giveVote(history, server);
    }

    /** Tries to give a vote to a process with the first version of the state machine. */
    void addWithOldCode(History history) {
        Server server = run.newServer();
        run.note(server + " is new, with old code");
        server.codeVersion = 1;
        server.isSupervised = dice.nextBoolean();
        run.histories().stream().filter(other -> other != history).forEach(other -> server.refused.add(other.group));
        server.start();
        server.startGroup(history.group);
        giveVote(history, server);
    }

    /** Takes a member out of a group, and returns whether the call has succeeded. */
    private boolean takeOut(History history, Server server) {
        boolean isReplaced = run.history(history.group).voters().size() <= 2 || dice.nextBoolean();
        return attempt(
                history, isReplaced ? Change.replace(server.id, newcomer(history).id) : Change.remove(server.id));
    }

    /** Removes a member that is down. It may start again later. */
    void removeWhileDown(History history) {
        Server server = run.any(run.membersOf(history));
        run.note(server + " is killed");
        server.kill();
        takeOut(history, server);
    }

    /** Removes a member, and adds it again. Meanwhile the other members may have forgotten its address. */
    void useIdAgain(History history) {
        run.calm();
        Server server = run.any(run.membersOf(history));
        if (!server.canServe(history)) {
            return;
        }
        if (dice.chance(300)) {
            run.faults.cutOff(server);
        }
        if (!takeOut(history, server)) {
            return;
        }
        run.pass(dice.chance(400) ? 11 * VirtualHosts.ELECTION_MILLIS : dice.between(0, 3_000));
        run.faults.heal();
        run.pass(dice.between(0, 2_000));
        if (server.isUp() && dice.nextBoolean()) {
            server.startGroup(history.group);
        }
        if (dice.nextBoolean()) {
            giveVote(history, server);
        } else if (server.canServe(history)) {
            run.calm();
            insist(history, Change.add(server.id));
            run.leaderOf(history).ifPresent(leader -> attempt(leader, history, transfer(server.id), false));
        }
    }

    /** Makes a change that one member misses, and asks that member to take it back. */
    void callLagging(History history) {
        Server lagging = run.any(run.membersOf(history));
        Server added = newcomer(history);
        long other = run.any(history.members());
        boolean adds = dice.nextBoolean();
        run.faults.cutOff(lagging);
        if (attempt(history, adds ? Change.addLearner(added.id) : Change.remove(other))) {
            if (dice.nextBoolean()) {
                run.note(lagging + " is connected again");
                run.faults.linkToAll(lagging, true, true);
            }
            attempt(lagging, history, adds ? Change.remove(added.id) : Change.add(other), false);
        }
    }
}
