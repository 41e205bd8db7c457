package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import dev.keelraft.Status;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.ProgressState;
import dev.keelraft.model.RaftRole;
import dev.keelraft.testkit.Violation.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** One run: the members, the network, the clients, the operator, and the checkers. */
final class SimulatedCluster {
    /** The time limit of a healed group to elect a leader and to commit, in election timeouts. */
    private static final int RECOVERY_TIMEOUTS = 10;

    /** The {@link Deadline} for all members to catch up and all open work to finish, in election timeouts. */
    private static final int SETTLING_TIMEOUTS = 60;

    /** A group that appends entries in so many election timeouts in a row, without a client, has a timer that proposes. */
    private static final int BUSY_ROUNDS = 5;

    private final SimulationOptions options;
    private final Host.Factory hosts;
    private final Dice dice;
    private final Setup setup;
    private final Schedule schedule;
    private final EventQueue queue = new EventQueue();
    private final Coverage coverage = new Coverage();
    private final Diagnosis diagnosis = new Diagnosis();
    private final Trace trace;
    private final Network network;
    private final Packets packets;
    private final SafetyChecker safetyChecker;
    private final LeaderChecker leaderChecker;
    private final CommitChecker commitChecker;
    private final SnapshotChecker snapshotChecker = new SnapshotChecker(this);
    private final TreeMap<Long, SimulatedMember> members = new TreeMap<>();
    private final Operator operator;
    private final Removals removals;
    private final Replacements replacements = new Replacements(this);
    private final Situations situations = new Situations(this);
    private final AimedFaults aimedFaults;
    private final Rescues rescues;
    private final UnloggedFounders unloggedFounders;
    private final SlowFollowers slowFollowers;
    private final ServiceChecker serviceChecker;
    private final Clients clients;
    private long lastId;
    private boolean disksWereExchanged;
    private boolean healed;
    private int snapshotEntries;

    SimulatedCluster(SimulationOptions options, Setup setup, Schedule schedule, Dice dice) {
        this.options = options;
        this.hosts = options.hosts().get();
        this.setup = setup;
        this.schedule = schedule;
        this.dice = dice;
        this.trace = new Trace(this, options.trace());
        this.network = new Network(this, dice.fork());
        this.snapshotEntries = setup.snapshotEntries();
        List<Long> founders = new ArrayList<>();
        for (long id = 1; id <= setup.members(); id++) {
            founders.add(id);
        }
        this.lastId = setup.members();
        this.leaderChecker = new LeaderChecker(this);
        this.commitChecker = new CommitChecker(this);
        this.safetyChecker = new SafetyChecker(this, ConfState.of(founders));
        this.unloggedFounders = new UnloggedFounders(this, ConfState.of(founders));
        for (long id : founders) {
            members.put(id, new SimulatedMember(this, id, dice.fork(), founders));
        }
        this.operator = new Operator(this, dice.fork());
        this.removals = new Removals(this, dice.fork());
        this.clients = new Clients(this, dice.fork(), setup.clients());
        Dice aside = dice.aside();
        this.aimedFaults = new AimedFaults(this, aside.fork());
        this.rescues = new Rescues(this, aside.fork());
        this.slowFollowers = new SlowFollowers(this, aside.fork());
        this.serviceChecker = new ServiceChecker(this, aside.fork());
        this.packets = new Packets(this, aside.fork());
    }

    Host.Factory hosts() {
        return hosts;
    }

    SimulationOptions options() {
        return options;
    }

    Setup setup() {
        return setup;
    }

    EventQueue queue() {
        return queue;
    }

    Coverage coverage() {
        return coverage;
    }

    Diagnosis diagnosis() {
        return diagnosis;
    }

    Trace trace() {
        return trace;
    }

    Network network() {
        return network;
    }

    Packets packets() {
        return packets;
    }

    SafetyChecker safetyChecker() {
        return safetyChecker;
    }

