package dev.keelraft.multiraft.internal.loop;

import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Lets only one of the processes that are safe to stop do so. Each claims the turn in its pings, and has it once all others
 * know that, and none has a claim. Of two rivals, one thus sees the other. The higher id gives way.
 */
final class StopTurn {
    private final int self;
    private final FailureDetector detector;
    private final Pings pings;
    private boolean claims;

    StopTurn(long store, FailureDetector detector, Pings pings) {
        self = Ids.process(store);
        this.detector = detector;
        this.pings = pings;
    }

    /** Renews or withdraws the claim. Returns whether this process has the turn. It then keeps its claim, and stops. */
    boolean claim(boolean wants) {
        List<Integer> others = detector.running().stream().map(Ids::process).toList();
        claims = wants && others.stream().noneMatch(other -> other < self && pings.claimsStop(other));
        return claims && others.stream().allMatch(other -> pings.knowsClaim(other) && !pings.claimsStop(other));
    }

    /** Returns these flags of a ping, with any claim. */
    Set<Packet.Flag> addTo(Set<Packet.Flag> flags) {
        Set<Packet.Flag> all = claims ? EnumSet.of(Packet.Flag.CLAIMS_STOP) : EnumSet.noneOf(Packet.Flag.class);
        all.addAll(flags);
        return all;
    }
}
