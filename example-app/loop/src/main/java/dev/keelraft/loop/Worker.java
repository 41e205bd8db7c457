package dev.keelraft.loop;

import dev.keelraft.loop.Jobs.Job;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the jobs that call the machine, one at a time and in their order: at once, or on the machine's executor. A query or a capture
 * is added only between two batches, so it sees the state that {@link Progress} shows then.
 */
final class Worker {
    /** A machine hangs if one job takes so many election timeouts. */
    private static final int MAX_TIMEOUTS = 10;

    private record Call(Job onMachine, Runnable then) {}

    /** The first one runs. */
    private final Queue<Call> waiting = new ArrayDeque<>();

    private final Machine machine;
    private final @Nullable Executor executor;
    private final Jobs jobs;
    private final int electionTicks;
    private long ticksOfOpenJob;

    Worker(Machine machine, @Nullable Executor executor, Jobs jobs, int electionTicks) {
        this.machine = machine;
        this.executor = executor;
        this.jobs = jobs;
        this.electionTicks = electionTicks;
    }

    boolean hasExecutor() {
        return executor != null;
    }

    /** Runs a job, and afterwards the second one on the loop's thread. */
    void run(Runnable onMachine, Runnable then) {
        if (executor == null) {
            onMachine.run();
            then.run();
        } else {
            runBlocking(onMachine::run, then);
        }
    }

    /** Does the same for a job that blocks with any machine. Without an executor, the caller must keep other jobs away. */
    void runBlocking(Job onMachine, Runnable then) {
        waiting.add(new Call(onMachine, then));
        if (waiting.size() == 1) {
            begin(waiting.element());
        }
    }

    private void begin(Call call) {
        jobs.on(executor, () -> {
            call.onMachine().run();
            jobs.onLoop(this::end);
        });
    }

    private void end() {
        Call ended = waiting.remove();
        ticksOfOpenJob = 0;
        if (!waiting.isEmpty()) {
            begin(waiting.element());
        }
        ended.then().run();
    }

    /** Captures the state for a job on the disk's threads. The loop's thread gets a failure of the machine. */
    void capture(Consumer<Machine.Capture> onDisk, Consumer<Throwable> failed) {
        Runnable capture = () -> {
            try {
                Machine.Capture captured = machine.capture();
                jobs.onDisk(() -> onDisk.accept(captured));
            } catch (Throwable e) {
                jobs.onLoop(() -> failed.accept(e));
            }
        };
        run(capture, () -> {});
    }

    void tick() {
        ticksOfOpenJob += waiting.isEmpty() ? 0 : 1;
    }

    long ticksOfOpenJob() {
        return ticksOfOpenJob;
    }

    boolean hangs() {
        return ticksOfOpenJob > (long) MAX_TIMEOUTS * electionTicks;
    }
}