    ServiceChecker serviceChecker() {
        return serviceChecker;
    }

    CommitChecker commitChecker() {
        return commitChecker;
    }

    SnapshotChecker snapshotChecker() {
        return snapshotChecker;
    }

    LeaderChecker leaderChecker() {
        return leaderChecker;
    }

    Operator operator() {
        return operator;
    }

    Replacements replacements() {
        return replacements;
    }

    Situations situations() {
        return situations;
    }

    AimedFaults aimedFaults() {
        return aimedFaults;
    }

    Rescues rescues() {
        return rescues;
    }

    UnloggedFounders unloggedFounders() {
        return unloggedFounders;
    }

    Removals removals() {
        return removals;
    }

    Clients clients() {
        return clients;
    }

    /** Returns the members by id, without those that were removed permanently. */
    Map<Long, SimulatedMember> members() {
        return members;
    }

    List<SimulatedMember> memberList() {
        return new ArrayList<>(members.values());
    }

    int snapshotEntries() {
        return aimedFaults.snapshotEntries(snapshotEntries);
    }

    RaftConfig config(SimulatedMember member, Dice random, long settingsSeed) {
        RaftConfig.Builder builder =
                setup.config(member, setup.choices().equalSeeds() ? new Dice(queue.now()) : random);
        setup.memberSettings().drawInto(builder, setup, new Dice(settingsSeed));
        options.configure().accept(builder);
        if (!options.hasOwnHosts() && !options.hasOwnConfig()) {
            // A user's host may keep its state on disk. This takes no random number, so the faults of a seed stay.
            boolean isDrawn = (member.id() + member.startedAt() + setup.pipelined()) % 2 == 0;
            builder.applyBeforeSync(isDrawn && builder.build().asyncStorageWrites());
        }
        return builder.build();
    }

    SimulatedMember newMember() {
        long id = ++lastId;
        SimulatedMember member = new SimulatedMember(this, id, dice.fork(), List.of());
        members.put(id, member);
        return member;
    }

    /** Returns whether a process of this run has or had an id. */
    boolean hasUsed(long id) {
        return id >= 1 && id <= lastId;
    }

    SimulatedDisk emptyDisk(long member) {
        return options.disks().make(member, dice.fork());
    }

    void diskExchanged() {
        disksWereExchanged = true;
    }

    /** Returns whether a disk was ever replaced. Then the content of the disks does not show what was acknowledged. */
    boolean disksWereExchanged() {
        return disksWereExchanged;
    }

    /** Returns whether a fault of a kind may occur now. */
    boolean allows(Fault.Kind kind) {
        return !healed && options.kinds().contains(kind);
    }

    /** Returns whether the time of faults is over. */
    boolean isHealed() {
        return healed;
    }

    void forgetRetired() {
        members.values().removeIf(SimulatedMember::isRemoved);
    }

    /** Returns the running member that leads the highest term, by its own status. */
    Optional<SimulatedMember> leader() {
        SimulatedMember leader = null;
        long term = -1;
        for (SimulatedMember member : members.values()) {
            Optional<Status> status = member.isPaused() ? Optional.empty() : member.status();
            if (status.isPresent()
                    && status.get().softState().role() == RaftRole.LEADER
                    && status.get().hardState().term() > term) {
                leader = member;
                term = status.get().hardState().term();
            }
        }
        return Optional.ofNullable(leader);
    }

    /** Returns the leader of the newest term that has one. */
    long leaderId() {
        return safetyChecker.leaderOf(safetyChecker.newestTerm());
    }

    // ---------------------------------------------------------------- the run

