package dev.keelraft.search;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One thing that happens to a member.
 *
 * @param argument what the kind needs, if anything
 * @param isSlow whether the host then stops at the first Ready that has something to store or to apply
 */
record Input(int member, Kind kind, @Nullable Object argument, boolean isSlow) {
    enum Kind {
        /** The argument is the message. */
        MESSAGE,
        /** A message with a follower's read. Each copy can wait at the leader, so these need a budget. */
        FORWARDED_READ,
        TIMEOUT,
        PROPOSAL,
        /** The argument is the configuration change. */
        CHANGE,
        /** The argument is the highest index that any member has committed: the answer must not be lower. */
        READ,
        /** A read that a leader confirms with {@link Questions}. The argument is that of {@link #READ}. */
        QUESTION,
        /** The argument is the id of the target. */
        TRANSFER,
        HEARTBEAT,
        /** A leader gets no answer during two checks of its quorum. */
        QUORUM_LOSS,
        SNAPSHOT,
        /** The member restarts with all that it has written and applied. */
        RESTART,
        /** The member restarts with what it has synced, and applies its log again. */
        POWER_LOSS,
        /** The same, but the stored commit index falls back to the argument. */
        LOST_COMMIT,
        /** The host completes the Ready at which it has stopped. The budget of this kind counts the slow inputs. */
        SLOW_READY,
        /** Only in openings: the member stops permanently. */
        LOSS,
        /** Only in openings: the member is rescued without the member that the argument names. */
        RESCUE,
        /** Only in openings: the disk is copied. */
        BACKUP,
        /** Only in openings: the member starts with the backup or an empty disk, and its next incarnation, if any. */
        NEW_DISK;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    Input(int member, Kind kind) {
        this(member, kind, null, false);
    }

    Input(int member, Kind kind, Object argument) {
        this(member, kind, argument, false);
    }

    static Input of(Message message) {
        Kind kind = message.type() == MessageType.READ_INDEX ? Kind.FORWARDED_READ : Kind.MESSAGE;
        return new Input((int) message.to(), kind, message);
    }

    <T> T argument(Class<T> type) {
        return type.cast(Objects.requireNonNull(argument));
    }

    Input slow() {
        return new Input(member, kind, argument, true);
    }

    @Override
    public String toString() {
        String what = switch (kind) {
            case MESSAGE, FORWARDED_READ -> {
                Message message = argument(Message.class);
                yield "receives " + (Questions.isQuestionOrAnswer(message) ? Questions.describe(message) : message);
            }
            case CHANGE -> "proposes " + argument(ConfChange.class).changes();
            case READ -> "read, which must see index " + argument;
            case QUESTION -> "asks for a read that must see index " + argument;
            case LOST_COMMIT -> "restarts with the commit index " + argument;
            case TRANSFER -> "transfer to " + argument;
            case SLOW_READY -> "completes its Ready";
            default -> kind.toString();
        };
        return member + ": " + what + (isSlow ? ", with a Ready left open" : "");
    }
}
