package dev.keelraft.multiraft.internal.state;

import dev.keelraft.model.Entry;
import dev.keelraft.multiraft.Database;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Requests;
import dev.keelraft.multiraft.internal.group.State;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Delay;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.multiraft.internal.wire.Response.Reason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Orders the calls of one state on disk. The node takes an entry for applied as soon as it hands it out, so a slow state
 * delays neither elections nor changes of the members. The state follows at its own pace, with batches from the log.
 */
final class Applier implements StateJobs.Source {
    private static final long MAX_BATCH_BYTES = 256 << 10;

    /** A request is refused while an earlier one has waited for so many election timeouts, whatever was expected. */
    private static final int LATE_TIMEOUTS = 2;

    private final Group group;
    private final StateJobs jobs;
    private final Clock clock;
    private final Delay delay;
    private final Workload workload;

    /** The reads without an answer. The present job has the first of them. */
    private final Queue<Requests.Read> reads = new ArrayDeque<>(0);

    private final Queue<Call<?>> calls = new ArrayDeque<>(0);
    private NamedState state;

    /** The state has all commands up to here. After a restart, this can be after the node's applied index. */
    private long index;

    private long waitingBytes;

    /* The entries up to this index wait since the tick. */
    private long lagIndex;
    private long lagTick;

    /** When the present job began, or the highest number. */
    private long jobTick = Long.MAX_VALUE;

    Applier(Group group, NamedState state, StateJobs jobs, Clock clock, Delay delay) {
        this.group = group;
        this.state = state;
        this.jobs = jobs;
        this.clock = clock;
        this.delay = delay;
        workload = new Workload(clock, jobs);
    }

    NamedState state() {
        return state;
    }

    /** Replaces the state by one that has all entries that wait. */
    void continueWith(NamedState next, long itsIndex) {
        cancelCalls();
        state = next;
        index = itsIndex;
        waitingBytes = 0;
    }

    private void cancelCalls() {
        while (!calls.isEmpty()) {
            calls.remove().failed.accept(Optional.empty());
        }
    }

    void add(Entry entry) {
        if (entry.index() == index + 1 && !State.isCommand(entry)) {
            index++;
        }
        if (entry.index() > index) {
            waitingBytes += Group.bytesOf(entry);
        } else {
            group.requests.applied(entry, null);
        }
    }

    void resume() {
        group.requests.reached(index());
        if (index < group.appliedIndex() || group.hasEnded()) {
            jobs.wake(this);
        }
    }

    long index() {
        return Math.min(index, group.appliedIndex());
    }

    long waitingBytes() {
        return waitingBytes;
    }

    long lagTicks() {
        if (index >= lagIndex) {
            lagIndex = group.appliedIndex();
            lagTick = clock.now();
        }
        return clock.now() - lagTick;
    }

    boolean isStalled() {
        return waitedTicks() >= clock.timeout;
    }

    boolean hangs() {
        return clock.now() + waitedTicks() >= clock.deadline();
    }

    boolean isStuck() {
        return clock.now() - jobTick >= (long) State.STUCK_TIMEOUTS * clock.timeout;
    }

    private long waitedTicks() {
        return Math.max(lagTicks(), clock.now() - jobTick);
    }

    /** An old cost refuses nothing: the next commands may be of another kind. Writes then wait for a new measurement. */
    boolean admitsWrite() {
        return waitingBytes < State.MAX_WAITING_BYTES
                && !isLate(Math.max(group.requests.writeTicks(), lagTicks()))
                && (fits(commands()) || workload.isCommandCostOld());
    }

    boolean takesWriteNow(int proposedWrites) {
        return fits(Math.max(proposedWrites, group.appliedIndex() - index));
    }

    private boolean fits(long commands) {
        return workload.commandWaitMicros(commands, queries()) < clock.timeoutMicros();
    }