    /** Runs the simulation; throws the first violated rule. */
    void run() {
        start();
        rescues.plan();
        queue.runUntil(options.millis());
        endFaults();
        if (setup.clients() > 0) {
            new AvailabilityChecker(this, dice.fork(), setup.timeoutMillis()).check();
        }
        recover();
        Clients.check(clients.history());
        ConfState last = safetyChecker.newestConfiguration();
        memberList().stream()
                .filter(member ->
                        last.voters().contains(member.id()) || last.learners().contains(member.id()))
                .forEach(SimulatedMember::checkAtEnd);
        queue.runUntil(queue.now());
        slowFollowers.checkCatchUp();
        if (setup.clients() > 0 && memberList().stream().noneMatch(SimulatedMember::hasPlainLoop)) {
            if (packets.areUsed()) {
                new IdleScenarios(this, dice.fork()).run(() -> settle(setup.timeoutMillis()));
            }
            new HostScenarios(this).run();
        }
    }

    /** Starts all members, and plans the faults and the regular checks. */
    void start() {
        memberList().forEach(SimulatedMember::start);
        for (Fault fault : schedule.faults()) {
            queue.at(fault.at(), () -> inject(fault));
        }
        queue.at(500, this::sample);
    }

    private void endFaults() {
        healed = true;
        network.heal();
        snapshotEntries = setup.snapshotEntries();
        for (SimulatedMember member : memberList()) {
            member.heal();
            restart(member);
        }
    }

    private void recover() {
        memberList().forEach(this::restart);
        long before = clients.completed();
        long decided = safetyChecker.decidedIndex();
        long timeout = setup.timeoutMillis();
        long start = queue.now();
        // Without pre-votes, a member that cannot win may campaign first, again and again. So may removed members.
        // If only one of three members can win, it fails 25 times in a row in about one of 4,000 such cases.
        boolean disturbed = setup.mayLackPreVote()
                || setup.mayHavePriorities()
                || members.size() > safetyChecker.newestConfiguration().voters().size();
        long patience = disturbed ? 6 : 1;
        Deadline deadline = new Deadline(this, patience * RECOVERY_TIMEOUTS * timeout + options.thinkMillis());
        deadline.await(
                setup.tickMillis(),
                () -> leader().isPresent()
                        && (setup.clients() == 0 || clients.completed() > before)
                        && (setup.clients() > 0 || safetyChecker.decidedIndex() >= decided));
        if (leader().isEmpty()) {
            throw new Violation(
                    Rule.LIVENESS,
                    "there is no leader " + (queue.now() - start) + " ms after all faults ended: " + states());
        }
        if (setup.clients() > 0 && clients.completed() == before) {
            throw new Violation(
                    Rule.LIVENESS,
                    "no client got an answer within " + (queue.now() - start) + " ms after all faults ended: "
                            + states());
        }
        clients.stop();
        settle(timeout);
        checkQuiet(timeout);
        LivenessChecker livenessChecker = new LivenessChecker(this, dice.fork(), timeout);
        livenessChecker.handOver();
        settle(timeout);
        livenessChecker.removeLearner(() -> settle(timeout));
        livenessChecker.grow();
        settle(timeout);
        livenessChecker.shrink();
        settle(timeout);
    }

    private void settle(long timeout) {
        String left = "";
        Deadline deadline = new Deadline(this, SETTLING_TIMEOUTS * timeout);
        int busyRounds = 0;
        while (!deadline.isOver()) {
            long term = safetyChecker.newestTerm();
            long last = lastIndex();
            queue.runUntil(queue.now() + timeout);
            deadline.observe();
            operator.finish();
            boolean isBusy = clients.areIdle() && safetyChecker.newestTerm() == term && lastIndex() > last;
            busyRounds = isBusy ? busyRounds + 1 : 0;
            left = unsettled(options.hasOwnHosts() && busyRounds >= BUSY_ROUNDS ? last : 0);
            if (left.isEmpty()) {
                break;
            }
        }
        if (!left.isEmpty()) {
            throw new Violation(Rule.LIVENESS, "long after all faults ended, " + left + ": " + states());
        }
    }

