package dev.keelraft.multiraft;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** One process at one moment. Only the library implements this. */
public interface Status {
    /** What can hold for a group that has a member on this process. */
    enum Condition {
        /** This process leads it. */
        LEADING,
        /** It is not quiescent. */
        AWAKE,
        /** The member knows no leader. */
        LEADERLESS,
        /** A voter is down, lost, stopped or removed. */
        LACKING_VOTER,
        /** Its members are not yet as a request wants them. */
        MOVING,
        /** A command or a query has waited for its state in the database for over an election timeout. */
        LAGGING,
        /** The member has stopped until the next start, because its state has thrown an exception. */
        STOPPED
    }

    /**
     * Returns why this process serves nothing, and whether a restart helps. It waits for the founders, its disk is full or
     * hangs, it has no file descriptor, or it is closing. Or it has groups, and has served none of them since its start or for three election
     * timeouts. A readiness probe should call {@link MultiRaft#problem}, which is cheaper.
     */
    Optional<String> problem();

    /**
     * Returns why this process cannot create or remove groups, or release a machine, and the way out. The catalog of the
     * groups has had no majority for three election timeouts. The groups serve meanwhile.
     */
    default Optional<String> catalogProblem() {
        return Optional.empty();
    }

    /** Returns the <i>store</i>, the id of the directory, of this process and of each other running one. */
    Map<Integer, Long> stores();

    /** Returns each group that has a member on this process, with the processes of its voters. */
    Map<Long, List<Integer>> voters();

    /** Returns the groups for which a condition holds. */
    List<Long> groups(Condition condition);

    /** Returns how many elections this process has won since it was opened. */
    long elections();

    /** Returns the name of a damaged file, until the process has replaced it. A start would fail meanwhile. */
    Optional<String> damagedFile();

    /** Returns whether the log has no space for its next write. */
    boolean isDiskFull();

    /** Returns whether this process gives up its leaderships, because it is much slower than the others, or its disk hangs. */
    boolean isSlow();

    /**
     * Returns whether each of its groups, and the catalog, has a majority without this process, which runs and has caught up.
     * A process that has lost its power or filled its disk can still count for one election timeout.
     */
    boolean isSafeToStop();

    /**
     * Returns each group whose member here needs an operator, with the cause and the remedy. Its state has failed, or
     * another group has the same id.
     */
    default Map<Long, String> faults() {
        return Map.of();
    }

    /**
     * Returns the processes that are retired, in ascending order. Each process learns of a change with the next ping. A
     * retired process may still have members: only the answer of {@link MultiRaft#empty} says that you may destroy it.
     */
    default List<Integer> retired() {
        return List.of();
    }
}
