package dev.keelraft;

import java.util.EnumSet;

/** What the search of small cases needs of a node beyond its API. */
public final class NodeProbe {
    private NodeProbe() {}

    /** Returns the term of an entry, durable or not, or a negative number if the entry is compacted. */
    public static long term(RawNode node, long index) {
        return node.raft().log().term(index);
    }

    /** Sets the ticks that the election timer has counted. The node does not react until its next call. */
    public static void setElapsedTicks(RawNode node, int ticks) {
        node.raft().timer().restart();
        node.raft().timer().tick(ticks);
    }

    /** Throws if the node's log or its view of the peers is inconsistent. */
    public static void checkInvariants(RawNode node) {
        node.raft().checkInvariants();
    }

    /** Makes a node behave as one of etcd's library. */
    public static void turnDeviationsOff(RaftConfig.Builder settings) {
        settings.deviations(EnumSet.noneOf(Deviation.class));
    }

    /** Returns by how much a rescue raises the term. */
    public static long termsOfRescue() {
        return ForcedConfiguration.TERMS_SKIPPED;
    }
}