    /* Returns what still has to finish, or an empty text. A group that never is idle need only reach an index other than 0. */
    private String unsettled(long enoughIndex) {
        if (queue.now() < options.millis() + Network.LONGEST_MILLIS) {
            return "old messages may still be on their way";
        }
        if (members.values().stream().anyMatch(removals::runsOn)) {
            return "a removed member still runs";
        }
        if (!clients.areIdle()) {
            return "a client has no answer";
        }
        if (clients.areForgotten()) {
            return "a host has not answered a read";
        }
        if (replacements.isBusy()) {
            return "the replacement of a disk is not finished";
        }
        ConfState newest = safetyChecker.newestConfiguration();
        if (newest.isJoint()) {
            return "the configuration is still joint";
        }
        Optional<SimulatedMember> leading = leader();
        if (leading.isEmpty()) {
            return "there is no leader";
        }
        Status leader = leading.get().status().orElseThrow();
        if (leader.transferTarget() != NodeId.NONE) {
            return "a leadership transfer is not finished";
        }
        List<Long> all = new ArrayList<>(newest.voters());
        all.addAll(newest.learners());
        for (long id : all) {
            Status status = Optional.ofNullable(members.get(id))
                    .flatMap(SimulatedMember::status)
                    .orElse(null);
            if (enoughIndex > 0 && status != null && status.applied() >= enoughIndex) {
                continue;
            }
            if (status == null
                    || status.applied() != leader.lastIndex()
                    || isRestoring(id)
                    || status.hardState().commit() != leader.lastIndex()) {
                return "node " + id + " has not caught up";
            }
            // A user's host may read by a timer. The clients notice if one of their reads gets no answer.
            if (status.pendingReads() > 0 && !(options.hasOwnHosts() && packets.areUsed())) {
                return "node " + id + " has unanswered reads";
            }
            if (status.softState().lead() != leader.id()) {
                return "node " + id + " does not follow the leader";
            }
        }
        for (Status.Peer peer : enoughIndex > 0 ? List.<Status.Peer>of() : leader.peers()) {
            if (peer.state() != ProgressState.REPLICATE || peer.match() != leader.lastIndex()) {
                return "the leader has node " + peer.id() + " in state " + peer.state() + " with match index "
                        + peer.match();
            }
            if (peer.inflightMessages() > 0) {
                return "the leader waits for node " + peer.id() + " to acknowledge " + peer.inflightMessages()
                        + " appends";
            }
        }
        return "";
    }

    /**
     * Checks that an idle group sends few messages and keeps its leader. A host may still hold a request of a client,
     * and propose it now. Then the group was not idle, and the check begins again.
     */
    private void checkQuiet(long timeout) {
        long term;
        long lastIndex;
        int attempts = 0;
        do {
            memberList().forEach(SimulatedMember::takeMostSentInATick);
            term = safetyChecker.newestTerm();
            lastIndex = lastIndex();
            queue.runUntil(queue.now() + 3 * timeout);
            attempts++;
        } while (lastIndex() > lastIndex && attempts < 5);
        for (SimulatedMember member : memberList()) {
            long most = member.takeMostSentInATick();
            if (most > 4L * members.size() && (lastIndex() == lastIndex || !options.hasOwnHosts())) {
                throw new Violation(
                        Rule.BOUNDED_FLOW,
                        "node " + member.id() + " sends " + most + " messages in one tick although the group is idle");
            }
        }
        if (packets.hasTransferSince(term)) {
            settle(timeout);
        } else if (safetyChecker.newestTerm() != term) {
            throw new Violation(Rule.LIVENESS, "an idle group without faults has changed its leader: " + states());
        }
    }

    private boolean isRestoring(long id) {
        SimulatedMember member = Objects.requireNonNull(members.get(id));
        return safetyChecker.progress(member).applied()
                < member.expectedLog().written().snapshot().index();
    }

    private long lastIndex() {
        return memberList().stream()
                .flatMap(member -> member.status().stream())
                .mapToLong(Status::lastIndex)
                .max()
                .orElse(0);
    }

