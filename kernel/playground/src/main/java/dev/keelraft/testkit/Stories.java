package dev.keelraft.testkit;

import static dev.keelraft.testkit.Story.passed;

import dev.keelraft.Status;
import dev.keelraft.model.RaftRole;
import dev.keelraft.testkit.Story.Condition;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** The prepared stories. */
final class Stories {
    private static final String GROUP = "group-";

    /** The member that asks first, and wins, with the seed of the story of an election. */
    private static final long WINNER = 5;

    private Stories() {}

    /** Returns all stories; the first one is what the page opens with. */
    static List<Story> all() {
        return List.of(
                group(5),
                election(),
                splitVote(),
                figure8(),
                staleLeader(),
                jointChange(),
                snapshot(),
                lostWrite(),
                staleRead(),
                stalledDisk(),
                removedLeader());
    }

    /** Returns a story by its name. {@code group-N} is a group of N members that belongs to the visitor. */
    static Story named(String name) {
        if (name.startsWith(GROUP)) {
            return group((int) Address.number("the size in " + name, name.substring(GROUP.length()), 1, 9));
        }
        List<Story> all = all();
        return all.stream()
                .filter(story -> story.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException("unknown scenario '" + name + "'; expected seed=N, or one of "
                                + all.stream().map(Story::name).collect(Collectors.joining(", "))));
    }

    // ---------------------------------------------------------------- conditions

    /** Holds when a fact about a member's node does; never while the member is down. */
    private static Condition node(long id, Predicate<Status> fact) {
        return session ->
                session.actions().member(id).statusWithoutEffect().filter(fact).isPresent();
    }

    private static Condition leads(long id) {
        return is(id, RaftRole.LEADER);
    }

    private static Condition not(Condition condition) {
        return session -> !condition.holds(session);
    }

    private static Condition is(long id, RaftRole role) {
        return node(id, status -> status.softState().role() == role);
    }

    private static Condition someLeader() {
        return session -> session.cluster().leader().isPresent();
    }

    private static Condition otherLeader(long than) {
        return session ->
                session.cluster().leader().filter(leader -> leader.id() != than).isPresent();
    }

    private static Condition stored(int writes) {
        return session -> session.actions().stored() >= writes;
    }

    private static Condition hasVotes(long candidate, long... voters) {
        return session -> LongStream.of(voters)
                .allMatch(voter -> node(voter, status -> status.hardState().vote() == candidate)
                        .holds(session));
    }

    /** The last entry on a member's disk has this index or a later one. */
    private static Condition hasStored(long id, long index) {
        return session -> session.actions().member(id).expectedLog().durable().lastIndex() >= index;
    }

    private static Condition hasSnapshot(long id) {
        return session ->
                !session.actions().member(id).expectedLog().written().snapshot().isNone();
    }

    // ---------------------------------------------------------------- the group of a visitor

    /** Returns a group that elects a leader and stores a write; then it belongs to the visitor. */
    static Story group(int members) {
        return new Story(GROUP + members, "Your own group", members)
                .after(
                        0,
                        "Each circle is a member of a Raft group. Each runs Keel's kernel, the same code as on a server.",
                        "campaign:1")
                .when(leads(1), "A majority has voted for member 1: it leads, and sends heartbeats.")
                .after(500, "A client writes. The entry is committed when a majority has it on disk.", "write:1")
                .when(
                        stored(1),
                        "Now it is your turn. Choose a member to stop it, choose a link to cut it, write and read. The simulator "
                                + "checks the rules of Raft at every step. If one is ever broken, time stops there.");
    }

    // ---------------------------------------------------------------- Raft

    private static Story election() {
        return new Story("election", "An election", 5)
                .withSeed(17)
                .after(0, "Five members start without a leader. Each waits for one, for a random time.")
                .when(
                        is(WINNER, RaftRole.PRE_CANDIDATE),
                        "Member " + WINNER
                                + " has waited long enough. First it asks whether it would win. That changes no term, so a member "
                                + "that cannot win disturbs no leader.")
                .when(
                        is(WINNER, RaftRole.CANDIDATE),
                        "A majority would vote for it. Now it begins a new term, stores its own vote, and asks for real.")
                .when(
                        leads(WINNER),
                        "Three of five votes are enough. Each member has one vote for each term, so no other member can lead this term.")
                .after(1200, "Heartbeats keep the others from campaigning. Stop the leader, and see who is next.");
    }

    private static Story splitVote() {
        return new Story("split-vote", "A split vote", 4)
                .withoutPreVote()
                .withSeed(5)
                .after(
                        0,
                        "Members 1 and 2 campaign at the same moment.",
                        "slow:1:4:90",
                        "slow:2:3:90",
                        "campaign:1",
                        "campaign:2")
                .when(
                        hasVotes(1, 3),
                        "Member 3 hears from 1 first, and member 4 from 2. Two votes of four are not a majority.")
                .after(
                        500,
                        "No member leads this term. Each waits for a random time, so that soon one campaigns alone.")
                .when(someLeader(), "It wins the next term.");
    }

