package dev.keelraft.loop.internal;

import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;

/** The events that the simulator judges. The loop reports them to a transport that implements this. */
public interface Observer {
    default void started(RawNode node) {}

    /** The next packet has this message, or the last chunk of its snapshot. */
    default void sends(Message message) {}

    default void appends(Ready ready) {}

    /** The snapshot may be in the log already. */
    default void saves(Snapshot snapshot, long releaseIndex) {}

    default void savesCapture(long index) {}

    default void synced() {}

    default void applied(Entry entry) {}

    default void configured(long index, ConfState members) {}

    /** The next job for the disk restores the machine. */
    default void restores() {}

    default void restored(Snapshot snapshot) {}

    /** Reports an election, a snapshot or a change of the members. */
    default void logs(String line) {
        System.getLogger("dev.keelraft.loop").log(System.Logger.Level.INFO, line);
    }

    default void stopped() {}

    default void failed(Throwable cause) {}
}
