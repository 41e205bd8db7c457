package dev.keelraft.testkit;

import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Notes what one process has left undone. That is no violation, because messages may be lost and disks may be slow. But
 * it explains why a healthy group makes no progress.
 */
final class Omissions {
    /** So many messages of one type may still wait for the disk. */
    private static final int MAX_WAITING_MESSAGES = 5;

    /** After the faults, a host confirms all its Readys at some moment within this time. */
    private static final int CONFIRM_TIMEOUT_MILLIS = 8_000;

    /** A host confirms its first Ready within this time. */
    private static final int FIRST_CONFIRM_TIMEOUT_MILLIS = 1_000;

    private static final class Count {
        private long early;
        private long afterPersist;
        private long sent;
    }

    private final Map<MessageType, Count> counts = new EnumMap<>(MessageType.class);

    /** To read their messagesAfterPersist before the sync would take these from the host. */
    private final List<Ready> unconfirmed = new ArrayList<>();

    private long confirmedAt;
    private long observedAt;
    private long readysOut;
    private boolean hasConfirmed;

    Omissions(long now) {
        confirmedAt = now;
    }

    void taken(Ready ready) {
        ready.messages().forEach(message -> count(message).early++);
        unconfirmed.add(ready);
    }

    void sent(Message message) {
        count(message).sent++;
    }

    private Count count(Message message) {
        return counts.computeIfAbsent(message.type(), type -> new Count());
    }

    void observe(RawNode node, long now) {
        observedAt = now;
        hasConfirmed |= node.readysOut() < readysOut;
        readysOut = node.readysOut();
        if (readysOut == 0) {
            confirmedAt = now;
            unconfirmed.forEach(
                    ready -> ready.messagesAfterPersist().forEach(message -> count(message).afterPersist++));
            unconfirmed.clear();
        }
    }

    /** Returns what the host has omitted, with its duty. */
    Optional<String> describe() {
        if (observedAt - confirmedAt > (hasConfirmed ? CONFIRM_TIMEOUT_MILLIS : FIRST_CONFIRM_TIMEOUT_MILLIS)) {
            return Optional.of("has had at least one Ready out at each moment of the last " + (observedAt - confirmedAt)
                    + " ms. " + Duty.CONFIRM_READYS.text());
        }
        for (Map.Entry<MessageType, Count> each : counts.entrySet()) {
            Count count = each.getValue();
            long due = count.early + count.afterPersist;
            if (count.sent == 0 || due - count.sent > MAX_WAITING_MESSAGES) {
                return Optional.of("has sent " + count.sent + " of " + due + " messages of the type " + each.getKey()
                        + ", which were in "
                        + (count.afterPersist > count.early ? "messagesAfterPersist()" : "messages()") + ". "
                        + Duty.SEND_BOTH_LISTS.text());
            }
        }
        return Optional.empty();
    }
}