    private static Story figure8() {
        return new Story("figure-8", "Figure 8 of the paper", 5)
                .withPatience()
                .withoutPreVote()
                .withoutQuorumCheck()
                .withConfig(config -> config.maxMessageBytes(0).maxInflightMessages(1))
                .after(
                        0,
                        "When is an entry committed? Not always when a majority has it. Member 1 campaigns.",
                        "campaign:1")
                .when(
                        hasStored(5, 6),
                        "(a) Member 1 appends x=1, and only member 2 receives it.",
                        "cut:1:3",
                        "cut:1:4",
                        "cut:1:5",
                        "write:1")
                .when(
                        hasStored(2, 7),
                        "(b) Member 1 crashes. Member 5 is elected by 3 and 4, which have never seen x=1.",
                        "kill:1",
                        "campaign:5")
                .when(hasVotes(5, 3, 4), "", "mute:5")
                .when(
                        leads(5),
                        "Its first entry as leader has index 7, where members 1 and 2 have x=1. It also appends x=2. No other member receives these entries.",
                        "write:5")
                .when(
                        hasStored(5, 8),
                        "(c) Member 5 crashes. Member 1 is back. Members 3 and 4 have voted in this term, so it wins only the next one.",
                        "kill:5",
                        "heal",
                        "cut:1:2",
                        "start:1")
                .after(60, "", "campaign:1")
                .after(350, "", "campaign:1")
                .when(hasVotes(1, 3, 4), "", "mute:1:4")
                .when(leads(1), "It leads, and sends x=1 again.")
                .when(
                        hasStored(3, 7),
                        "x=1 is on 1, 2 and 3: a majority. Yet member 1 does not commit it, because it comes from an earlier term. "
                                + "Here is why.")
                .after(80, "", "kill:1")
                .after(
                        300,
                        "(d) Member 1 crashes. Member 5 is back. Its last entry has a later term than x=1, so it can be elected.",
                        "heal",
                        "start:5")
                .after(60, "", "campaign:5")
                .after(500, "", "campaign:5")
                .when(leads(5), "It replaces x=1 everywhere.")
                .when(
                        hasStored(3, 9),
                        "If x=1 had counted as committed, a committed write would be lost now. So a leader commits by counting only "
                                + "entries of its own term, and earlier ones with them.",
                        "start:1");
    }

    private static Story staleLeader() {
        return new Story("stale-leader", "A stale leader", 5)
                .withoutPreVote()
                .after(0, "Member 1 campaigns.", "campaign:1")
                .when(leads(1), "It leads, and a client writes.", "write:1")
                .after(
                        1050,
                        "The network splits. Member 1 still believes that it leads, and accepts a write.",
                        "isolate:1:2",
                        "write:1")
                .after(1100, "", "campaign:3")
                .when(
                        leads(3),
                        "The other three have a majority, and elect a leader for a new term. It stores a write, too.",
                        "write:3")
                .when(
                        not(leads(1)),
                        "Member 1 has not heard from a majority for an election timeout. It steps down, and refuses writes.",
                        "write:1")
                .after(
                        600,
                        "The network heals. The entry that only 1 and 2 had is replaced. Its client was never told that it is stored.",
                        "heal")
                .after(1500, "All logs are equal again.");
    }

    private static Story jointChange() {
        Condition isJoint = node(1, status -> status.confState().isJoint());
        return new Story("joint-change", "A joint change", 3)
                .withPatience()
                .after(0, "Members 1, 2 and 3 are to become 1, 4 and 5, in one change.", "campaign:1")
                .when(leads(1), "", "write:1")
                .when(
                        stored(1),
                        "Two new members start, and the leader appends the change.",
                        "change:+:+:-2:-3",
                        "isolate:4:5")
                .when(
                        isJoint,
                        "Now every decision needs two majorities: of 1, 2, 3 and of 1, 4, 5. The new members cannot be reached.",
                        "write:1")
                .after(
                        900,
                        "x=2 is on all old members, and yet not committed. Otherwise the new members could elect a leader that has "
                                + "never seen it.",
                        "heal")
                .when(
                        not(isJoint),
                        "The new members are back and have caught up. Both majorities agree, and the leader ends the joint phase.")
                .after(1500, "Members 2 and 3 are no longer needed.");
    }

    private static Story snapshot() {
        Story story = new Story("snapshot", "A snapshot", 3)
                .withSnapshotEvery(5)
                .after(0, "Member 1 campaigns.", "campaign:1")
                .when(hasStored(3, 4), "Member 1 leads. Member 3 loses power.", "power:3");
        for (int writes = 0; writes < 7; writes++) {
            story.when(
                    stored(writes),
                    writes == 1
                            ? "The others continue. They save their state every few entries, and drop what it contains."
                            : "",
                    "write:1");
        }
        return story.when(stored(7), "Member 3 is back. What it needs next is in no log any more.", "start:3")
                .when(hasSnapshot(3), "So it gets the saved state itself, and then the entries after it.")
                .after(900, "", "write:1")
                .when(stored(8), "It takes part again.");
    }

    // ---------------------------------------------------------------- differences from etcd's library

