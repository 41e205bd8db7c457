package dev.keelraft.loop;

import dev.keelraft.RawNode;

/**
 * Tells a member of a removal that it has missed: no leader sends it that entry any more. The receiver needs no trust in the sender's
 * term. It was a member at its own applied index, and is none at the sender's, which is not lower.
 */
final class Removals {
    private final RawNode node;
    private final Peers peers;
    private final Progress progress;
    private final int electionTicks;

    /** A member that still gets entries first has an election timeout to apply its removal. Negative without a notice. */
    private long ticksSinceNotice = -1;

    Removals(RawNode node, Peers peers, Progress progress, int electionTicks) {
        this.node = node;
        this.peers = peers;
        this.progress = progress;
        this.electionTicks = electionTicks;
    }

    /** Only a voter with a leader tells it, so that the group no longer needs the removed member's vote. */
    void note(Packet packet) {
        if (!progress.hasMember(packet.from())
                && packet.applied() > 0
                && packet.applied() < progress.index
                && node.leader() != 0
                && progress.term == node.term()
                && progress.members.voters().contains(peers.self)) {
            peers.links.send(packet.from(), new Packet.Removal());
        }
    }

    void receive(Packet notice) {
        if (progress.hasMember(peers.self) && notice.applied() > progress.index) {
            ticksSinceNotice = Math.max(0, ticksSinceNotice);
        }
    }

    void tick() {
        ticksSinceNotice += ticksSinceNotice < 0 ? 0 : 1;
    }

    /** Returns whether this member is removed, and has nothing left to do. */
    boolean isRemoved() {
        return (!progress.isApplying && node.isRemoved()) || ticksSinceNotice > electionTicks;
    }
}