    /** A read also waits for the commands that are committed. Those take up to one timeout, unless the member is behind. */
    boolean admitsRead() {
        long committed = Math.max(0, group.appliedIndex() - index);
        if (queries() == 0) {
            workload.noteNoQuery();
        }
        return (reads.isEmpty() || !isLate(clock.deadline() - reads.element().endTick))
                && workload.queryWaitMicros(commands(), queries()) < clock.timeoutMicros()
                && (committed == 0
                        || workload.commandWaitMicros(committed, queries())
                                < (LATE_TIMEOUTS + 1) * clock.timeoutMicros());
    }

    private boolean isLate(long ticks) {
        return ticks >= (long) LATE_TIMEOUTS * clock.timeout;
    }

    private long commands() {
        return Math.max(group.requests.openWrites(), group.appliedIndex() - index);
    }

    private int queries() {
        return group.account.requests() - group.requests.openWrites();
    }

    void query(Requests.Read read) {
        reads.add(read);
        jobs.wake(this);
    }

    /**
     * Makes a call after the entries that the node has handed out, up to this index, and before any later command.
     * {@code failed} gets what the call has thrown, or nothing if it was cancelled.
     */
    <T> void callAt(long appliedIndex, Callable<T> call, Consumer<T> then, Consumer<Optional<Exception>> failed) {
        calls.add(new Call<>(appliedIndex, call, then, failed));
        jobs.wake(this);
    }

    @Override
    public void tick() {
        if (clock.now() - jobTick == clock.timeout) {
            group.touch(); // An idle process does not look at its groups for a ping.
        }
        boolean hasQueries = !reads.isEmpty();
        while (!reads.isEmpty() && reads.element().endTick <= clock.now()) {
            reads.remove().accept(Response.unavailable(Reason.LAGGING_MEMBER, "the query has timed out"));
        }
        long commands = group.appliedIndex() - index;
        if ((commands > 0 || (hasQueries && hangs())) && !group.hasEnded()) {
            long waitMicros = workload.commandWaitMicros(commands, queries());
            long commandMicros = workload.commandWaitMicros(commands + 1, queries()) - waitMicros;
            long lagMicros = (commands > 0 ? lagTicks() : waitedTicks()) * clock.tickMicros;
            if (Math.max(waitMicros, lagMicros) >= clock.tickMicros) {
                group.lagged(new State.Backlog(
                        lagMicros >= 2 * clock.timeoutMicros() ? Math.max(waitMicros, lagMicros) : waitMicros,
                        commandMicros));
            }
        }
    }

    @Override
    public StateJobs.@Nullable Job next() {
        jobTick = Long.MAX_VALUE;
        if (group.hasEnded() || group.failure() != null) {
            cancelCalls();
            while (!reads.isEmpty()) {
                reads.remove().accept(group.refusal());
            }
            return null;
        }
        StateJobs.Job job = !calls.isEmpty() && calls.element().at <= index ? calls.remove() : nextBatch();
        if (job != null) {
            state.retain();
            jobTick = clock.now();
        }
        return job;
    }

    private @Nullable Batch nextBatch() {
        long end = Math.min(
                calls.isEmpty() ? group.appliedIndex() : calls.element().at, index + workload.batchSize(queries() > 0));
        // A leader's snapshot replaces the entries just before it replaces the state.
        long left = index + 1 >= group.storage.firstIndex() ? MAX_BATCH_BYTES : 0;
        List<Entry> entries = new ArrayList<>();
        while (index + entries.size() < end && left > 0) {
            List<Entry> found = group.guarded.entries(index + entries.size() + 1, end + 1, left);
            entries.addAll(found);
            left = found.isEmpty() ? 0 : left - Entry.payloadBytes(found);
        }
        return entries.isEmpty() && reads.isEmpty() ? null : new Batch(entries, index + entries.size() < end);
    }

    /** The reads that wait, and the next entries. */
    private final class Batch implements StateJobs.Job {
        private final NamedState target = state;
        private final List<Requests.Read> queries = reads.isEmpty()
                ? List.of()
                : reads.stream().limit(Workload.MAX_BATCH).toList();
        private final List<Response> answers = new ArrayList<>(queries.size());
        private final List<Entry> entries;
        private final long maxQueryMicros = workload.queryMicros();
        private final boolean isFull;
        private final long commandMicros;
        private final long queryMicros = workload.estimateQueries(queries.size());
        private final boolean isAwaited = group.requests.awaitsResults();
        private List<byte[]> results = List.of();
        private long queriesTook;
        private long bytes;
        private long beginMicros;
        private long endMicros;
        private @Nullable Throwable queryFailure;

