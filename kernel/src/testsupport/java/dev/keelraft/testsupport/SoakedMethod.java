package dev.keelraft.testsupport;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectUniqueId;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.PrintStream;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import net.jqwik.api.Property;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestExecutionResult.Status;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** A test method in a {@link Soak}. A round is one execution of the method, with its own first seed. */
final class SoakedMethod {
    /** More than a round takes. A prime, because simulations choose their settings by remainders of the seed. */
    static final long SEEDS_PER_ROUND = 1_000_003;

    /** Further failures of one test mostly have the same cause. */
    static final int MAX_FAILURES = 3;

    private static final int ROUND_TIMEOUT_MINUTES = 15;

    // Shares of the time. A property that is not sampled has 1.
    private static final int SIMULATION_WEIGHT = 30;
    private static final int SAMPLED_JQWIK_WEIGHT = 3;

    private final String id;
    private final String name;
    private final int weight;
    private long rounds;
    private long passedRuns;
    private long nanos;
    private int failures;
    private boolean wantsMore = true;
    private Optional<Throwable> skip = Optional.empty();

    private SoakedMethod(TestIdentifier test, MethodSource method, int weight) {
        this.id = test.getUniqueId();
        this.name = method.getClassName() + "#" + method.getMethodName();
        this.weight = weight;
    }

    /** Returns the test if it is a property or {@link Sampled}. Its first round shows whether it takes seeds. */
    static Optional<SoakedMethod> of(TestIdentifier test) {
        if (!(test.getSource().orElse(null) instanceof MethodSource method)) {
            return Optional.empty();
        }
        boolean isSampled = test.getTags().contains(TestTag.create("sampled"));
        // jqwik runs the properties, and the many variants of the log's crash tests.
        boolean isJqwik = test.getUniqueIdObject().getEngineId().equals(Optional.of("jqwik"));
        if (isSampled) {
            return Optional.of(new SoakedMethod(test, method, isJqwik ? SAMPLED_JQWIK_WEIGHT : SIMULATION_WEIGHT));
        }
        return method.getJavaMethod().isAnnotationPresent(Property.class)
                ? Optional.of(new SoakedMethod(test, method, 1))
                : Optional.empty();
    }

    String name() {
        return name;
    }

    int weight() {
        return weight;
    }

    long weightedNanos() {
        return nanos / weight;
    }

    boolean wantsMore() {
        return wantsMore;
    }

    boolean hasFailed() {
        return failures > 0;
    }

    /** Runs the next round. Prints a failure with the command that repeats it. */
    void runRound(Launcher launcher, String module, long firstSeed, PrintStream out) throws InterruptedException {
        long seed = firstSeed + rounds++ * SEEDS_PER_ROUND;
        System.setProperty("keel.seed", Long.toString(seed));
        Seeds.TAKEN.set(0);
        long begin = System.nanoTime();
        TestExecutionResult result = execute(launcher);
        nanos += System.nanoTime() - begin;
        switch (result.getStatus()) {
            case SUCCESSFUL -> passedRuns += Seeds.TAKEN.get();
            case ABORTED -> skip = result.getThrowable();
            case FAILED -> {
                failures++;
                result.getThrowable().ifPresent(cause -> cause.printStackTrace(out));
                out.println("FAILED mvn -B -ntp -q test -am -Dsurefire.failIfNoSpecifiedTests=false -pl " + module
                        + " '-Dtest=" + name + "' -Dkeel.seed=" + seed);
            }
        }
        wantsMore &= Seeds.TAKEN.get() > 0 && skip.isEmpty() && failures < MAX_FAILURES;
    }

    /** Uses another thread, because a simulation in an endless loop ignores the interrupt of JUnit's timeout. */
    private TestExecutionResult execute(Launcher launcher) throws InterruptedException {
        Outcome outcome = new Outcome();
        FutureTask<Outcome> round = new FutureTask<>(
                () -> launcher.execute(request().selectors(selectUniqueId(id)).build(), outcome), outcome);
        Thread thread = new Thread(round, "soak");
        thread.start();
        try {
            return round.get(ROUND_TIMEOUT_MINUTES, TimeUnit.MINUTES).result;
        } catch (ExecutionException e) {
            return TestExecutionResult.failed(e);
        } catch (TimeoutException e) {
            wantsMore = false;
            AssertionError hang = new AssertionError("the test still runs after " + ROUND_TIMEOUT_MINUTES + " minutes");
            hang.setStackTrace(thread.getStackTrace());
            thread.interrupt();
            return TestExecutionResult.failed(hang);
        }
    }

    /** Returns a line for the summary, unless the test takes no seeds. The runs of a failed round do not count. */
    Optional<String> summary() {
        if (skip.isPresent()) {
            return Optional.of("SKIPPED " + name + ": " + skip.get().getMessage());
        }
        if (passedRuns == 0 && failures == 0) {
            return Optional.empty();
        }
        return Optional.of(String.format(
                Locale.ROOT, "RAN %9d runs %4.0f s %d failed  %s", passedRuns, nanos / 1e9, failures, name));
    }

    /** Keeps the worst result of a method and its class. */
    private static final class Outcome implements TestExecutionListener {
        private TestExecutionResult result = TestExecutionResult.successful();

        @Override
        public void executionFinished(TestIdentifier test, TestExecutionResult next) {
            if (result.getStatus() != Status.FAILED && next.getStatus() != Status.SUCCESSFUL) {
                result = next;
            }
        }
    }
}
