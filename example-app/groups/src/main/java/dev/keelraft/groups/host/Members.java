package dev.keelraft.groups.host;

import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The members of a group at its applied index. This is all the state of a move, so each leader can continue it.
 *
 * @param highestSerial of all members that the group has ever had
 * @param leaving the voter that the learner is to replace, or 0
 */
record Members(ConfState state, long highestSerial, long leaving) {
    static final Members NONE = new Members(ConfState.EMPTY, 0, 0);
    private static final int DATA_BYTES = 2 * Long.BYTES;

    static Members of(Snapshot snapshot) {
        ByteBuffer data =
                ByteBuffer.wrap(snapshot.data().length == DATA_BYTES ? snapshot.data() : new byte[DATA_BYTES]);
        return new Members(snapshot.confState(), data.getLong(), data.getLong());
    }

    byte[] snapshotData() {
        return ByteBuffer.allocate(DATA_BYTES)
                .putLong(highestSerial)
                .putLong(leaving)
                .array();
    }

    /** Returns the change that begins a move. */
    static ConfChange addLearner(long learner, long leaving) {
        var change = new ConfChange.Change(ConfChange.ChangeType.ADD_LEARNER, learner);
        byte[] context = ByteBuffer.allocate(Long.BYTES).putLong(leaving).array();
        return ConfChange.of(ConfChange.Transition.AUTO, List.of(change), context);
    }

    Members after(Entry change, ConfState next) {
        byte[] context = ConfChange.decode(change).map(ConfChange::context).orElse(new byte[0]);
        long named = context.length == Long.BYTES ? ByteBuffer.wrap(context).getLong() : leaving;
        long serial = next.learners().stream().mapToLong(Ids::serial).reduce(highestSerial, Math::max);
        return new Members(next, serial, next.learners().isEmpty() ? 0 : named);
    }

    LongStream all() {
        return Stream.of(state.voters(), state.votersOutgoing(), state.learners())
                .flatMap(List::stream)
                .mapToLong(Long::longValue)
                .distinct();
    }

    boolean contains(long member) {
        return all().anyMatch(each -> each == member);
    }

    /** Returns the voter of a process, or 0. */
    long voterAt(long process) {
        for (long voter : state.voters()) {
            if (Ids.process(voter) == process) {
                return voter;
            }
        }
        return 0;
    }

    /** Returns the learner of a move, or 0. */
    long learner() {
        return leaving == 0 || state.learners().isEmpty() ? 0 : state.learners().get(0);
    }
}
