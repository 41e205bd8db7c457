package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import dev.keelraft.testkit.Fault.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Faults that wait for a moment, see {@link Kind#AIMED}. Some states last for milliseconds, and harm needs several faults
 * in a row there, which faults at random times almost never give. Members, times and combinations are still drawn.
 */
final class AimedFaults {
    /** What faults are aimed at. */
    enum Aim {
        /** New leaders are cut off before they have replicated much, so that logs diverge (paper, figure 8). */
        NEW_LEADERS,
        /** A leader depends on few members, which then restart, some before their first sync. */
        PROMISES,
        /** Voters change often. A member misses the loss of its vote, and disorderly elections follow. */
        LEAVING_VOTERS,
        /** Members return with other disks, meet deposed leaders, and are cut off while they catch up. */
        RETURNING_MEMBERS;

        static Aim of(Fault fault) {
            return values()[Math.floorMod(fault.other(), values().length)];
        }
    }

    private final SimulatedCluster cluster;
    private final Dice dice;
    private final List<Fault> active = new ArrayList<>();

    /** The index of the last change that a leaving voter was told about. */
    private long toldIndex;

    AimedFaults(SimulatedCluster cluster, Dice dice) {
        this.cluster = cluster;
        this.dice = dice;
    }

    void begin(Fault fault) {
        active.add(fault);
        cluster.queue().in(fault.millis(), () -> active.remove(fault));
        switch (Aim.of(fault)) {
            case NEW_LEADERS ->
                repeat(fault, timeouts(6), () -> cluster.leader().ifPresent(this::cutOffLeader));
            case PROMISES -> {
                cluster.memberList().forEach(this::starts);
                repeat(fault, timeouts(12), () -> cluster.leader().ifPresent(this::narrowQuorum));
            }
            case LEAVING_VOTERS -> repeat(fault, timeouts(1), this::changeVoters);
            case RETURNING_MEMBERS -> repeat(fault, timeouts(1) / 3, this::renewDisk);
        }
    }

    // ---------------------------------------------------------------- moments

    void starts(SimulatedMember member) {
        // Only a host with asynchronous writes answers while its disk hangs. The others must be able to elect a leader.
        boolean answers = member.config().filter(RaftConfig::asyncStorageWrites).isPresent();
        if (!member.hasSynced() && answers && strikes(Aim.PROMISES) && cluster.allows(Kind.STALLED_DISK)) {
            later(0, () -> {
                if (voters().stream()
                        .noneMatch(
                                voter -> voter.stalledUntil() > cluster.queue().now())) {
                    member.stallDisk(dice.between(timeouts(3), timeouts(10)));
                }
            });
        }
    }

    void elected(SimulatedMember leader) {
        if (strikes(Aim.NEW_LEADERS)) {
            if (dice.nextBoolean()) {
                cutOffLeader(leader);
            } else {
                later(dice.between(0, 300), () -> cutOffLeader(leader));
            }
        } else if (strikes(Aim.PROMISES)) {
            later(dice.between(20, 500), () -> narrowQuorum(leader));
        }
    }

    /** Handles a message just before the network gets it. */
    void leaves(SimulatedMember member, Message message) {
        if (active.isEmpty()) {
            return;
        }
        if (message.body() instanceof Body.Vote) {
            if (strikes(Aim.LEAVING_VOTERS) && cluster.allows(Kind.REPLAY) && dice.chance(300)) {
                cluster.network().replayTo(member.id(), dice.between(1, 30));
            }
        } else if (tellsOfLostVote(message)) {
            long index = cluster.safetyChecker().configurations().newestIndex();
            toldIndex = index;
            if (strikes(Aim.LEAVING_VOTERS)) {
                lose(
                        next -> next.from() == member.id()
                                && next.to() == message.to()
                                && next.term() == message.term(),
                        timeouts(2));
                later(dice.between(0, 10), () -> {
                    restart(member);
                    disorderElections();
                });
            }
        }
    }

    private boolean tellsOfLostVote(Message message) {
        ConfigurationHistory history = cluster.safetyChecker().configurations();
        long index = history.newestIndex();
        return index > toldIndex
                && CommitChecker.committed(message.body()) >= index
                && Members.isVoter(history.at(index - 1), message.to())
                && !Members.isVoter(history.newest(), message.to());
    }

    /** Handles a new hard state of a member. With a new disk it passes through the configurations of its earlier incarnations. */
    void stored(SimulatedMember member) {
        if (!member.hasHadOtherDisk()) {
            return;
        }
        long commit = member.expectedLog().written().hardState().commit();
        ConfState members = cluster.safetyChecker().configurations().at(commit);
        if (commit > 0
                && Members.isVoter(members, member.id())
                && !Members.votesIn(members, member)
                && strikes(Aim.RETURNING_MEMBERS)
                && dice.nextInt((int) Math.min(commit, members.voters().size())) == 0) {
            separate(
                    List.of(
                            member.id(),
                            dice.chance(700) ? member.id() : anyMember().id()),
                    dice.between(timeouts(1), timeouts(4)));
            if (dice.nextBoolean()) {
                later(dice.between(1, 300), () -> restart(member));
            }
        }
    }

    /** Returns the entries between two snapshots. Rare snapshots let a returning member see the group's first configurations. */
    int snapshotEntries(int usual) {
        for (Fault fault : active) {
            if (Aim.of(fault) == Aim.RETURNING_MEMBERS && fault.amount() % 3 > 0 && cluster.allows(Kind.COMPACTION)) {
                boolean isYoung = cluster.safetyChecker().configurations().newestIndex() == 0;
                return isYoung && fault.amount() % 3 == 1 ? 1 : Math.max(usual, 400);
            }
        }
        return usual;
    }

    /**
     * Returns what arrives of a message. An append may lose its last entries, as if the leader had sent them in a second
     * message. So a log that catches up can end at any index.
     */
    Message arriving(Message message, SimulatedMember receiver) {
        if (message.body() instanceof Body.Append append
                && append.entries().size() > 1
                && append.commit() > append.prevIndex()
                && strikes(receiver.hasHadOtherDisk() ? Aim.RETURNING_MEMBERS : Aim.NEW_LEADERS)
                && cluster.allows(Kind.LOSS)) {
            int kept = dice.between(1, dice.nextBoolean() ? 2 : append.entries().size());
            Body shorter = new Body.Append(
                    append.prevIndex(),
                    append.prevTerm(),
                    append.commit(),
                    List.copyOf(append.entries().subList(0, kept)));
            return new Message(
                    message.type(), message.from(), message.to(), message.term(), shorter, message.incarnation());
        }
        return message;
    }

    /** Returns by how much a member is late in applying entries. It may fall so far behind that a snapshot overtakes a change. */
    long applyDelayMillis(SimulatedMember member) {
        ConfigurationHistory history = cluster.safetyChecker().configurations();
        boolean isBehind = cluster.safetyChecker().progress(member).applied() < history.newestIndex();
        if (!isBehind || !strikes(Aim.LEAVING_VOTERS) || !dice.chance(50) || !cluster.allows(Kind.SLOW_DISK)) {
            return 0;
        }
        int millis = dice.between(timeouts(1), timeouts(4));
        separate(List.of(member.id()), dice.nextInt(millis));
        return millis;
    }

    // ---------------------------------------------------------------- combinations of faults

    private void cutOffLeader(SimulatedMember leader) {
        separate(
                List.of(
                        leader.id(),
                        dice.chance(700) ? leader.id() : anyMember().id()),
                dice.between(timeouts(1), timeouts(5)));
    }

    /* The other voters time out meanwhile. Then only the promises of the few keep them from electing another leader. */
    private void narrowQuorum(SimulatedMember leader) {
        List<SimulatedMember> few = voters();
        int needed = few.size() / 2;
        few.remove(leader);
        while (few.size() > needed) {
            SimulatedMember spare = dice.of(few);
            if (spare.hasSynced() || dice.chance(100)) {
                few.remove(spare);
            }
        }
        List<Long> quorum = new ArrayList<>(List.of(leader.id()));
        few.forEach(member -> quorum.add(member.id()));
        int millis = dice.between(timeouts(1), timeouts(2));
        separate(quorum, millis);
        later(millis, () -> {
            separate(List.of(leader.id()), timeouts(2));
            later(dice.nextInt(timeouts(1)), () -> cluster.operator().doubt(NodeId.NONE));
            if (dice.chance(700)) {
                later(dice.between(0, 30), () -> few.forEach(this::restart));
            }
            for (int i = 0; i < 8; i++) {
                later(dice.between(0, timeouts(1) / (1 + i % 4)), () -> campaign(anyMember()));
            }
        });
    }

    private void changeVoters() {
        Operator operator = cluster.operator();
        Kind kind = dice.of(List.of(Kind.DEMOTE, Kind.REMOVE, Kind.JOINT_CHANGE));
        if (cluster.leader().isEmpty() || !operator.hasSettled()) {
            return;
        }
        if (voters().size() < 3) {
            operator.buildUp();
        } else if (cluster.allows(kind)) {
            switch (kind) {
                case DEMOTE -> operator.demote(dice.nextInt(64));
                case REMOVE -> operator.remove(dice.nextInt(64));
                default -> operator.change(dice.nextInt(64));
            }
        }
    }

    private void disorderElections() {
        int millis = dice.between(100, timeouts(1));
        lose(message -> message.type() == MessageType.VOTE && dice.chance(900), millis / 2);
        if (cluster.allows(Kind.FORGET_LEADER)) {
            cluster.memberList().forEach(cluster.operator()::forgetLeader);
        }
        for (int i = 0; i < 20; i++) {
            later(dice.between(0, millis), () -> campaign(anyMember()));
        }
    }

    private void renewDisk() {
        boolean restores = dice.nextBoolean();
        SimulatedMember leader = cluster.leader().orElse(null);
        if (leader == null || !cluster.setup().incarnations() || !cluster.allows(restores ? Kind.BACKUP : Kind.WIPE)) {
            return;
        }
        if (!cluster.replacements().canRenew()) {
            cluster.operator().buildUp();
            return;
        }
        // The oldest member has been in the most configurations.
        SimulatedMember member = dice.nextBoolean() ? voters().get(0) : dice.of(voters());
        Runnable named = member != leader && dice.chance(restores ? 800 : 200) ? depose(leader, member) : () -> {};
        member.keepBackup(restores && member.isUp() && dice.chance(800));

        cluster.replacements().renew(member, restores, dice.nextLong() | 1, named);
    }

    /** Lets a leader miss what happens next. Returns the action that leaves it alone with a member that has reads. */
    private Runnable depose(SimulatedMember leader, SimulatedMember member) {
        Runnable mend = separate(List.of(leader.id()), timeouts(6));
        if (cluster.allows(Kind.PAUSE)) {
            leader.pause(timeouts(6));
        }
        return () -> {
            mend.run();
            separate(List.of(leader.id(), member.id()), dice.between(timeouts(1) / 2, timeouts(2)));
            leader.resume();
            for (int i = 0; i < 2 * cluster.setup().clients(); i++) {
                later(
                        dice.between(0, timeouts(1)),
                        () -> cluster.serviceChecker().query(member, 1, false, Host.Reply.IGNORED));
            }
        };
    }

    // ---------------------------------------------------------------- single faults

    /** Cuts some members off from the others; returns the action that ends this early. */
    private Runnable separate(List<Long> some, int millis) {
        if (!cluster.allows(Kind.PARTITION)) {
            return () -> {};
        }
        Runnable mend = cluster.network().cut((from, to) -> some.contains(from) != some.contains(to));
        cluster.queue().in(millis, mend);
        return mend;
    }

    private void lose(Predicate<Message> selected, int millis) {
        if (cluster.allows(Kind.LOSS)) {
            cluster.network().lose(selected, millis);
        }
    }

    private void restart(SimulatedMember member) {
        boolean power = dice.chance(800);
        if (cluster.allows(power ? Kind.POWER_LOSS : Kind.CRASH)) {
            cluster.crash(member, power, dice.between(1, 50));
        }
    }

    private void campaign(SimulatedMember member) {
        if (cluster.allows(Kind.CAMPAIGN)) {
            cluster.operator().campaign(member);
        }
    }

    // ---------------------------------------------------------------- draws and time

    private boolean strikes(Aim aim) {
        return !cluster.isHealed()
                && active.stream().anyMatch(fault -> Aim.of(fault) == aim && dice.chance(fault.amount()));
    }

    private SimulatedMember anyMember() {
        List<SimulatedMember> joined = cluster.memberList();
        joined.removeIf(member -> !cluster.safetyChecker().configurations().hasJoined(member.id()));
        return dice.of(joined);
    }

    private List<SimulatedMember> voters() {
        List<SimulatedMember> voters = cluster.memberList();
        voters.removeIf(member ->
                !cluster.safetyChecker().newestConfiguration().voters().contains(member.id()));
        return voters;
    }

    /** Returns a number of the shortest election timeouts, in milliseconds. */
    private int timeouts(int count) {
        return count * cluster.setup().electionTicks() * cluster.setup().tickMillis();
    }

    private void repeat(Fault fault, int longestMillis, Runnable action) {
        later(1 + dice.between(longestMillis / 3, longestMillis), () -> {
            if (active.contains(fault)) {
                action.run();
                repeat(fault, longestMillis, action);
            }
        });
    }

    private void later(int millis, Runnable action) {
        cluster.queue().in(millis, () -> {
            if (!cluster.isHealed()) {
                action.run();
            }
        });
    }
}
