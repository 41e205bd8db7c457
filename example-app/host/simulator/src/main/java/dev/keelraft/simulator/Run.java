package dev.keelraft.simulator;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.StateMachine;
import dev.keelraft.model.Message;
import dev.keelraft.simulator.internal.ObservedHooks.Use;
import dev.keelraft.simulator.internal.VirtualNetwork;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.RunPage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of a {@link Story} on three members.
 *
 * @param <M> the state machine
 */
final class Run<M extends StateMachine> {
    static final int MEMBERS = 3;

    /** How long a group without faults may need for anything, in virtual time. */
    private static final int PATIENCE_MILLIS = 120_000;

    /** How long a group may need for an answer while one member is broken: 30 election timeouts. */
    private static final int FAILOVER_MILLIS = 30_000;

    /** Within this time, the members read each other's clocks. */
    private static final int CLOCKS_MILLIS = 2_000;

    /** Longer than a majority of empty founders would need for a bootstrap. */
    private static final Duration WIPED_TIME = Duration.ofSeconds(5);

    private static final String RECOVERS = "the group does not recover from its faults";

    /** Syncs cost nothing there. Containers often have only 64 MB of it. */
    private static final Path MEMORY = Path.of("/dev/shm");

    private static final long MEMORY_BYTES = 1L << 30;

    /** How a run has ended, and what it has done. */
    record Result(Optional<Problem> problem, int commands, int restarts, int snapshots) {}

    final Service<M> service;
    final Dice dice;
    final VirtualNetwork network;
    final Reference<M> reference;
    final Clients clients = new Clients(this);
    final int maxCommandBytes;
    final Set<Use> uses = EnumSet.noneOf(Use.class);

    /** Whether only the new code needs the time. The commands before the upgrade then have none. */
    boolean beginsWithoutTime;

    int restarts;
    int snapshots;

    private final Path root;
    private final Optional<Recorder> recorder;

    /** By their places. */
    private final List<Member<M>> members = new ArrayList<>();

    /** The members that are being replaced. */
    private final List<Member<M>> leaving = new ArrayList<>();

    /** The member that stays broken until the end of the run. */
    private @Nullable Member<M> broken;

    private long lastId;
    private @Nullable Problem problem;

    private Run(Service<M> service, Story story, Path root, Optional<RunPage> page) {
        this.service = service;
        this.root = root;
        this.dice = new Dice(~story.seed());
        this.recorder = page.map(Recorder::new);
        this.network = new VirtualNetwork(new Dice(dice.nextLong()), Integer.MAX_VALUE, this::sent);
        this.maxCommandBytes = story.commands().stream()
                .mapToInt(command -> command.length)
                .max()
                .orElse(0);
        this.reference = new Reference<>(service, root);
    }

