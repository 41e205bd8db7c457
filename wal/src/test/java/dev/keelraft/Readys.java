package dev.keelraft;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.model.SoftState;
import java.util.List;

/** Creates Readys from the data that a log stores of them; otherwise only the kernel can create Readys. */
public final class Readys {
    private Readys() {}

    /** Returns a Ready with these parts, and nothing else. */
    public static Ready of(HardState hardState, Snapshot snapshot, List<Entry> entries) {
        SoftState softState = new SoftState(NodeId.NONE, RaftRole.FOLLOWER);
        Ready.Context context =
                new Ready.Context(null, softState, 0, false, !snapshot.isNone(), snapshot, List.of(), List.of(), null);
        return new Ready(context, 0, 0, hardState, entries, List.of(), List.of(), List.of(), null);
    }
}
