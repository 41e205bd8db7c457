package dev.keelraft.host.internal.group;

import dev.keelraft.host.internal.disk.ReceivedSnapshot.Arrived;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.protocol.SnapshotRequest;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.model.Entry;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gets the state for a member whose store is behind its released log: the store was deleted, or is an old copy, or its
 * sync has failed. A member that has given its state up gets it in the same way. Belongs to the loop thread.
 *
 * <p>The log is whole, so the member continues to store entries and to vote. It executes nothing, and serves no client.
 * It asks the leader for a snapshot, which the kernel would never do, as the log lacks nothing. When that has arrived,
 * the member passes over the commands up to its index, and takes its state.
 */
final class MissingState {
    private final GroupContext context;
    private final GroupView view;
    private final Storing storing;

    /** Up to this index, a snapshot has the effects of the commands. */
    private long covered;

    /** The snapshot that waits for the entries before it. */
    private @Nullable Arrived<ReplicatedState> kept;

    private int pauseTicks;

    MissingState(GroupContext context, GroupView view, Storing storing) {
        this.context = context;
        this.view = view;
        this.storing = storing;
        // The leader must first hear of another engine, or it would send a snapshot in vain.
        this.pauseTicks = context.applied().objection().isPresent() ? 3 : 0;
    }

    /** Lets a tick pass. */
    void tick() {
        pauseTicks = Math.max(0, pauseTicks - 1);
        if (pauseTicks == 0 && kept == null && LeaderCalls.canPropose(context, view)) {
            pauseTicks = context.timing().electionTicks();
            byte[] request =
                    new SnapshotRequest(context.member(), context.applied().index()).encode();
            var _ = LeaderCalls.propose(context, view, request, context.timing().election());
        }
    }

    /** Notes a snapshot, before the kernel sees it. If the kernel wants it too, it waits for the entries before it. */
    void arrives(Arrived<ReplicatedState> snapshot) {
        covered = Math.max(covered, snapshot.snapshot().index());
    }

    /** Returns whether the member can pass over the command of an entry. */
    boolean covers(Entry entry) {
        // The kernel campaigns only when it has applied all changes of the members.
        return entry.index() <= covered || view.mayCampaign();
    }

    /** Takes a snapshot that the kernel does not want. */
    void keep(Arrived<ReplicatedState> snapshot) {
        if (kept == null && snapshot.snapshot().index() >= context.applied().index()) {
            kept = snapshot;
        } else {
            storing.dismiss(snapshot);
        }
    }

    /** Returns the snapshot if the member has come to its place in the log. This object has done its work then. */
    Optional<Arrived<ReplicatedState>> due() {
        return Optional.ofNullable(kept)
                .filter(snapshot ->
                        snapshot.snapshot().index() == context.applied().index());
    }

    /** Ends, because the kernel has installed a snapshot. */
    void end() {
        if (kept != null) {
            storing.dismiss(kept);
        }
    }
}
