package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.LeaderJob;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.loop.GroupAccess;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The user's leader jobs, and the goals that a group must reach by itself when its clients have stopped.
 *
 * @param <M> the state machine
 */
record Jobs<M extends StateMachine>(List<Function<RaftGroup<M>, LeaderJob>> makers, Map<String, Predicate<M>> goals) {
    static <M extends StateMachine> Jobs<M> none() {
        return new Jobs<>(List.of(), Map.of());
    }

    Jobs<M> with(Function<RaftGroup<M>, LeaderJob> maker) {
        return new Jobs<>(Stream.concat(makers.stream(), Stream.of(maker)).toList(), goals);
    }

    Jobs<M> with(String name, Predicate<M> holds) {
        Map<String, Predicate<M>> more = new LinkedHashMap<>(goals);
        more.merge(name, holds, Predicate::and);
        return new Jobs<>(makers, more);
    }

    /** Registers the jobs at a member whose state machine is of the user's present class. */
    @SuppressWarnings("unchecked") // The view gives queries that state machine.
    void register(RaftGroup<? extends Watched<?>> watched, Executor threads, Consumer<Problem> problems) {
        RaftGroup<M> group =
                (RaftGroup<M>) GroupAccess.parts().viewOf(watched, state -> ((Watched<?>) state).machine, threads);
        for (Function<RaftGroup<M>, LeaderJob> maker : makers) {
            LeaderJob job =
                    Problem.unless("making the leader's job", () -> requireNonNull(maker.apply(group), "it is null"));
            group.whileLeading(lead -> {
                try {
                    job.run(lead);
                } catch (Exception | Error thrown) {
                    if (!lead.isOver() && !isFailedRequest(thrown)) {
                        problems.accept(new Problem("the leader's job has failed", thrown.toString(), thrown));
                    }
                    throw thrown;
                }
            });
        }
    }

    /* Requests fail under faults, and the host then runs the job again. */
    private static boolean isFailedRequest(@Nullable Throwable thrown) {
        return thrown != null
                && (thrown instanceof RequestFailedException
                        || thrown instanceof TimeoutException
                        || isFailedRequest(thrown.getCause()));
    }
}