    private static Story lostWrite() {
        return new Story("lost-write", "A lost write", 3)
                .about("VOTE_REQUEST_WAITS_FOR_DISK")
                .whenBroken(
                        "The vote from before the crash has arrived, and member 1 leads without x=1. The client was told that x=1 "
                                + "is stored. It is lost. This needs AsyncStorageWrites, which is off by default and in etcd's server. "
                                + "The story also turns pre-vote and the quorum check off.")
                .withPatience()
                .withoutPreVote()
                .withoutQuorumCheck()
                .after(0, "Member 3 campaigns.", "campaign:3")
                .when(
                        hasStored(1, 4),
                        "Member 3 leads. The disk of member 1 hangs. A client writes x=1.",
                        "stall:1",
                        "write:3")
                .when(
                        stored(1),
                        "2 and 3 have x=1 on disk, so it is committed, and the client is told. Member 1 has it only in memory. "
                                + "The leader crashes.",
                        "kill:3",
                        "slow:2:1:700")
                .after(100, "Member 1 campaigns. Its log names x=1, which is not on its disk yet.", "campaign:1")
                .after(
                        350,
                        "Member 1 loses power, and with it x=1 and its own vote. It starts again, and campaigns for the same term.",
                        "power:1",
                        "start:1")
                .after(60, "", "campaign:1")
                .whenKeel(
                        passed(1000),
                        "Member 2 refuses: it has x=1, and member 1 has not. No vote from before the crash can arrive, since member 1 "
                                + "asks only when its disk has what it promises.",
                        "campaign:2")
                .whenKeel(leads(2), "Member 2 leads. x=1 is safe.", "start:3");
    }

    private static Story staleRead() {
        return new Story("stale-read", "A stale read", 3)
                .about("LEASE_COUNTS_FROM_HEARTBEAT")
                .whenBroken(
                        "Member 1 allows the read, and would answer x=1, although x=2 is stored. Its lease lasts until it looks for its majority again. "
                                + "This needs ReadOnlyLeaseBased, which is not the default, and which etcd's server does not use.")
                .withLeases()
                .withoutPreVote()
                .after(
                        0,
                        "A leader may answer reads alone while it has a lease: for a while, no other member can be elected.",
                        "campaign:1")
                .when(leads(1), "", "write:1")
                .after(1050, "Member 1 is cut off.", "isolate:1")
                .after(1100, "", "campaign:2")
                .when(
                        leads(2),
                        "The others have waited long enough, and elect a new leader. A client writes x=2.",
                        "write:2")
                .when(stored(2), "Member 1 still believes that it leads. A client asks it for x.", "read:1")
                .whenKeel(
                        passed(1500),
                        "Member 1 has refused the read. Its lease counts from the last heartbeat that a majority has answered, and ended "
                                + "before the others could elect a leader.");
    }

    private static Story stalledDisk() {
        return new Story("stalled-disk", "A disk that hangs", 3)
                .about("STALLED_DISK_GIVES_UP_LEADERSHIP")
                .withConfig(config -> config.diskStallTicks(10))
                .after(0, "Member 1 campaigns.", "campaign:1")
                .when(leads(1), "It leads, and a client writes.", "write:1")
                .when(
                        stored(1),
                        "Its disk hangs. The process still runs, and sends heartbeats. A client writes x=2.",
                        "stall:1",
                        "write:1")
                .whenKeel(
                        otherLeader(1),
                        "Member 1 has noticed that no write becomes durable. It has handed leadership over, and the next client is "
                                + "served.",
                        "write")
                .whenKeel(stored(2), "A disk that hangs has cost the group about two seconds.")
                .whenEtcd(
                        passed(2500),
                        "The others still follow member 1, because its heartbeats arrive. Another client writes.",
                        "write")
                .whenEtcd(
                        passed(4000),
                        "No client gets an answer for as long as the disk hangs. No member takes over. "
                                + "This needs AsyncStorageWrites, which is off by default and in etcd's server.");
    }

    private static Story removedLeader() {
        return new Story("removed-leader", "The last member", 2)
                .about("LEAVING_VOTER_LEARNS_LAST")
                .after(0, "A group of two. Member 1 campaigns.", "campaign:1")
                .when(leads(1), "It leads, and a client writes.", "write:1")
                .when(
                        stored(1),
                        "Member 1 is to leave the group. That is committed when both members have it on disk.",
                        "change:-1")
                .when(
                        hasStored(2, 5),
                        "Member 2 has it, and says so. Then the network loses what member 1 sends.",
                        "mute:1")
                .whenEtcd(
                        session -> !session.actions().member(1).isUp(),
                        "Member 1 knows that it was removed, and stops. Member 2 does not know: it still needs a vote of "
                                + "member 1.",
                        "heal")
                .whenEtcd(passed(6000), "The only member of the group is running, and can never be elected.")
                .whenKeel(
                        passed(700),
                        "Member 1 must not apply its removal first. It waits until member 2 has stored that the removal is committed.",
                        "heal")
                .whenKeel(otherLeader(1), "Now it has left, and member 2 leads alone.", "write");
    }
}
