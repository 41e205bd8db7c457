package dev.keelraft.host.internal.loop;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Gives client ports and the simulator the parts of a {@code RaftGroup}, which are in another package and are no API. */
public final class GroupAccess {
    /** What {@code RaftGroup} provides. */
    public interface Parts {
        GroupHandle handleOf(Object group);

        /** Returns a view of a group whose queries get a part of the state machine, and whose leader jobs run on other threads. */
        Object viewOf(Object group, UnaryOperator<Object> part, Executor leaderJobs);
    }

    private static volatile @Nullable Parts parts;

    private GroupAccess() {}

    /** Only for the initializer of {@code RaftGroup}. */
    public static void provide(Parts provided) {
        parts = provided;
    }

    public static Parts parts() {
        return requireNonNull(parts);
    }
}
