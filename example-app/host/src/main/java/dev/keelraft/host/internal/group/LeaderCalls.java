package dev.keelraft.host.internal.group;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.model.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Sends a follower's proposals, but only to the process that it follows. A proposal has no term or index, so the leader
 * of another cluster would accept it. Only on the loop thread.
 */
final class LeaderCalls {
    private LeaderCalls() {}

    /** Returns whether {@link #propose} would send a proposal now. */
    static boolean canPropose(GroupContext context, GroupView view) {
        return isConnected(context, view)
                && !context.host().greetings().isReplaced(view.leader(), view.leaderGreeting());
    }

    /** Sends a proposal and passes its future to {@code whenSent}, or returns false. */
    static boolean propose(
            GroupContext context,
            GroupView view,
            byte[] data,
            Duration timeout,
            Consumer<CompletableFuture<ProposalResult>> whenSent) {
        Runnable send =
                () -> whenSent.accept(context.transport().propose(context.group(), view.leader(), data, timeout));
        return isConnected(context, view)
                && context.host().greetings().runUnlessReplaced(view.leader(), view.leaderGreeting(), send);
    }

    /* Without a connection, the transport may keep the proposal for whichever process connects first. */
    private static boolean isConnected(GroupContext context, GroupView view) {
        return view.leader() != NodeId.NONE
                && !view.leads()
                && context.transport().isReachable(view.leader());
    }
}