    /** Returns the configuration and the status of each member, for the message of a violation. */
    String states() {
        StringBuilder text = new StringBuilder("members " + safetyChecker.newestConfiguration());
        for (SimulatedMember member : members.values()) {
            text.append(System.lineSeparator())
                    .append("  node ")
                    .append(member.id())
                    .append(": ")
                    .append(member.status().map(MessageText::of).orElse("down"));
        }
        return text.toString();
    }

    /* Checks the status of all nodes, at intervals. */
    private void sample() {
        for (SimulatedMember member : memberList()) {
            if (member.isPaused()) {
                continue;
            }
            member.status().ifPresent(status -> {
                commitChecker.look(member, member.electionTicks());
                member.config().ifPresent(config -> leaderChecker.look(member, config, status));
                member.flowChecker().look(status);
                long vote = status.hardState().vote();
                if (vote != NodeId.NONE && !hasUsed(vote)) {
                    throw new Violation(
                            Rule.ELECTION_SAFETY,
                            "node " + member.id() + " shows a vote for an id that no member has had: " + status);
                }
                for (Status.Peer peer : status.peers()) {
                    if (peer.match() >= peer.next()
                            || peer.match() > status.lastIndex()
                            || peer.inflightMessages() < 0) {
                        throw new Violation(
                                Rule.BOUNDED_FLOW,
                                "node " + member.id() + " has an inconsistent status of its peer: " + peer);
                    }
                }
                if (status.applied() > status.hardState().commit()
                        || status.hardState().commit() > status.lastIndex()) {
                    throw new Violation(
                            Rule.MONOTONY, "node " + member.id() + " has an inconsistent status: " + status);
                }
            });
        }
        queue.in(500, this::sample);
    }

    // ---------------------------------------------------------------- faults

    private SimulatedMember member(int place) {
        List<SimulatedMember> all = memberList();
        return all.get(place % all.size());
    }

    private void inject(Fault fault) {
        if (healed) {
            return;
        }
        SimulatedMember member = victim(fault);
        SimulatedMember other = member(fault.member() + 1 + fault.other() % Math.max(1, members.size() - 1));
        boolean done = true;
        switch (fault.kind()) {
            case LOSS -> network.lose(fault.amount() % 400, fault.millis());
            case DUPLICATION -> network.duplicate(fault.amount() % 600, fault.millis());
            case DELAY -> network.delay(5 + fault.amount() * (fault.other() % 4 == 0 ? 5 : 1), fault.millis());
            case REPLAY -> {
                network.replay(1 + fault.amount() % 40);
                packets.replay(1 + fault.amount() % 40);
            }
            case PARTITION -> network.cut((from, to) -> half(fault, from) != half(fault, to), fault.millis());
            case ISOLATION -> network.cut((from, to) -> from == member.id() || to == member.id(), fault.millis());
            case ONE_WAY -> {
                boolean mute = fault.other() % 2 == 0;
                network.cut((from, to) -> (mute ? from : to) == member.id(), fault.millis());
            }
            case CUT_LINK ->
                network.cut(
                        (from, to) ->
                                (from == member.id() && to == other.id()) || (to == member.id() && from == other.id()),
                        fault.millis());
            case CRASH -> crash(member, false, fault.millis());
            case POWER_LOSS -> crash(member, true, fault.millis());
            case POWER_LOSS_WHILE_WRITING -> {
                if (fault.amount() % 2 == 0 || !member.losePowerInOperation(1 + fault.amount() % 30)) {
                    member.losePowerWhileWriting(1 + fault.amount() % 9);
                }
            }
            case POWER_LOSS_OF_ALL -> memberList().forEach(one -> crash(one, true, 1 + fault.millis() / 2));
            case PAUSE -> member.pause(fault.millis());
            case SLOW_DISK -> member.slowDisk(20 + fault.amount() / 4, fault.millis());
            case STALLED_DISK -> member.stallDisk(fault.millis());
            case CLOCK -> clock(member, fault);
            case WIPE -> done = replacements.loseDisk(fault.member(), false);
            case BACKUP -> done = replacements.loseDisk(fault.member(), true);
            case TRANSFER -> operator.transfer(fault.other());
            case CAMPAIGN -> operator.campaign(member);
            case FORGET_LEADER -> operator.forgetLeader(member);
            case ADD_MEMBER -> operator.addMember();
            case PROMOTE -> operator.promote(fault.other());
            case DEMOTE -> operator.demote(fault.other());
            case REMOVE -> operator.remove(fault.other());
            case REMOVE_LEADER -> operator.removeLeader();
            case JOINT_CHANGE -> operator.change(fault.other());
            case COMPACTION -> {
                snapshotEntries = 1 + fault.amount() % 3;
                queue.in(fault.millis(), () -> snapshotEntries = setup.snapshotEntries());
            }
            case DISK_ERROR -> done = member.failDisk(1 + fault.amount() % 20, fault.amount() % 5 == 0);
            case DISK_FULL -> done = member.fillDisk(fault.millis());
            case AIMED -> aimedFaults.begin(fault);
        }
        slowFollowers.accompany(fault, member);
        if (done) {
            coverage.count(fault.kind());
            trace.fault(fault, fault.kind().isOfOne() ? member.id() : 0, () -> description(fault));
        }
        if (fault.kind().isHard() && safetyChecker.newestConfiguration().isJoint()) {
            coverage.count(Coverage.Seen.FAULT_WHILE_JOINT);
        }
    }

