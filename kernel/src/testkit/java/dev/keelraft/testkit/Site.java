package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.function.Consumer;

/**
 * The environment that the simulator provides to a {@link Host}: a log, a network, a clock, and an observer to which
 * the host reports what it has applied.
 */
public interface Site {
    /** Returns the configuration of the node. */
    RaftConfig config();

    /** Returns the member's log, as earlier processes have left it. */
    HostLog log();

    /**
     * Returns an empty state machine. The simulator watches its calls, so use it only through the interface. Report each
     * applied entry with {@link #applied} before control returns to the simulator.
     */
    StateMachine machine();

    /**
     * Returns the initial members with which the group is bootstrapped, including this member; empty for a member that
     * joins later. Needed only at the first start.
     */
    List<Long> founders();

    /** Returns the number of applied entries after which a snapshot is due. */
    int snapshotEntries();

    /**
     * Returns what the host should do where the documentation leaves a choice. A host may ignore this: then its own
     * choices are tested.
     */
    default HostChoices choices() {
        return HostChoices.CAREFUL;
    }

    /** Returns how long it takes to apply entries, in milliseconds, for loops that apply asynchronously. */
    long applyMillis();

    /** Sends a message. It may be lost, duplicated, delayed or reordered. */
    void send(Message message);

    /**
     * Sends an {@code INSTALL_SNAPSHOT} message with the content of its file, as a transport does. The receiver gets both
     * in {@link Host#stepSnapshot}. The host must pass the outcome to {@link dev.keelraft.RawNode#reportSnapshot}, and the
     * simulator checks that. For a snapshot that is sent with {@link #send}, the simulator makes that call itself.
     *
     * @param arrived is told once whether the snapshot has arrived
     */
    default void sendSnapshot(Message message, byte[] state, Consumer<Boolean> arrived) {
        throw new UnsupportedOperationException(
                getClass().getName() + " must pass sendSnapshot on to the simulator's site");
    }

    /**
     * Sends a message that has nothing to do with the group of this member, for hosts that run other groups too. The
     * network treats it like any other message, and the simulator draws no conclusions from it.
     */
    default void sendOther(Message message) {
        send(message);
    }

    /**
     * Sends a packet in the host's own format, for hosts that run several groups. The network loses, repeats, delays and
     * reorders it as a whole, and passes it to {@link Host#receivePacket}. Each packet that arrives counts as {@link
     * #heardWhileResting}. The receiver may drop a packet that is repeated or overtaken, or whose sender has restarted
     * since.
     *
     * @param messages the messages of the checked group in the packet, which the simulator judges. A host that repeats
     *     a message in a later packet must pass the same object. The simulator judges a copy as a new message
     * @param arrived is told once whether the packet has arrived. The host must report snapshots to its nodes itself
     */
    default void sendPacket(long to, byte[] packet, List<Message> messages, Consumer<Boolean> arrived) {
        throw new UnsupportedOperationException(
                getClass().getName() + " must pass sendPacket on to the simulator's site");
    }

    /**
     * Reports that the host has heard from the process of another member while the group is
     * {@linkplain dev.keelraft.RawNode#rest quiescent} by agreement of its members. A quiescent leader gets no answers,
     * so the simulator counts these reports instead.
     */
    default void heardWhileResting(long member) {}

    /**
     * Stores a Ready after all earlier writes: calls {@link HostLog#append}, and {@link HostLog#sync} if
     * {@link Ready#mustSync()}.
     *
     * @param then called when the Ready is stored
     */
    void write(Ready ready, Runnable then);

    /**
     * Stores a snapshot of the application after all earlier writes, and compacts the log.
     *
     * @param snapshot the snapshot; its data is the whole state
     * @param compactTo the last entry that is no longer needed; at most the snapshot's index
     * @param then called when the snapshot is stored
     */
    void saveSnapshot(Snapshot snapshot, long compactTo, Runnable then);

    /**
     * Announces that a Ready is about to be appended, by a host that writes its log itself instead of calling
     * {@link #write}. From now on the Ready may be on the disk. If the machine crashes at this point, this method
     * throws and does not return; so do {@link #saves} and {@link #synced}.
     */
    void appends(Ready ready);

    /** Calls back after the time of one disk operation. For hosts that write their log themselves. */
    void disk(Runnable then);

    /**
     * Announces that a snapshot is about to be stored and the log to be compacted. For hosts that write their log
     * themselves.
     */
    void saves(Snapshot snapshot, long compactTo);

    /** Reports that everything announced so far is durable. For hosts that write their log themselves. */
    void synced();

    /**
     * Reports that the last announced write did not happen because the disk was full. Each further call reports this
     * for the write before. For hosts that write their log themselves.
     */
    void undone();

    /** Returns the virtual time, in milliseconds since the run began. All members have the same. */
    default long millis() {
        throw new UnsupportedOperationException(getClass().getName() + " must pass millis on to the simulator's site");
    }

    /** Calls back after a time, in milliseconds. With 0, the call comes after the inputs that are already due, as on an executor. */
    void later(long millis, Runnable then);

    /** Reports an applied entry. Hosts report entries of all types, in order. */
    void applied(Entry entry);

    /** Reports the members after a configuration change was applied or rejected at an index. */
    void configured(long index, ConfState members);

    /**
     * Reports that the host is about to request a read from the node. For hosts that call this and {@link #confirms},
     * reads are checked more strictly than by the clients' results alone.
     *
     * <p>A host that uses {@link dev.keelraft.RawNode#confirmableIndex} calls this when a read arrives, and again
     * whenever it takes an index for the read, or passes the read to {@code readIndex}. It also calls {@link
     * #confirmsTerm}.
     *
     * @param number the host's number for this read, unique within the process
     * @param policy the policy of the read
     * @param ledTerm the term that the node leads now; 0 if it does not lead
     */
    default void asks(long number, ReadPolicy policy, long ledTerm) {}

    /**
     * Reports that the node has answered a read.
     *
     * @param number the number given to {@link #asks}
     * @param index the applied index from which on the read may be served
     */
    default void confirms(long number, long index) {}

    /**
     * Reports that {@link dev.keelraft.RawNode#confirmsTerm} has returned true for the question of a leader. Call this
     * before the answer leaves. The simulator cannot see such answers in the host's packets.
     */
    default void confirmsTerm(long term) {}

    /** Reports that the state machine was restored from a snapshot. */
    void restored(Snapshot snapshot);

    /**
     * Announces that the host deletes the log of this member, because its node {@linkplain
     * dev.keelraft.RawNode#isRemoved is removed}. Report the removal with {@link #configured} first. The process may
     * continue to run, but the simulator never starts the member again.
     */
    default void deletes() {}

    /**
     * Ends the run, because the host has broken a promise of its own. This call returns, so no future can swallow the failure.
     *
     * @param rule the name of the promise. Shrinking keeps a run only if it breaks the same one
     */
    default void violated(String rule, String what) {
        throw new UnsupportedOperationException(
                getClass().getName() + " must pass violated on to the simulator's site");
    }
}
