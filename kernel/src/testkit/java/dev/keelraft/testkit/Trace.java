package dev.keelraft.testkit;

import dev.keelraft.model.Message;
import dev.keelraft.testkit.Recording.Mark;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The events of a run: always as a hash, which is equal only for equal runs, and on request as a recording. */
final class Trace {
    private final SimulatedCluster cluster;
    private final @Nullable Recording recording;
    private long hash = 0x6b65656c;

    Trace(SimulatedCluster cluster, boolean recorded) {
        this.cluster = cluster;
        this.recording = recorded ? new Recording(cluster) : null;
        if (recording != null) {
            cluster.queue().afterEach(recording::look);
        }
    }

    long hash() {
        return hash;
    }

    /** Returns the recording, or null if the run is not recorded. */
    @Nullable
    Recording recording() {
        return recording;
    }

    private void mix(int what, long a, long b, long c) {
        hash = Dice.mix(hash * 31 + what + cluster.queue().now());
        hash = Dice.mix(hash ^ a * 0x9e3779b97f4a7c15L ^ b * 0xc2b2ae3d27d4eb4fL ^ c);
    }

    private void mark(Mark mark, long member, String text) {
        if (recording != null) {
            recording.mark(mark, member, text);
        }
    }

    void sent(Message message) {
        mix(message.type().name().hashCode(), message.from(), message.to(), message.term());
    }

    /** Records that a message is on its way, and returns its number for {@link #lost}. */
    int leaves(Message message, long millis) {
        return recording == null ? 0 : recording.sent(message, millis);
    }

    void arrived(Message message) {
        mix(101, message.from(), message.to(), message.term());
    }

    void lost(Message message, int number) {
        mix(102, message.from(), message.to(), message.term());
        if (recording != null) {
            recording.lost(number);
        }
    }

    void started(long member) {
        mix(103, member, 0, 0);
        mark(Mark.START, member, "starts");
    }

    void stopped(long member, boolean power) {
        mix(104, member, power ? 1 : 0, 0);
        mark(power ? Mark.POWER_LOSS : Mark.STOP, member, power ? "loses power" : "stops");
    }

    void leads(long member, long term) {
        mix(105, member, term, 0);
        if (recording != null) {
            recording.leads(member, term);
        }
    }

    void committed(long member, long index) {
        mix(106, member, index, 0);
        mark(Mark.COMMIT, member, Long.toString(index));
    }

    void synced(long member, long index) {
        mix(107, member, index, 0);
    }

    void applied(long member, long index) {
        mix(108, member, index, 0);
    }

    /** Records a fault of one member or, with 0, of several. */
    void fault(Fault fault, long member, Supplier<String> description) {
        mix(109, fault.kind().name().hashCode(), fault.member(), fault.other());
        if (recording != null) {
            long millis = fault.kind().lasts() ? fault.millis() : 0;
            recording.mark(Mark.FAULT, fault.at(), fault.at() + millis, member, description.get());
        }
    }

    void violation(String text) {
        if (recording != null) {
            recording.look();
        }
        mark(Mark.VIOLATION, 0, text);
    }
}
