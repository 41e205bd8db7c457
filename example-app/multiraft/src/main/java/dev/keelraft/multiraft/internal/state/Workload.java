package dev.keelraft.multiraft.internal.state;

import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Delay;

/**
 * Measures what the commands and the queries of one state on disk cost, and shares the state's time between them.
 *
 * <p>The two kinds take turns, and each gets as much time as the other has had. So a request waits for the earlier ones of
 * its kind, and for at most as much of the other kind. The jobs of all states share the threads in the same way. A request
 * is refused if that wait would be an election timeout: the state has enough work, and a light kind is still served.
 */
final class Workload {
    static final int MAX_BATCH = 1024;

    /** The batch that first measures a further command. */
    private static final int FIRST_BATCH = 4;

    /** Without commands beside them, queries get only so long, because their answers wait for the end of the job. */
    private static final long QUERY_MICROS = 10_000;

    private final Clock clock;
    private final StateJobs jobs;

    /** What a batch of one command takes, and what each further command adds. */
    private long firstMicros = Delay.UNKNOWN;

    private final Cost command = new Cost();
    private final Cost query = new Cost();

    /* What each kind has taken in the last job. */
    private long commandsMicros;
    private long queriesMicros;
    private boolean wasLastFull;
    private long queryTick;
    private long commandTick;

    Workload(Clock clock, StateJobs jobs) {
        this.clock = clock;
        this.jobs = jobs;
    }

    /** Notes a job that has applied so many commands, and answered so many queries. A full batch could take no further one. */
    void took(int commands, boolean wasFull, long forCommands, int queries, long forQueries) {
        commandsMicros = forCommands;
        wasLastFull = wasFull && commands > 0;
        queriesMicros = forQueries;
        if (commands + queries > 0) {
            jobs.noteCost((forCommands + forQueries) / (commands + queries));
        }
        if (queries > 0) {
            query.add(forQueries / queries);
            queryTick = clock.now();
        }
        commandTick = commands > 0 ? clock.now() : commandTick;
        if (commands == 1) {
            firstMicros = forCommands;
            if (wasFull || forCommands < command.orElse(0)) {
                command.add(forCommands);
            }
        } else if (commands > 1) {
            firstMicros = firstMicros == Delay.UNKNOWN ? forCommands / commands : Math.min(firstMicros, forCommands);
            command.add((forCommands - firstMicros) / (commands - 1));
        }
    }

    /** Returns whether the state has applied no command for as long as a request may take. */
    boolean isCommandCostOld() {
        return clock.deadline() - clock.now() <= clock.now() - commandTick && commandTick > 0;
    }

    /**
     * Notes that no query waits. After a pause, the next ones may be of another kind. Commands keep their cost, because one
     * that times out does more harm than one that is refused.
     */
    void noteNoQuery() {
        if (clock.now() - queryTick >= clock.timeout) {
            query.forget();
        }
    }

    /** Returns how many entries the next batch may have. Each call has a price of its own, which a batch must be worth. */
    int batchSize(boolean hasReads) {
        long each = command.orElse(Delay.UNKNOWN);
        if (each == Delay.UNKNOWN) {
            return FIRST_BATCH;
        }
        long micros = Math.max(sliceMicros(hasReads), queriesMicros) - firstMicros;
        return (int) Math.min(MAX_BATCH, Math.max(2, 1 + micros / Math.max(1, each)));
    }

    private long sliceMicros(boolean hasReads) {
        return Math.max(
                2 * firstMicros, Math.min(jobs.sliceMicros(), hasReads ? clock.tickMicros : clock.timeoutMicros() / 2));
    }

    /** Returns after how long the next job begins no further query. */
    long queryMicros() {
        return Math.max(
                commandsMicros, Math.min(jobs.sliceMicros(), jobs.isContended() ? clock.tickMicros : QUERY_MICROS));
    }

    long estimateBatch(int commands) {
        return commands == 0
                ? 0
                : (firstMicros == Delay.UNKNOWN ? jobs.usualMicros() : firstMicros)
                        + (commands - 1) * command.orElse(0);
    }

    long estimateQueries(int queries) {
        long each = query.orElse(jobs.usualMicros());
        return Math.min(queries * each, queryMicros() + each);
    }

    /** Returns how long a further command would wait, after so many commands and queries. */
    long commandWaitMicros(long commands, long queries) {
        long slice = wasLastFull ? commandsMicros : Math.max(sliceMicros(false), 2 * command.orElse(0));
        return stretched(StateJobs.share(commands * command.orElse(0), queries * query.orElse(0)), slice)
                + jobs.commandWaitMicros();
    }

    /** Returns how long a further query would wait, once the commands before it are applied. */
    long queryWaitMicros(long commands, long queries) {
        long slice = Math.max(queryMicros(), query.orElse(0));
        long own = queries * query.orElse(0);
        // The commands' turns are part of the same jobs, and so wait for no further thread.
        return stretched(own, slice) + Math.min(own, commands * command.orElse(0)) + jobs.queryWaitMicros();
    }

    /** Each slice of the work first waits for a thread. */
    private long stretched(long micros, long slice) {
        return micros == 0 ? 0 : micros + (long) ((double) micros * jobs.roundMicros() / Math.max(1, slice));
    }
}
