package dev.keelraft.host.tcp;

import dev.keelraft.host.transport.Throttle;
import dev.keelraft.host.transport.Traffic.Drop;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** The snapshots that are being received, bounded in number. */
final class SnapshotReceivers {
    /** One transfer, whatever connections it needs. */
    private record Key(long member, long process, long transfer) {}

    private final Context context;
    private final Throttle throttle;
    private final LongPredicate isMember;
    private final Map<Key, SnapshotReceiver> receivers = new HashMap<>();

    /**
     * Creates the set.
     *
     * @param isMember whether a member may still be heard
     */
    SnapshotReceivers(Context context, LongPredicate isMember) {
        this.isMember = isMember;
        this.context = context;
        throttle = new Throttle(context.options.maxSnapshotBytesPerSecond);
    }

    /**
     * Receives a snapshot over a connection, and closes the connection. If the transfer has begun over an earlier
     * connection, the thread that has begun it continues.
     */
    void accepted(Connection connection, Hello hello) {
        try {
            connection.timeout(context.options.snapshotTimeout.toMillis());
            connection.greet(context.hello(hello.from(), Hello.SNAPSHOT, Hello.RECEIPTS));
            SnapshotOffer offer = SnapshotOffer.read(context, connection.in);
            Key key = new Key(hello.from(), hello.process(), offer.transfer());
            SnapshotReceiver begun =
                    new SnapshotReceiver(context, throttle, isMember, offer.check(context, hello.from()), hello);
            SnapshotReceiver receiver = add(key, begun);
            if (receiver == null) {
                connection.out.empty(FrameType.BUSY);
                connection.out.flush();
                connection.close();
            } else if (receiver == begun) {
                try {
                    receiver.run(connection);
                } finally {
                    remove(key);
                }
            } else {
                receiver.continueWith(connection);
            }
        } catch (MalformedFrameException e) {
            context.traffic.drop(Drop.MALFORMED, 1);
            context.log.warn("Refused a snapshot of member " + Hello.name(hello.from()) + ": " + e.getMessage());
            connection.close();
        } catch (IOException e) {
            // The sender tries again.
            connection.close();
        }
    }

    /** Returns the receiver of a transfer: the new one, or the one that has begun it; null if there are too many. */
    private synchronized @Nullable SnapshotReceiver add(Key key, SnapshotReceiver begun) {
        SnapshotReceiver existing = receivers.get(key);
        if (existing != null) {
            return existing;
        }
        // The host may take only one snapshot at a time, and the sender of an interrupted one may never return.
        boolean isMakingSpace = false;
        for (SnapshotReceiver other : receivers.values()) {
            isMakingSpace |= other.endIfSilent();
        }
        if (isMakingSpace || receivers.size() >= context.options.maxSnapshotsReceived) {
            return null;
        }
        receivers.put(key, begun);
        return begun;
    }

    private synchronized void remove(Key key) {
        receivers.remove(key);
    }
}
