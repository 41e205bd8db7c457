package dev.keelraft.example.kv;

import com.google.protobuf.ByteString;
import dev.keelraft.example.kv.wire.Result;
import java.util.List;
import org.pcollections.TreePSet;

/**
 * A lease of a client. When it ends, its keys are deleted.
 *
 * @param grant distinguishes leases whose clients have chosen the same id, one after the other; 0 if the server has chosen the id
 * @param ttl after how many seconds without a renewal it ends
 * @param renewals how often it was renewed
 * @param attached the keys that were last written with this lease
 * @param commands the results of the client's commands that are executed once
 */
public record Lease(long id, long grant, long ttl, long renewals, TreePSet<Key> attached, Session commands) {
    /** The approximate memory of a lease without its keys. */
    static final long BYTES = 160;

    /** The approximate memory of a key that is attached. */
    static final long KEY_BYTES = 40;

    /** The maximum number of results of a client. */
    private static final int MAX_RESULTS = 1000;

    /** The maximum memory of the results of a client. All of them are in one record of a snapshot. */
    private static final long MAX_RESULT_BYTES = 4L << 20;

    /** Most leases have no commands. They share this object, and that for no keys: there may be very many leases. */
    static final Session NO_COMMANDS = Session.open(0, 0);

    private static final TreePSet<Key> NO_KEYS = TreePSet.empty();

    static Lease granted(long id, long grant, long ttl) {
        return of(id, grant, ttl, 0, NO_COMMANDS);
    }

    /** Returns a lease without keys. */
    static Lease of(long id, long grant, long ttl, long renewals, Session commands) {
        return new Lease(id, grant, ttl, renewals, NO_KEYS, commands);
    }

    Lease renewed() {
        return new Lease(id, grant, ttl, renewals + 1, attached, commands);
    }

    Lease with(Key key) {
        return new Lease(id, grant, ttl, renewals, attached.plus(key), commands);
    }

    Lease without(Key key) {
        return new Lease(id, grant, ttl, renewals, attached.minus(key), commands);
    }

    Lease with(Session newer) {
        return new Lease(id, grant, ttl, renewals, attached, newer);
    }

    /** Returns whether there is room for the result of a command. As in a session, there always is for the first that is missing. */
    static boolean hasRoomFor(Session commands, long number, Result result) {
        return number == Math.max(1, commands.acknowledgedBelow())
                || (commands.results().size() < MAX_RESULTS
                        && commands.resultBytes() + Session.bytesOf(result) <= MAX_RESULT_BYTES);
    }

    /** Returns the approximate memory of the lease, without its keys. */
    long bytes() {
        return BYTES + commands.resultBytes();
    }

    /** Returns the keys, in their order. */
    public List<ByteString> keys() {
        return attached.stream().map(Key::text).toList();
    }
}