        Batch(List<Entry> entries, boolean isFull) {
            this.isFull = isFull;
            this.entries = entries;
            commandMicros = workload.estimateBatch(entries.size());
            for (int i = 0; i < entries.size(); i++) {
                bytes += Group.bytesOf(entries.get(i));
            }
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public long commandMicros() {
            return commandMicros;
        }

        @Override
        public long queryMicros() {
            return queryMicros;
        }

        @Override
        public void run() throws Exception {
            Database.State open = target.get();
            if (!queries.isEmpty()) {
                answerQueries(open);
            }
            List<Database.Command> commands = new ArrayList<>(entries.size());
            for (Entry entry : entries) {
                if (State.isCommand(entry)) {
                    commands.add(
                            new Database.Command(entry.index(), entry.data().clone()));
                }
            }
            int count = commands.size();
            if (count > 0) {
                long last = commands.get(count - 1).index();
                beginMicros = clock.micros();
                results = new ArrayList<>(open.apply(commands));
                endMicros = clock.micros();
                if (isAwaited) {
                    results.replaceAll(result -> result == null ? null : result.clone());
                }
                target.checkIndexOnce(last);
            }
            if (results.size() != count) {
                throw new IllegalStateException(
                        "apply has returned " + results.size() + " results for " + count + " commands");
            }
        }

        private void answerQueries(Database.State open) {
            long begin = clock.micros();
            do {
                try {
                    answers.add(Response.ofQuery(open.query(queries.get(answers.size()).query)));
                } catch (Exception | StackOverflowError | AssertionError | LinkageError e) {
                    answers.add(Response.ofFailedQuery(e));
                    queryFailure = e;
                }
                queriesTook = clock.micros() - begin;
            } while (answers.size() < queries.size() && queriesTook < maxQueryMicros);
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // Two reads can be equal.
        public void finish(Optional<Exception> failure) {
            for (int i = 0; i < answers.size(); i++) {
                if (reads.peek() == queries.get(i)) { // Otherwise it has timed out.
                    reads.remove().accept(answers.get(i));
                }
            }
            if (queryFailure != null) {
                group.queryFailed(queryFailure);
            }
            if (target == state) {
                failure.ifPresentOrElse(group::fail, this::advance);
            }
            target.release();
        }

        private void advance() {
            workload.took(results.size(), isFull, endMicros - beginMicros, answers.size(), queriesTook);
            Iterator<byte[]> each = results.iterator();
            for (Entry entry : entries) {
                index = entry.index();
                if (State.isCommand(entry)) {
                    state.lastIndex = index;
                }
                group.requests.applied(entry, State.isCommand(entry) ? each.next() : null);
            }
            waitingBytes -= bytes;
            if (!results.isEmpty()) {
                delay.add(endMicros - beginMicros, results.size(), endMicros);
            }
            group.requests.reached(index());
            group.stateAdvanced();
        }
    }

    private final class Call<T> implements StateJobs.Job {
        private final NamedState target = state;
        private final long at;
        private final Callable<T> call;
        private final Consumer<T> then;
        private final Consumer<Optional<Exception>> failed;
        private Optional<T> result = Optional.empty();

        Call(long at, Callable<T> call, Consumer<T> then, Consumer<Optional<Exception>> failed) {
            this.failed = failed;
            this.at = at;
            this.call = call;
            this.then = then;
        }

        @Override
        public void run() throws Exception {
            result = Optional.of(call.call());
        }

        @Override
        public void finish(Optional<Exception> failure) {
            failure.ifPresent(cause -> jobs.warn("cannot measure or capture the state of group " + group.id, cause));
            result.ifPresentOrElse(then, () -> failed.accept(failure));
            target.release();
        }
    }
}