    /** Runs a story, and records it if there is a page. */
    static <M extends StateMachine> Result of(Service<M> service, Story story, Optional<RunPage> page) {
        try {
            boolean hasMemory =
                    Files.isWritable(MEMORY) && Files.getFileStore(MEMORY).getUsableSpace() >= MEMORY_BYTES;
            Path root =
                    hasMemory ? Files.createTempDirectory(MEMORY, "keel-run-") : Files.createTempDirectory("keel-run-");
            try {
                return new Run<>(service, story, root, page).run(story);
            } catch (Problem problem) {
                return new Result(Optional.of(problem), 0, 0, 0);
            } finally {
                Image.delete(root);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the simulator cannot use its temporary files", e);
        }
    }

    private Result run(Story story) {
        try {
            Service.run("a start of a member", () -> steps(story));
        } catch (Problem thrown) {
            found(thrown, 0);
        } finally {
            all().forEach(Member::stop);
        }
        try {
            reference.close();
        } catch (Problem thrown) {
            found(thrown, 0);
        }
        return new Result(Optional.ofNullable(problem), reference.size(), restarts, snapshots);
    }

    private void steps(Story story) throws IOException {
        reference.begin();
        beginsWithoutTime = reference.needsTime()
                && service.old().filter(old -> !needsTime(old)).isPresent();
        boolean hasNewCode = dice.nextBoolean() && service.old().isEmpty();
        while (members.size() < MEMBERS) {
            members.add(newMember(hasNewCode));
        }
        settle();
        for (Story.Step step : story.steps()) {
            take(step);
            runUntil(step.pauseMillis(), () -> false);
        }
        if (broken == null) {
            recover();
        } else {
            requireService(broken);
        }
        service.jobs().goals().forEach(this::requireGoal);
        if (reference.hasHooks() && !beginsWithoutTime) {
            requireRealPath();
        }
        reference.end();
    }

    private boolean needsTime(Service<StateMachine> code) {
        Unhosted<StateMachine> trial = new Unhosted<>(code, root.resolve("old"), 1, false);
        code.close(trial.machine);
        return trial.needsTime();
    }

    /* A run that bypasses the host's code for keel-sqlite would prove little. */
    private void requireRealPath() {
        Set<Use> expected = EnumSet.of(Use.TIME, Use.PLAN, Use.QUERY);
        if (!reference.hasOwnDigest()) {
            expected.add(Use.DIGEST);
        }
        if (!runUntil(PATIENCE_MILLIS, () -> uses.containsAll(expected))) {
            throw new Problem(
                    "the hosts do not treat the store as keel-sqlite", "they have used " + uses + " of " + expected);
        }
    }

    private void requireGoal(String name, Predicate<M> holds) {
        String rule = "the goal \"" + name + "\"";
        long end = network.millis() + PATIENCE_MILLIS;
        while (!Problem.unless(rule, () -> reference.satisfies(holds))) {
            int executed = reference.size();
            if (!runUntil(end - network.millis(), () -> reference.size() > executed)) {
                throw new Problem(
                        rule + " is not reached", PATIENCE_MILLIS / 1000 + " s after the last command of a client");
            }
        }
    }

    private void recover() throws IOException {
        correctClocks();
        settle();
        for (Member<M> member : members) {
            member.crash(false);
            settle();
        }
    }

    /** Demands that the other two members serve while one stays broken. */
    private void requireService(Member<M> without) {
        String rule = "the group does not serve with one broken member";
        if (!runUntil(FAILOVER_MILLIS, clients::allHaveAnswers)) {
            throw new Problem(rule, "a client has no answer");
        }
        members.stream()
                .filter(member -> member != without)
                .forEach(member -> requireRead(member, rule, FAILOVER_MILLIS));
    }

    private Member<M> newMember(boolean hasNewCode) {
        lastId++;
        return new Member<>(this, lastId, root.resolve("member-" + lastId), hasNewCode);
    }

    private void take(Story.Step step) throws IOException {
        Member<M> member = members.get(step.place());
        if (Story.Kind.PERMANENT.contains(step.kind())) {
            recover();
            broken = member;
        }
        recorder.ifPresent(page -> page.step(network.millis(), member.id, member + " " + step.text()));
        switch (step.kind()) {
            case COMMAND -> clients.send(step.command(), step.place());
            case KILL, STAYS_DOWN -> member.crash(false);
            case POWER_LOSS -> member.crash(true);
            case FAILED_COMMAND -> member.failsNext(true);
            case PAUSE -> member.pause(dice.between(500, 5_000));
            case ISOLATE, STAYS_CUT_OFF -> network.isolate(member.id);
            case LOSE_MESSAGES -> network.lose(dice.between(10, 300));
            case HEAL -> heal();
            case REPLACE -> replace(step.place());
            case WRONG_CLOCK -> misadjust(member);
            case RESTART -> restart(member);
            case WIPED_FOUNDERS -> wipeAllBut(member);
            case STAYS_DEAF -> link(member, true, false);
            case STAYS_MUTE -> link(member, false, true);
            case STAYS_FLAPPING -> flap(member, false);
        }
    }

    /** Returns what a right clock shows. */
    long trueMillis() {
        return Service.START.toEpochMilli() + network.millis();
    }

    /* One wrong clock at a time, so that the majority is right. */
    private void misadjust(Member<M> member) throws IOException {
        correctClocks();
        member.crash(false);
        member.setClockError(Duration.ofDays(dice.nextBoolean() ? 1 : -1));
        heal();
    }

    /* The others must have read the corrected clock before the next one goes wrong. */
    private void correctClocks() throws IOException {
        for (Member<M> member : members) {
            if (member.hasWrongClock()) {
                member.crash(false);
                member.setClockError(Duration.ZERO);
                settle();
                runUntil(CLOCKS_MILLIS, () -> false);
            }
        }
    }

    private void restart(Member<M> member) throws IOException {
        settle();
        member.crash(false);
        settle();
    }

    private void wipeAllBut(Member<M> keeper) throws IOException {
        settle();
        List<Member<M>> wiped =
                members.stream().filter(member -> member != keeper).toList();
        for (Member<M> member : members) {
            member.crash(false);
        }
        for (Member<M> member : wiped) {
            member.setMounted(false);
            member.start(addresses());
        }
        for (Member<M> member : wiped) {
            CompletableFuture<?> read =
                    member.group().orElseThrow().withTimeout(WIPED_TIME).read(Watched::query);
            if (runUntil(PATIENCE_MILLIS, read::isDone) && !read.isCompletedExceptionally()) {
                throw new Problem("members without their disks serve", member + " answers a read");
            }
        }
        for (Member<M> member : wiped) {
            member.stop();
            member.setMounted(true);
        }
        heal();
    }

    private void link(Member<M> member, boolean sends, boolean receives) {
        for (Member<M> other : members) {
            network.setOpen(member.id, other.id, sends);
            network.setOpen(other.id, member.id, receives);
        }
    }

    private void flap(Member<M> member, boolean isLinked) {
        link(member, isLinked, isLinked);
        network.in(dice.between(200, 2_500), () -> flap(member, !isLinked));
    }

    private void heal() throws IOException {
        network.heal();
        for (Member<M> member : all()) {
            member.start(addresses());
            member.forgetCrash();
        }
    }

    private Map<Long, String> addresses() {
        Map<Long, String> addresses = new TreeMap<>();
        all().forEach(member -> addresses.put(member.id, Member.addressOf(member.id)));
        return addresses;
    }

    private List<Member<M>> all() {
        return Stream.concat(members.stream(), leaving.stream()).toList();
    }

    private void replace(int place) throws IOException {
        Member<M> old = members.get(place);
        Member<M> next = newMember(true);
        members.forEach(member -> member.failsNext(false));
        runUntil(0, () -> false);
        heal();
        members.set(place, next);
        leaving.add(old);
        heal();
        Member<M> operator = members.get((place + 1) % MEMBERS);
        await(
                RECOVERS,
                "the replacement of " + old,
                PATIENCE_MILLIS,
                () -> operator.group().orElseThrow().replace(old.id, next.id, Member.addressOf(next.id)));
        old.stop();
        leaving.clear();
        recorder.ifPresent(page -> page.gone(network.millis(), old.id));
    }

    /** Ends all faults, and waits until all clients have their answers, and all members have executed all commands. */
    private void settle() throws IOException {
        members.forEach(member -> member.failsNext(false));
        runUntil(0, () -> false);
        heal();
        if (!runUntil(PATIENCE_MILLIS, clients::allHaveAnswers)) {
            throw new Problem(RECOVERS, "a client has no answer");
        }
        members.forEach(member -> requireRead(member, RECOVERS, PATIENCE_MILLIS));
    }

    private void requireRead(Member<M> member, String rule, long mostMillis) {
        int executed = reference.size();
        int count = await(
                rule,
                "a read at " + member,
                mostMillis,
                () -> member.group().orElseThrow().read(Watched::query));
        if (count < executed) {
            throw new Problem("a read misses commands", member + " has " + count + " of " + executed);
        }
        if (!runUntil(mostMillis, () -> member.watchedCommands() >= count)) {
            throw new Problem(
                    "a waiting read is not woken",
                    "its client at " + member + " knows " + member.watchedCommands() + " of " + count + " commands");
        }
    }

    private <T> T await(String rule, String what, long mostMillis, Supplier<CompletableFuture<T>> request) {
        long end = network.millis() + mostMillis;
        while (network.millis() < end) {
            CompletableFuture<T> answer = request.get();
            if (runUntil(end - network.millis(), answer::isDone) && !answer.isCompletedExceptionally()) {
                return answer.join();
            }
            runUntil(200, () -> false);
        }
        throw new Problem(rule, what + " does not succeed");
    }

    /** Lets time pass until a condition holds, and returns whether it does. Throws the first problem. */
    private boolean runUntil(long mostMillis, BooleanSupplier condition) {
        boolean holds = network.runUntil(mostMillis, () -> {
            recorder.ifPresent(page -> page.look(network, all()));
            return problem != null || condition.getAsBoolean();
        });
        if (problem != null) {
            throw problem;
        }
        return holds;
    }

    Optional<RaftGroup<?>> groupAt(int place) {
        return members.get(place).group().map(group -> group);
    }

    private void sent(Message message, long arrival) {
        recorder.ifPresent(page -> page.sent(network.millis(), arrival, message));
    }

    /** Notes a problem, unless there was one before. */
    void found(Problem next, long member) {
        if (problem == null) {
            problem = next;
            recorder.ifPresent(page -> page.violation(network.millis(), member, String.valueOf(next.getMessage())));
        }
    }
}
