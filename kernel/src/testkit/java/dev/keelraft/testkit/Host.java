package dev.keelraft.testkit;

import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.model.Message;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One process of a member: the loop around a {@link RawNode} that is under test. Its {@link Site} gives it a log, a
 * network and a clock. All calls come on one thread, in virtual time, and must return without waiting: what takes time
 * is requested from the site, which calls back. A crash is not announced: the simulator drops the object, and its
 * callbacks are never called.
 *
 * <p>{@link SerialHost} and {@link PipelinedHost} are the default hosts.
 */
public interface Host {
    /** Handles a tick of this member's clock. */
    void tick();

    /**
     * Handles ticks of this member's clock, as that many calls of {@link #tick} do. Some processes get all their ticks
     * in this way.
     *
     * @return how many of the next ticks the simulator may leave out, see {@link RawNode#quietTicks}. It makes up for
     *     them with this method, before any other call or callback
     */
    default int passTicks(int count) {
        for (int i = 0; i < count; i++) {
            tick();
        }
        return 0;
    }

    /** Handles a message of another member. If it is a snapshot, its file has arrived too. */
    void step(Message message);

    /**
     * Handles a snapshot that another member has sent with {@link Site#sendSnapshot}.
     *
     * @param state the content of its file; ignored by default
     */
    default void stepSnapshot(Message message, byte[] state) {
        step(message);
    }

    /** Handles a packet that another member has sent with {@link Site#sendPacket}. */
    default void receivePacket(long from, byte[] packet) {
        throw new UnsupportedOperationException(
                getClass().getName() + " must implement receivePacket, because hosts call Site.sendPacket");
    }

    /**
     * Executes a command of a client. A client that got no answer sends the same command again, here or to another
     * member: the state machine must recognize it.
     */
    void submit(byte[] command, Reply reply);

    /**
     * Serves a linearizable read of a client.
     *
     * @param lease whether the leader may answer by its lease
     */
    void query(byte[] question, boolean lease, Reply reply);

    /** Calls the node directly. The host then handles the node's Readys, as after any other call. */
    void tell(Consumer<RawNode> call);

    /**
     * Returns the status of the node for the picture of a run. Unlike {@link #tell}, this must not have any effect on
     * the host. If the result is empty, the picture shows what can be derived from the log and the messages.
     */
    default Optional<Status> status() {
        return Optional.empty();
    }

    /**
     * Checks what must hold in the end, and reports it with {@link Site#violated}. Each member gets this call once: when the
     * faults are over, the clients have stopped, and all members have applied all entries. If hosts propose by a timer, the entries of
     * the last election timeout may still be on their way. Other calls may follow.
     */
    default void checkAtEnd() {}

    /** Tells the client the outcome; the host calls at most one method, once. */
    interface Reply {
        /** Ignores the outcome. */
        Reply IGNORED = new Reply() {
            @Override
            public void done(byte[] answer) {}

            @Override
            public void refused(long leader) {}
        };

        /** Reports that the request was executed, with its result. */
        void done(byte[] answer);

        /**
         * Reports that this member will not execute the request. An earlier attempt may still have been executed.
         *
         * @param leader the member to try next, or 0
         */
        void refused(long leader);
    }

    /** Starts hosts. */
    @FunctionalInterface
    interface Factory {
        /** Creates the loop, with a node that is bootstrapped, joins, or is restarted from the site's log. */
        Host start(Site site);
    }
}
