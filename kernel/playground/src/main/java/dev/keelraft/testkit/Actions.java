package dev.keelraft.testkit;

import dev.keelraft.CampaignResult;
import dev.keelraft.ProposalResult;
import dev.keelraft.TransferResult;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.testkit.Recording.Mark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * What a visitor can do to a group, and what stories do. An action is a word and its arguments, separated by colons:
 * {@code cut:1:2}, {@code write:3}.
 */
final class Actions {
    /** The register that all clients write and read; it is shown as {@code x}. */
    private static final int KEY = 'x' - 'a';

    private static final long FOREVER = 1L << 40;
    private static final int LOOK_MILLIS = 50;

    private final SimulatedCluster cluster;
    private final Recording recording;
    private final int diskMillis;

    /** The links that are cut, each in one direction: {@code 1>2}. */
    private final Set<String> cut = new HashSet<>();

    /** How many milliseconds longer messages take on a link. */
    private final Map<String, Integer> slow = new HashMap<>();

    private long writes;
    private int stored;

    /** How many arguments an action takes, and what it does with them. */
    private record Action(int least, int most, Runnable effect) {}

    Actions(SimulatedCluster cluster, Recording recording, int diskMillis) {
        this.cluster = cluster;
        this.recording = recording;
        this.diskMillis = diskMillis;
        cluster.network().cut((from, to) -> cut.contains(link(from, to)), FOREVER);
        cluster.network()
                .pace((message, dice) ->
                        dice.between(80, 120) + slow.getOrDefault(link(message.from(), message.to()), 0));
        cluster.memberList().forEach(member -> member.slowDisk(diskMillis, FOREVER));
    }

    /** Returns how many writes were acknowledged to their clients. */
    int stored() {
        return stored;
    }

    private static String link(long from, long to) {
        return from + ">" + to;
    }

    /**
     * Does something.
     *
     * @throws IllegalArgumentException if there is no such action
     */
    void perform(String action) {
        String[] parts = action.split(":", -1);
        List<Long> ids = new ArrayList<>();
        if (!parts[0].equals("change")) {
            for (int i = 1; i < parts.length; i++) {
                ids.add(Address.number("an argument of " + action, parts[i], 0, Address.MAX_MILLIS));
            }
        }
        Action meaning = meaningOf(parts, ids);
        if (parts.length - 1 < meaning.least()) {
            throw new IllegalArgumentException("missing argument: " + action);
        } else if (parts.length - 1 > meaning.most()) {
            throw new IllegalArgumentException("too many arguments: " + action);
        }
        List<Long> named = parts[0].equals("slow") ? ids.subList(0, 2) : ids;
        if (named.stream().map(this::member).distinct().count() < named.size()) {
            throw new IllegalArgumentException("a member occurs twice: " + action);
        }
        meaning.effect().run();
    }

    private Action meaningOf(String[] parts, List<Long> ids) {
        return switch (parts[0]) {
            case "cut" -> new Action(2, 2, () -> cutLink(ids, true));
            case "join" -> new Action(2, 2, () -> cutLink(ids, false));
            case "isolate" -> new Action(1, Integer.MAX_VALUE, () -> split(ids));
            case "mute" -> new Action(1, 2, () -> mute(ids));
            case "reconnect" -> new Action(1, 1, () -> reconnect(ids.get(0)));
            case "heal" -> new Action(0, 0, this::heal);
            case "slow" ->
                new Action(
                        3,
                        3,
                        () -> slow.put(link(ids.get(0), ids.get(1)), ids.get(2).intValue()));
            case "kill" -> new Action(1, 1, () -> target(ids).kill());
            case "power" -> new Action(1, 1, () -> target(ids).losePower());
            case "start" -> new Action(1, 1, () -> start(target(ids)));
            case "stall" -> new Action(1, 1, () -> stall(target(ids)));
            case "recover" -> new Action(1, 1, () -> recover(target(ids)));
            case "campaign" -> new Action(1, 1, () -> campaign(target(ids)));
            case "write" -> new Action(0, 1, () -> write(target(ids)));
            case "read" -> new Action(0, 1, () -> read(target(ids)));
            case "transfer" -> new Action(1, 1, () -> transfer(ids.get(0)));
            case "change" -> new Action(1, Integer.MAX_VALUE, () -> change(parts));
            default -> throw new IllegalArgumentException("unknown action: " + String.join(":", parts));
        };
    }

