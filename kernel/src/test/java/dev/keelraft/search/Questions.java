package dev.keelraft.search;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.search.Violation.Rule;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The part of a host that confirms a read with a question: see {@link RawNode#confirmableIndex}. Only a question with a
 * stale index can break a rule, so the host asks no other, and its node must never find it confirmed.
 *
 * <p>The network carries only messages. So a question looks like a heartbeat, and an answer like the response, both with
 * the term 0. No node gets them.
 */
final class Questions {
    /** The incarnation of each member that has confirmed the open question. */
    private final Map<Long, Long> answers = new TreeMap<>();

    /** The number of the last question, also of earlier processes. */
    private byte number;

    /** The index of the open question, or 0. */
    private long index;

    private long mustSee;

    static boolean isQuestionOrAnswer(Message message) {
        return message.term() == 0
                && (message.type() == MessageType.HEARTBEAT || message.type() == MessageType.HEARTBEAT_RESPONSE);
    }

    static String describe(Message message) {
        return message.body() instanceof Body.Heartbeat question
                ? "the question of " + message.from() + " about term " + question.commit()
                : "the confirmation of " + message.from();
    }

    /** Handles a read that must see an index. */
    void ask(RawNode node, long committed, List<Message> sent) {
        long offered = node.confirmableIndex();
        if (offered == 0 || offered >= committed) {
            return;
        }
        forget();
        index = offered;
        mustSee = committed;
        Body question = new Body.Heartbeat(node.term(), new byte[] {++number});
        Status status = node.status();
        for (Status.Peer peer : status.peers()) {
            if (peer.id() != status.id()) {
                sent.add(new Message(MessageType.HEARTBEAT, status.id(), peer.id(), 0, question));
            }
        }
    }

    void receive(RawNode node, RaftConfig config, Message message, List<Message> sent) {
        if (message.body() instanceof Body.Heartbeat question && node.confirmsTerm(question.commit())) {
            Body answer = new Body.HeartbeatResponse(question.context());
            sent.add(new Message(
                    MessageType.HEARTBEAT_RESPONSE, config.id(), message.from(), 0, answer, config.incarnation()));
        } else if (message.body() instanceof Body.HeartbeatResponse answer
                && index > 0
                && answer.context()[0] == number) {
            answers.put(message.from(), message.incarnation());
        }
    }

    /** Counts the answers. That is due after each input, because the voters may have changed. */
    void check(RawNode node) {
        long[] members = answers.keySet().stream().mapToLong(id -> id).toArray();
        long[] incarnations = answers.values().stream().mapToLong(id -> id).toArray();
        if (index > 0 && node.isConfirmed(index, members, incarnations, members.length)) {
            throw Rule.FRESH_READS.broken("the answers of " + answers.keySet() + " confirm index " + index
                    + " for a read that began after the commit of " + mustSee);
        }
    }

    /** Drops the open question, as the end of a process does. */
    void forget() {
        index = 0;
        mustSee = 0;
        answers.clear();
    }
}
