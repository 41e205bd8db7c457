package dev.keelraft.multiraft.internal.loop;

import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Finds out whether this process serves any of its groups. An idle group serves, and so does a process without groups that has found its cluster. */
final class Readiness {
    /** After so many election timeouts, a failover has ended. */
    private static final int GRACE_TIMEOUTS = 3;

    private final Clock clock;
    private final FailureDetector detector;
    private final Groups groups;
    private final BooleanSupplier isOfCluster;

    /** It has not served since its start. */
    private long servedTick = Long.MIN_VALUE;

    /** The group that has served last. It probably still does. */
    private @Nullable Group example;

    Readiness(Clock clock, FailureDetector detector, Groups groups, BooleanSupplier isOfCluster) {
        this.isOfCluster = isOfCluster;
        this.clock = clock;
        this.detector = detector;
        this.groups = groups;
    }

    void check() {
        if (example == null || !serves(example)) {
            example = groups.all().stream().filter(this::serves).findFirst().orElse(null);
        }
        if (example != null || (groups.count() == 0 && isOfCluster.getAsBoolean())) {
            servedTick = clock.now();
        }
    }

    private boolean serves(Group group) {
        return group.isMember()
                && hasState(group)
                && !group.requests.failsReads(group.state.index())
                && (group.leads() ? leadsMajority(group) : hasLeader(group));
    }

    /** A leader that waits to apply its own removal can win elections again and again, but applies nothing. */
    private boolean leadsMajority(Group leader) {
        return leader.hasAppliedItsTerm() && detector.hasQuorum(leader.members());
    }

    /** A member that has missed its removal can win elections again and again, but confirms no read. */
    private boolean hasLeader(Group follower) {
        return follower.members().contains(follower.leader()) && !detector.isDown(follower.leader());
    }

    private boolean hasState(Group group) {
        return !group.isCatalog() && !group.hasEnded() && !group.state.hangs();
    }

    /** Returns why it has served no group for a while, and whether a restart helps. */
    Optional<String> problem() {
        check();
        if (servedTick > clock.now() - (long) GRACE_TIMEOUTS * clock.timeout) {
            return Optional.empty();
        }
        String cause;
        if (groups.count() > 0 && groups.all().stream().noneMatch(this::hasState)) {
            cause = "each state has failed or hangs. See the log, and mend the cause. A restart then helps";
        } else if (detector.running().isEmpty()) {
            cause =
                    "it reaches no other process. See its log. A restart helps only if its address, its certificate or its directory is wrong";
        } else {
            cause = "it follows no leader that has a majority. A restart does not help: check the other voters";
        }
        return Optional.of("the process serves none of its " + groups.count() + " groups: " + cause);
    }
}