    /* Records an event that the simulator does not record by itself. */
    private void event(String text) {
        recording.mark(Mark.ACTION, 0, text);
    }

    private static String names(List<Long> ids) {
        return ids.stream().map(String::valueOf).collect(Collectors.joining(" and "));
    }

    /** Returns a member, which may be down. */
    SimulatedMember member(long id) {
        SimulatedMember member = cluster.members().get(id);
        if (member == null) {
            throw new IllegalArgumentException("no member " + id);
        }
        return member;
    }

    /* Without a name: the leader of the newest term; without one, a member that runs; without one, the first. */
    private SimulatedMember target(List<Long> ids) {
        if (!ids.isEmpty()) {
            return member(ids.get(0));
        }
        List<SimulatedMember> all = cluster.memberList();
        return cluster.leader()
                .orElseGet(() ->
                        all.stream().filter(SimulatedMember::isUp).findFirst().orElse(all.get(0)));
    }

    private void others(long id, Consumer<Long> action) {
        cluster.members().keySet().stream().filter(other -> other != id).forEach(action);
    }

    private void cut(long one, long other, boolean isCut) {
        for (String link : List.of(link(one, other), link(other, one))) {
            if (isCut) {
                cut.add(link);
            } else {
                cut.remove(link);
            }
        }
    }

    private void cutLink(List<Long> ends, boolean isCut) {
        event("the link between " + names(ends) + (isCut ? " is cut" : " is repaired"));
        cut(ends.get(0), ends.get(1), isCut);
    }

    private void reconnect(long id) {
        event("the links of " + id + " are repaired");
        others(id, other -> cut(id, other, false));
    }

    private void heal() {
        event("all links are repaired");
        cut.clear();
    }

    /* Loses what a member sends: to one other member, or to all. */
    private void mute(List<Long> ids) {
        event("the network loses what " + ids.get(0) + " sends" + (ids.size() == 1 ? "" : " to " + ids.get(1)));
        others(ids.get(0), other -> {
            if (ids.size() == 1 || ids.get(1).equals(other)) {
                cut.add(link(ids.get(0), other));
            }
        });
    }

    private void split(List<Long> ids) {
        event(names(ids) + (ids.size() == 1 ? " is" : " are") + " cut off from the others");
        for (long id : ids) {
            others(id, other -> {
                if (!ids.contains(other)) {
                    cut(id, other, true);
                }
            });
        }
    }

    private void stall(SimulatedMember member) {
        event("the disk of " + member.id() + " hangs");
        member.stallDisk(FOREVER);
    }

    private void recover(SimulatedMember member) {
        event("the disk of " + member.id() + " works again");
        member.heal();
        member.slowDisk(diskMillis, FOREVER);
    }

    private void start(SimulatedMember member) {
        member.start();
        if (!member.isUp()) {
            answer(member.id() + " was removed from the group, and cannot start again");
        }
    }

    private void campaign(SimulatedMember member) {
        recording.mark(Mark.ACTION, member.id(), member.id() + " campaigns");
        member.call(host -> host.tell(node -> {
            CampaignResult result = node.campaign();
            if (result != CampaignResult.STARTED) {
                answer(member.id() + " cannot campaign: " + words(result));
            }
        }));
    }

    private void answer(String text) {
        recording.mark(Mark.ANSWER, 0, text);
    }

    private void write(SimulatedMember member) {
        long value = ++writes;
        recording.mark(Mark.ACTION, member.id(), "a client sends x=" + value + " to " + member.id());
        if (!member.isUp()) {
            answer("the client gets no answer for x=" + value);
        }
        member.call(host -> {
            Writer writer = new Writer(member.id(), value);
            host.submit(Registers.command(value, 1, KEY, value), writer);
            writer.isWaiting = true;
        });
    }

    /** The client of one write. */
    private final class Writer implements Host.Reply {
        private final long member;
        private final long value;
        private boolean isWaiting;

        Writer(long member, long value) {
            this.member = member;
            this.value = value;
        }

        @Override
        public void done(byte[] answer) {
            stored++;
            answer("the client is told that x=" + value + " is stored");
        }

