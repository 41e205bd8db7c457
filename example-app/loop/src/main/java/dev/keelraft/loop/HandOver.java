package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Transfers the leadership to the best voter, and to the next best one if that fails. */
final class HandOver {
    private static final int MAX_TIMEOUTS = 3;

    private final List<CompletableFuture<Boolean>> results = new ArrayList<>();
    private final Set<Long> tried = new HashSet<>();
    private final RawNode node;
    private final Peers peers;
    private final int electionTicks;
    private long ticksLeft;

    HandOver(RawNode node, Peers peers, int electionTicks) {
        this.node = node;
        this.peers = peers;
        this.electionTicks = electionTicks;
    }

    void begin(CompletableFuture<Boolean> result) {
        if (results.isEmpty() && node.leader() != peers.self) {
            result.complete(true);
            return;
        }
        ticksLeft = results.isEmpty() ? (long) MAX_TIMEOUTS * electionTicks : ticksLeft;
        results.add(result);
    }

    void tick() {
        if (!results.isEmpty() && --ticksLeft == 0) {
            end(node.leader() != peers.self);
        }
    }

    /** Without a leader it waits, because the successor may need this member's vote. So it does for the outcomes of its proposals. */
    void proceed(boolean hasProposals) {
        if (results.isEmpty() || node.leader() == 0) {
            return;
        }
        Status status = node.status();
        if (node.leader() != peers.self) {
            if (!hasProposals) {
                end(true);
            }
        } else if (status.transferTarget() == 0) {
            status.peers().stream()
                    .filter(peer -> peer.id() != peers.self
                            && status.confState().voters().contains(peer.id()))
                    .filter(peer -> peers.links.silentTicks(peer.id()) < electionTicks && !tried.contains(peer.id()))
                    .max(Comparator.comparingLong(peers.links::reached)
                            .thenComparingLong(peer -> -peers.links.silentTicks(peer.id())))
                    .ifPresentOrElse(
                            best -> {
                                tried.add(best.id());
                                node.transferLeadership(best.id());
                            },
                            () -> end(false));
        }
    }

    void end(boolean hasLeft) {
        results.forEach(result -> result.complete(hasLeft));
        results.clear();
        tried.clear();
    }
}
