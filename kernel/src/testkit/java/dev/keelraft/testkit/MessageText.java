package dev.keelraft.testkit;

import dev.keelraft.Status;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.stream.Collectors;

/** Describes messages, entries and configurations in words, for readers of a run's page. */
final class MessageText {
    private MessageText() {}

    static String of(Message message) {
        return switch (message.type()) {
            case APPEND -> of((Body.Append) message.body());
            case APPEND_RESPONSE -> of((Body.AppendResponse) message.body());
            case VOTE -> "asks for a vote" + of((Body.Vote) message.body());
            case PRE_VOTE -> "asks whether it would get a vote" + of((Body.Vote) message.body());
            case VOTE_RESPONSE -> ((Body.VoteResponse) message.body()).rejected() ? "refuses its vote" : "votes for it";
            case PRE_VOTE_RESPONSE ->
                ((Body.VoteResponse) message.body()).rejected() ? "would not vote for it" : "would vote for it";
            case HEARTBEAT -> "heartbeat, commit index " + ((Body.Heartbeat) message.body()).commit();
            case HEARTBEAT_RESPONSE -> "answers the heartbeat";
            case INSTALL_SNAPSHOT -> of(((Body.InstallSnapshot) message.body()).snapshot());
            case READ_INDEX -> "forwards a read";
            case READ_INDEX_RESPONSE ->
                "a read may be served from index " + ((Body.ReadIndexResponse) message.body()).index();
            case PROPOSE -> "forwards a proposal";
            case TIMEOUT_NOW -> "orders it to take over";
            case TRANSFER_LEADER -> "asks for leadership";
        };
    }

    private static String of(Body.Append append) {
        int count = append.entries().size();
        long first = append.prevIndex() + 1;
        String entries = count == 0
                ? "no new entry"
                : count == 1 ? "entry " + first : "entries " + first + " to " + (append.prevIndex() + count);
        return entries + " after " + append.prevIndex() + " of term " + append.prevTerm() + ", commit index "
                + append.commit();
    }

    private static String of(Body.AppendResponse answer) {
        return answer.rejected()
                ? "has no matching entry " + answer.index()
                : "has stored everything up to " + answer.index();
    }

    private static String of(Body.Vote request) {
        return "; its log ends at " + request.lastIndex() + " of term " + request.lastTerm();
    }

    private static String of(Snapshot snapshot) {
        return "snapshot up to " + snapshot.index();
    }

    /** Returns what an entry does, in a few characters. */
    static String of(Entry entry) {
        if (entry.type().isConfChange()) {
            return ConfChange.decode(entry)
                    .map(change -> change.isLeave() ? "leave" : of(change.changes()))
                    .orElse("?");
        }
        return entry.payloadBytes() == 0 ? "" : Registers.text(entry.data());
    }

    /** Does the same, but shows the command of a user's service as text. */
    static String of(Entry entry, boolean hasRegisters, Names names) {
        boolean isCommand = !entry.type().isConfChange() && entry.payloadBytes() > 0;
        return isCommand && !hasRegisters ? names.request(entry.data()) : of(entry);
    }

    private static String of(List<Change> changes) {
        return changes.stream()
                .map(change -> switch (change.type()) {
                            case ADD_VOTER -> "+";
                            case ADD_LEARNER -> "~";
                            case REMOVE -> "-";
                            case UPDATE -> "=";
                        }
                        + change.nodeId())
                .collect(Collectors.joining(" "));
    }

    /** Returns the voters, then those of the other half of a joint configuration, then the learners. */
    static String of(ConfState members) {
        String text = join(members.voters());
        if (members.isJoint()) {
            text = join(members.votersOutgoing()) + " and " + text;
        }
        return members.learners().isEmpty() ? text : text + ", learners " + join(members.learners());
    }

    private static String join(List<Long> ids) {
        return ids.stream().map(String::valueOf).collect(Collectors.joining(" "));
    }

    /** Returns the status of a node in one line. */
    static String of(Status status) {
        String peers = status.peers().stream()
                .filter(peer -> peer.id() != status.id())
                .map(peer -> "; " + peer.id() + " has " + peer.match() + " in " + peer.state()
                        + (peer.inflightFull() ? ", window of " + peer.maxInflightBytes() + " B full" : ""))
                .collect(Collectors.joining());
        return status.softState().role() + " in term " + status.hardState().term() + " under "
                + status.softState().lead() + ", voters " + of(status.confState()) + ", log " + status.firstIndex()
                + " to " + status.lastIndex() + ", committed "
                + status.hardState().commit() + ", applied " + status.applied() + peers;
    }
}