    /** Returns the member that a fault hits. Some faults prefer the leader, where they do the most harm. */
    private SimulatedMember victim(Fault fault) {
        SimulatedMember drawn = member(fault.member());
        boolean prefersLeader = switch (fault.kind()) {
            case ISOLATION, PAUSE, STALLED_DISK -> fault.other() % 2 == 0;
            case CRASH, POWER_LOSS, POWER_LOSS_WHILE_WRITING, DISK_ERROR, DISK_FULL -> fault.other() % 3 == 0;
            default -> false;
        };
        return prefersLeader ? leader().orElse(drawn) : drawn;
    }

    private static int half(Fault fault, long id) {
        return fault.other() >> (id % 6) & 1;
    }

    /* Returns the description for the recording. */
    private String description(Fault fault) {
        return switch (fault.kind()) {
            case PARTITION -> {
                Map<Integer, List<Long>> halves = members.keySet().stream()
                        .collect(Collectors.groupingBy(id -> half(fault, id), TreeMap::new, Collectors.toList()));
                yield fault.kind() + " " + halves.values();
            }
            case ONE_WAY -> fault.kind() + (fault.other() % 2 == 0 ? ", mute" : ", deaf");
            case AIMED -> fault.kind() + " at " + AimedFaults.Aim.of(fault);
            default -> fault.kind().name();
        };
    }

    /* Leases rely on clocks of nearly equal speed; without leases clocks may run at any speed. */
    private void clock(SimulatedMember member, Fault fault) {
        member.clock(setup.mayHaveLeases() ? 96 + fault.amount() % 9 : 40 + fault.amount() % 200);
        queue.in(4 * fault.millis(), () -> member.clock(100));
    }

    void crash(SimulatedMember member, boolean power, long millis) {
        if (!member.isUp()) {
            return;
        }
        member.keepBackup(dice.chance(300));
        if (power) {
            member.losePower();
        } else {
            member.kill();
        }
        queue.in(millis, () -> restart(member));
    }

    void restartLater(SimulatedMember member) {
        queue.in(dice.between(1, 2_000), () -> restart(member));
    }

    private void restart(SimulatedMember member) {
        // A member with a replaced disk may start only after the group has added it again.
        if (!member.isUp() && !member.isDiskExchanged() && members.containsKey(member.id())) {
            member.start();
        }
    }
}
