package dev.keelraft.host;

import dev.keelraft.ProposalResult;
import dev.keelraft.ProposalResult.Outcome;
import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.TransferResult;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Hands the leadership of this member over: when a client asks for it; when the member is about to stop, so that the group need not wait
 * for an election time-out; and when its disk is full and that of another member is not. Belongs to the host's thread.
 *
 * <p>A leader with a full disk asks the others whether they could accept commands. If none can, it goes on to lead, because an election
 * would only interrupt the reads that it serves.
 */
final class HandOvers {
    private static final Logger LOG = System.getLogger(HandOvers.class.getName());

    /** A proposal that no leader accepts. A member without room refuses it for lack of a leader, and others because it is empty. */
    private static final byte[] QUESTION = {};

    /** Runs something on the host's thread, or loses it. */
    interface Later {
        void run(Runnable task);
    }

    private final Supplier<RawNode> node;
    private final Transport transport;
    private final Later later;
    private final long group;
    private final long id;
    private final int pauseTicks;
    private final Duration patience;

    /** Completes when another member leads; null if no caller waits for that. */
    private @Nullable CompletableFuture<Boolean> awaited;

    private record Gift(long member, long deadlineNanos, CompletableFuture<Void> done) {}

    /** The clients' requests that another member leads. */
    private final List<Gift> gifts = new ArrayList<>();

    /** The ticks since the others were asked whether they have room. */
    private int ticks;

    /** Whether the first answer to the last question is still to come. */
    private boolean isAsking;

    /**
     * Hands nothing over yet.
     *
     * @param pauseTicks the time between two questions: an election time-out
     * @param patience how long an answer may take
     */
    HandOvers(
            Supplier<RawNode> node,
            Transport transport,
            Later later,
            long group,
            long id,
            int pauseTicks,
            Duration patience) {
        this.node = node;
        this.transport = transport;
        this.later = later;
        this.group = group;
        this.id = id;
        this.pauseTicks = pauseTicks;
        this.patience = patience;
    }

    /**
     * Hands over to the member that has most of the log, because this member is about to stop.
     *
     * @param leads whether this member leads
     * @param done completes when another member leads; at once if this member does not lead, or can reach no other one
     */
    void leave(boolean leads, CompletableFuture<Boolean> done) {
        Optional<Status.Peer> best =
                leads ? successors().max(Comparator.comparingLong(Status.Peer::match)) : Optional.empty();
        if (best.isEmpty()) {
            done.complete(false);
            return;
        }
        awaited = done;
        handOverTo(best.get().id());
    }

    /**
     * Hands over to the member that a client has chosen.
     *
     * @param leads whether this member leads
     * @param done completes when the chosen member leads
     */
    void give(boolean leads, long member, long deadlineNanos, CompletableFuture<Void> done) {
        if (leads && member == id) {
            done.complete(null);
            return;
        }
        TransferResult result = leads ? node.get().transferLeadership(member) : TransferResult.NO_LEADER;
        switch (result) {
            case STARTED, IN_PROGRESS -> gifts.add(new Gift(member, deadlineNanos, done));
            case ALREADY_LEADS, FORWARDED, NOT_A_VOTER, NO_LEADER -> fail(done, RequestFailure.CHANGE_REFUSED);
        }
    }

    private static void fail(CompletableFuture<?> done, RequestFailure failure) {
        done.completeExceptionally(new RequestFailedException(failure));
    }

    /** Ends the requests of clients, because the member stops. */
    void stop(RequestFailedException why) {
        gifts.forEach(gift -> gift.done.completeExceptionally(why));
        gifts.clear();
    }

    private Stream<Status.Peer> successors() {
        Status now = node.get().status();
        return now.peers().stream()
                .filter(peer -> peer.id() != id
                        && now.confState().voters().contains(peer.id())
                        && transport.isReachable(peer.id()));
    }

    private void handOverTo(long member) {
        LOG.log(Level.INFO, "group " + group + ": leadership goes to " + Long.toHexString(member));
        node.get().transferLeadership(member);
    }

    /** Returns whether no hand-over is under way. */
    boolean isIdle() {
        return gifts.isEmpty() && (awaited == null || awaited.isDone());
    }

    /** Notes that another member leads. */
    void anotherLeads(long leader) {
        if (awaited != null) {
            awaited.complete(true);
        }
        for (Gift gift : gifts) {
            if (gift.member == leader) {
                gift.done.complete(null);
            } else {
                fail(gift.done, RequestFailure.LEADER_CHANGED);
            }
        }
        gifts.clear();
    }

    /**
     * Lets a tick pass.
     *
     * @param lacksRoom whether this member leads, and accepts no commands because its disk is full
     */
    void tick(boolean lacksRoom, long nowNanos) {
        gifts.removeIf(gift -> {
            boolean isLate = gift.deadlineNanos - nowNanos <= 0;
            if (isLate) {
                fail(gift.done, RequestFailure.TIMEOUT);
            }
            return isLate;
        });
        if (!lacksRoom) {
            ticks = 0;
            isAsking = false;
            return;
        }
        if (ticks++ % pauseTicks == 0) {
            isAsking = true;
            successors().forEach(peer -> ask(peer.id()));
        }
    }

    private void ask(long member) {
        var unused = transport.propose(group, member, QUESTION, patience).whenComplete((answer, failure) -> {
            if (failure == null && hasRoom(answer)) {
                // If this is lost, there will be another question.
                later.run(() -> relieve(member));
            }
        });
    }

    private static boolean hasRoom(ProposalResult answer) {
        return answer.outcome() == Outcome.EMPTY;
    }

    private void relieve(long member) {
        if (isAsking) {
            isAsking = false;
            handOverTo(member);
        }
    }
}
