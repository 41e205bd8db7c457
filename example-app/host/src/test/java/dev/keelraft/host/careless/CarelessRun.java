package dev.keelraft.host.careless;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.RealFiles;
import dev.keelraft.host.fixtures.SqlitePath;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.simulator.internal.Turns;
import dev.keelraft.simulator.internal.VirtualNetwork;
import dev.keelraft.testkit.Dice;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * One seeded run of three hosts with two groups each, with faults of disks and networks, a careless user, and a
 * careless operator.
 *
 * <p>The invariant: a mistake costs its own request, or at most its own group on its own member, with a message that
 * names it. No answer is ever wrong, every future completes, and after the faults all members serve again.
 */
final class CarelessRun {
    static final int MAX_MESSAGE_BYTES = 32 << 10;

    private static final int STEPS = 12;

    final Dice dice;
    final VirtualHosts hosts;
    final VirtualNetwork network;
    final Set<Mistake> mistakes;
    final boolean requiresAllFounders;
    final SqlitePath sqlite;
    final RealFiles files = new RealFiles();
    final Map<Long, VirtualMember> members = new TreeMap<>();
    final CarelessClients clients;
    boolean hasClients = true;

    /** Whether clients and jobs pause. */
    boolean isCalm;

    private final List<String> problems = new ArrayList<>();
    private final List<String> story = new ArrayList<>();
    private final Map<Long, History> histories = new TreeMap<>();

    /** Prepares a run that has about half of these mistakes, and at least one. */
    CarelessRun(long seed, List<Mistake> possible) {
        dice = new Dice(seed);
        hosts = new VirtualHosts(dice.nextLong(), MAX_MESSAGE_BYTES, options -> options) {
            @Override
            protected void wakeUp(Turns turns) {
                turns.wakeUp();
                sometimesThrow(Mistake.LISTENERS_THROW, 10);
            }

            @Override
            protected void beforeSend() {
                sometimesThrow(Mistake.TRANSPORT_THROWS, 20);
            }
        };
        network = hosts.network;
        mistakes = EnumSet.of(possible.get(dice.nextInt(possible.size())));
        possible.stream().filter(any -> dice.nextBoolean()).forEach(mistakes::add);
        requiresAllFounders = dice.chance(750);
        sqlite = SqlitePath.of(seed, true);
        clients = new CarelessClients(this);
    }

    /** Runs, and returns what has happened. Throws at the first violation. */
    List<String> run() {
        try (files) {
            steps();
        } catch (IOException | RuntimeException | Error e) {
            throw new AssertionError("with " + mistakes + ", after " + story + ": " + e.getMessage(), e);
        } finally {
            Thread.interrupted();
        }
        return story;
    }

    private void steps() {
        CarelessOperator operator = new CarelessOperator(this);
        operator.found();
        clients.remote.work();
        clients.work();
        List<Mistake> single =
                mistakes.stream().filter(mistake -> !mistake.isHabit()).toList();
        for (int step = 0; step < STEPS; step++) {
            runUntil(dice.between(100, 2_000), () -> false);
            Optional<VirtualMember> member = anyRunning();
            if (member.isEmpty()) {
                operator.settle();
            } else if (single.isEmpty() || dice.nextBoolean()) {
                operator.breakSomething(member.get());
            } else {
                Mistake mistake = single.get(dice.nextInt(single.size()));
                story.add(network.millis() + " ms: " + mistake + " at " + member.get().id);
                if (!operator.make(mistake, member.get())) {
                    return;
                }
            }
        }
        operator.settle();
        hasClients = false;
        runUntil(4_000, () -> false);
        members.values().forEach(VirtualMember::requireAnswers);
        requireSnapshots(operator);
        story.add(network.millis() + " ms: the end");
    }

    private void requireSnapshots(CarelessOperator operator) {
        for (int round = 0; members.values().stream().anyMatch(member -> member.snapshots == 0); round++) {
            assertThat(round)
                    .as("rounds of commands until each member has written a snapshot")
                    .isLessThan(50);
            operator.settle();
        }
    }

    /** Lets time pass until a condition holds, and checks the invariant. Returns whether the condition holds. */
    boolean runUntil(long mostMillis, BooleanSupplier condition) {
        boolean holds = network.runUntil(mostMillis, () -> !problems.isEmpty() || condition.getAsBoolean());
        assertThat(problems).isEmpty();
        for (VirtualMember member : members.values()) {
            member.groups.forEach((id, group) -> group.ended()
                    .getNow(Optional.empty())
                    .ifPresent(failure -> {
                        if (!isCareless(failure)
                                && !member.hasForgotten
                                && !member.isGivenUp
                                && !member.disk().isToBlame(failure)) {
                            throw new AssertionError(
                                    "group " + id + " has ended on member " + member.id
                                            + " without a mistake of its own",
                                    failure);
                        }
                    }));
        }
        return holds;
    }

    /** Returns whether the state machine has thrown this. What listeners and transports throw has another text. */
    static boolean isCareless(Throwable thrown) {
        return String.valueOf(thrown.getMessage()).contains("careless");
    }

    void sometimesThrow(Mistake habit, int permille) {
        if (mistakes.contains(habit) && dice.chance(permille)) {
            if (dice.nextBoolean()) {
                throw new AssertionError(habit);
            }
            throw new IllegalStateException(habit.toString());
        }
    }

    /** Notes a violation. A callback cannot throw it, because the host would catch it. */
    void require(boolean holds, String problem) {
        if (!holds) {
            problems.add(problem);
        }
    }

    History history(long group) {
        return histories.computeIfAbsent(group, id -> new History(id, problems));
    }

    long anyGroup() {
        return VirtualMember.GROUPS.get(dice.nextInt(VirtualMember.GROUPS.size()));
    }

    Optional<VirtualMember> anyRunning() {
        List<VirtualMember> running =
                members.values().stream().filter(VirtualMember::isUp).toList();
        return running.isEmpty() ? Optional.empty() : Optional.of(running.get(dice.nextInt(running.size())));
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        members.forEach((id, member) ->
                member.groups.forEach((number, group) -> text.append("\n  member " + id + ", group " + number + ": "
                        + group.status() + " " + group.ended().getNow(Optional.empty()))));
        return text.toString();
    }
}