        @Override
        public void refused(long leader) {
            if (isWaiting) {
                answer("the client is told that x=" + value + " has failed: another leader has replaced its entry");
            } else {
                answer(member + " does not accept x=" + value
                        + (leader == 0 ? "" : "; it names the leader, " + leader));
            }
        }
    }

    private void read(SimulatedMember member) {
        recording.mark(Mark.ACTION, member.id(), "a client asks " + member.id() + " for x");
        if (!member.isUp()) {
            answer("the client gets no answer for x");
        }
        member.call(host -> host.query(Registers.question(KEY), cluster.setup().leases(), new Host.Reply() {
            @Override
            public void done(byte[] answer) {
                answer(member.id() + " answers x=" + Registers.value(answer));
            }

            @Override
            public void refused(long leader) {
                answer(member.id() + " cannot answer the read");
            }
        }));
    }

    private void transfer(long to) {
        leaderFor("hand leadership over").ifPresent(leader -> {
            recording.mark(Mark.ACTION, leader.id(), leader.id() + " is asked to hand leadership over to " + to);
            leader.call(host -> host.tell(node -> {
                cluster.leaderChecker().transferAsked(leader);
                TransferResult result = node.transferLeadership(to);
                if (result != TransferResult.STARTED) {
                    answer(leader.id() + " does not hand over: " + words(result));
                }
            }));
        });
    }

    private Optional<SimulatedMember> leaderFor(String purpose) {
        Optional<SimulatedMember> leader = cluster.leader();
        if (leader.isEmpty()) {
            answer("no member leads, and only a leader can " + purpose + ": try again after an election");
        }
        return leader;
    }

    /* "+" adds a new member, "-2" removes member 2. Two changes at once go through a joint configuration. */
    private void change(String[] parts) {
        List<String> steps = List.of(parts).subList(1, parts.length);
        List<Change> removals = steps.stream()
                .filter(step -> !step.equals("+"))
                .map(step -> -Address.number("a removal in " + String.join(":", parts), step, -Address.MAX_MILLIS, -1))
                .map(id -> new Change(ChangeType.REMOVE, id))
                .toList();
        leaderFor("change the members").ifPresent(leader -> {
            List<Change> changes = new ArrayList<>();
            while (changes.size() < steps.size() - removals.size()) {
                SimulatedMember added = cluster.newMember();
                added.slowDisk(diskMillis, FOREVER);
                added.start();
                changes.add(new Change(ChangeType.ADD_VOTER, added.id()));
            }
            changes.addAll(removals);
            propose(leader, changes);
        });
    }

    private void propose(SimulatedMember leader, List<Change> changes) {
        recording.mark(Mark.ACTION, leader.id(), leader.id() + " is asked to change the members");
        leader.call(host -> host.tell(node -> {
            ProposalResult result = node.proposeConfChange(ConfChange.of(changes.toArray(new Change[0])));
            if (result.isAccepted()) {
                answer(leader.id() + " has appended the change, and waits for a majority");
                awaitDecision(result, changes);
            } else {
                answer(leader.id() + " does not change the members: " + words(result.outcome()));
                withdraw(changes);
            }
        }));
    }

    /* The change is lost if an entry of a later term is committed at its index, or before it. */
    private void awaitDecision(ProposalResult proposal, List<Change> changes) {
        SafetyChecker checker = cluster.safetyChecker();
        long term = checker.decided(Math.min(checker.decidedIndex(), proposal.index()))
                .term();
        if (checker.decidedIndex() >= proposal.index() && term == proposal.term()) {
            answer("the change of the members is committed");
        } else if (checker.decidedIndex() >= proposal.index() || term > proposal.term()) {
            answer("the change of the members is lost: another leader has replaced its entry");
            withdraw(changes);
        } else {
            cluster.queue().in(LOOK_MILLIS, () -> awaitDecision(proposal, changes));
        }
    }

    private void withdraw(List<Change> refused) {
        for (Change change : refused) {
            if (change.type() == ChangeType.ADD_VOTER) {
                member(change.nodeId()).retire();
            }
        }
        cluster.queue().in(0, cluster::forgetRetired);
    }

    private static String words(Enum<?> reason) {
        return reason.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
