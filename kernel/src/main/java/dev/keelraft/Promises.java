package dev.keelraft;

import dev.keelraft.model.Message;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Ready#messagesAfterPersist()} that wait for a sync which the storage counts. A host that reads them before
 * that sync could send them too early, and a power loss would then undo a vote or an acknowledgement (thesis 3.8).
 *
 * <p>The node cannot tell that host from one that only copies the messages, and sends them late. So it refuses neither:
 * such a host finds this list empty, and gets the messages with the Ready after its confirmation.
 */
final class Promises extends AbstractList<Message> implements RandomAccess {
    private final List<Message> messages;
    private final Storage storage;
    private final long neededSyncs;

    /** The first read decides, on whatever thread, so that the list never seems to change. */
    private volatile @Nullable List<Message> shown;

    Promises(List<Message> messages, Storage storage, long neededSyncs) {
        this.messages = messages;
        this.storage = storage;
        this.neededSyncs = neededSyncs;
    }

    @Override
    public Message get(int index) {
        return shown().get(index);
    }

    @Override
    public int size() {
        return shown().size();
    }

    private List<Message> shown() {
        List<Message> list = shown;
        if (list == null) {
            long synced = storage.syncedReadys();
            list = synced >= 0 && synced < neededSyncs ? List.of() : messages;
            shown = list;
        }
        return list;
    }

    /** Returns the messages that the host has not got, because it has read this list before the sync. */
    List<Message> withheld() {
        List<Message> list = shown;
        return list != null && list.isEmpty() ? messages : List.of();
    }
}
