package dev.keelraft.testkit;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What the notes of each scenario say. A claim is a part of a note, and after {@code ->} the events that the page must list
 * between the previous note and the next one. The key ends with {@code &etcd} for that end of a scenario.
 */
final class Claims {
    private static final List<String> LOST_WRITE = List.of(
            "Member 3 campaigns -> 3 campaigns",
            "Member 3 leads. The disk of member 1 hangs -> 3 leads; the disk of 1 hangs; sends x=1 to 3",
            "the client is told -> x=1 is stored; 3 stops",
            "Member 1 campaigns -> 1 campaigns",
            "Member 1 loses power -> 1 loses power; 1 starts; 1 campaigns");
    private static final List<String> STALE_READ = List.of(
            "while it has a lease -> 1 leads",
            "Member 1 is cut off -> 1 is cut off",
            "elect a new leader. A client writes x=2 -> 2 leads; sends x=2 to 2",
            "A client asks it for x -> x=2 is stored; a client asks 1 for x");
    private static final List<String> STALLED_DISK = List.of(
            "Member 1 campaigns -> 1 campaigns",
            "It leads, and a client writes -> 1 leads; sends x=1 to 1",
            "Its disk hangs -> the disk of 1 hangs; sends x=2 to 1");
    private static final List<String> REMOVED_LEADER = List.of(
            "Member 1 campaigns -> 1 campaigns",
            "It leads, and a client writes -> 1 leads; sends x=1 to 1",
            "Member 1 is to leave -> 1 is asked to change the members",
            "the network loses what member 1 sends -> has stored everything up to 5; the network loses what 1 sends");

    static final Map<String, List<String>> BY_ADDRESS = Map.ofEntries(
            Map.entry(
                    "group-5",
                    List.of(
                            "Each circle is a member -> 5 starts",
                            "voted for member 1 -> 1 leads",
                            "A client writes -> sends x=1 to 1",
                            "Now it is your turn -> x=1 is stored")),
            Map.entry(
                    "election",
                    List.of(
                            "Five members start -> 1 starts; 5 starts",
                            "Member 5 has waited long enough -> 5 → 1: asks whether it would get a vote",
                            "A majority would vote for it -> → 5: would vote for it; 5 → 1: asks for a vote",
                            "Three of five votes -> → 5: votes for it; 5 leads",
                            "Heartbeats keep the others -> index 6 is committed")),
            Map.entry(
                    "split-vote",
                    List.of(
                            "Members 1 and 2 campaign -> 1 campaigns; 2 campaigns",
                            "Member 3 hears from 1 first, and member 4 from 2 -> 3 → 1: votes for it; 4 → 2: votes for it",
                            "one campaigns alone -> 4 → 1: asks for a vote",
                            "It wins the next term -> 4 leads term 3")),
            Map.entry(
                    "figure-8",
                    List.of(
                            "Member 1 campaigns -> 1 leads",
                            "(a) Member 1 appends x=1 -> sends x=1 to 1; 1 → 2: entry 7",
                            "(b) Member 1 crashes -> 1 stops; 3 → 5: votes for it; 4 → 5: votes for it",
                            "has index 7 -> 5 leads; 5 → 3: entry 7; sends x=2 to 5",
                            "(c) Member 5 crashes -> 5 stops; 1 starts; 3 → 1: refuses its vote",
                            "sends x=1 again -> 1 leads term 4; 1 → 3: entry 7",
                            "x=1 is on 1, 2 and 3 -> 3 → 1: has stored everything up to 7",
                            "(d) Member 1 crashes -> 1 stops; 5 starts",
                            "It replaces x=1 -> 5 leads term 5; 5 → 2: entry 7",
                            "commits by counting only entries of its own term -> index 9 is committed")),
            Map.entry(
                    "stale-leader",
                    List.of(
                            "Member 1 campaigns -> 1 campaigns",
                            "It leads, and a client writes -> 1 leads; x=1 is stored",
                            "The network splits -> 1 and 2 are cut off; sends x=2 to 1",
                            "elect a leader for a new term -> 3 leads; sends x=3 to 3",
                            "refuses writes -> 1 does not accept x=4",
                            "The network heals -> all links are repaired; x=2 has failed: another leader has replaced its entry",
                            "All logs are equal -> 1 → 3: has stored everything up to 9; 2 → 3: has stored everything up to 9")),
            Map.entry(
                    "joint-change",
                    List.of(
                            "in one change -> 1 leads",
                            "Two new members start -> 4 starts; 5 starts; 1 has appended the change",
                            "The new members cannot be reached -> 4 and 5 are cut off; index 6 is committed",
                            "x=2 is on all old members -> 2 → 1: has stored everything up to 7; 3 → 1: has stored everything up to 7",
                            "The new members are back -> all links are repaired; x=2 is stored",
                            "no longer needed -> 2 stops; 3 stops")),
            Map.entry(
                    "snapshot",
                    List.of(
                            "Member 1 campaigns -> 1 campaigns",
                            "Member 3 loses power -> 1 leads; 3 loses power",
                            "The others continue -> x=7 is stored",
                            "Member 3 is back -> 3 starts",
                            "gets the saved state -> 1 → 3: snapshot",
                            "It takes part again -> 3 → 1: has stored everything up to 12")),
            ending(
                    "lost-write",
                    LOST_WRITE,
                    "Member 2 refuses -> 2 → 1: refuses its vote",
                    "Member 2 leads -> 2 leads"),
            ending("lost-write&etcd", LOST_WRITE, "member 1 leads without x=1 -> 1 leads term 3; a rule is broken"),
            ending("stale-read", STALE_READ, "Member 1 has refused the read -> 1 cannot answer the read"),
            ending("stale-read&etcd", STALE_READ, "would answer x=1 -> a rule is broken"),
            ending(
                    "stalled-disk",
                    STALLED_DISK,
                    "handed leadership over -> 1 → 2: orders it to take over; 2 leads",
                    "about two seconds -> x=3 is stored"),
            ending(
                    "stalled-disk&etcd",
                    STALLED_DISK,
                    "Another client writes -> sends x=3 to 1",
                    "No client gets an answer -> sends x=3 to 1"),
            ending(
                    "removed-leader",
                    REMOVED_LEADER,
                    "Member 1 must not apply its removal first -> all links are repaired",
                    "member 2 leads alone -> 1 stops; 2 leads"),
            ending(
                    "removed-leader&etcd",
                    REMOVED_LEADER,
                    "and stops -> 1 stops",
                    "can never be elected -> 2 → 1: asks whether it would get a vote"));

    private Claims() {}

    private static Map.Entry<String, List<String>> ending(String address, List<String> start, String... end) {
        return Map.entry(address, Stream.concat(start.stream(), Stream.of(end)).toList());
    }
}
