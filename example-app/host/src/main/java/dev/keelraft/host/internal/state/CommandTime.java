package dev.keelraft.host.internal.state;

import dev.keelraft.host.TimedStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides <b>when a state machine is told which time</b>: see {@link TimedStateMachine}. That can change its state, so
 * a group makes one call for each entry until {@link ReplicatedState#HISTORY_FORMAT}.
 */
final class CommandTime {
    private static final long NO_TIME = Long.MIN_VALUE;

    private final @Nullable Consumer<Optional<Instant>> receiver;
    private final List<StoreHooks> wrapped;
    private boolean isKept;
    private Optional<Instant> ofEntry = Optional.empty();
    private Optional<Instant> last;
    private volatile boolean isOwed;

    CommandTime(@Nullable Consumer<Optional<Instant>> receiver, List<StoreHooks> wrapped, HostData data) {
        this.receiver = receiver;
        this.wrapped = wrapped;
        this.isKept = data.hasHistory();
        this.last = data.time();
        this.isOwed = receiver != null;
    }

    /** Returns whether the receiver has not yet been told the time, or that the group has none. Any thread. */
    boolean isOwed() {
        return isOwed;
    }

    /** Any thread. */
    boolean isNeeded() {
        return receiver != null || !wrapped.isEmpty();
    }

    /** Returns the time of the last command. Members whose code needs no time keep it too, for their next code. */
    Optional<Instant> last() {
        return last;
    }

    /** Comes before each entry, except for those that no state machine gets. */
    void beginEntry(byte[] data) {
        ofEntry = TimedEntry.timeOf(data);
        if (!isKept
                && receiver != null
                && (ofEntry.isPresent() || Proposal.formatIn(data) < ReplicatedState.HISTORY_FORMAT)) {
            receiver.accept(ofEntry);
            // The entry with which the time begins has none itself.
            isOwed = isOwed && ofEntry.isEmpty() && Proposal.formatIn(data) > 0;
        }
    }

    /** Comes after the format has risen. That entry has a time if the time has begun before. */
    void useFormat(int format) {
        if (!isKept && format >= ReplicatedState.HISTORY_FORMAT) {
            isKept = true;
            last = ofEntry;
        }
    }

    /** Comes before each command, migration or split that reaches the state machine. */
    void beginCommand() {
        if (isKept) {
            last = ofEntry.isPresent() ? ofEntry : last;
            tell();
        }
    }

    /** Gives a new object on the heap the last time. A store would keep the effect, which other members lack. */
    void remind() {
        if (last.isPresent()) {
            tell();
        }
    }

    private void tell() {
        if (!wrapped.isEmpty()) {
            wrapped.forEach(store -> store.useTime(last));
        }
        if (receiver != null) {
            receiver.accept(last);
            if (isOwed) {
                isOwed = false;
            }
        }
    }

    static void write(Optional<Instant> time, DataOutputStream out) throws IOException {
        out.writeLong(time.map(Instant::toEpochMilli).orElse(NO_TIME));
    }

    static Optional<Instant> read(DataInputStream in) throws IOException {
        long millis = in.readLong();
        return millis == NO_TIME ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }
}
