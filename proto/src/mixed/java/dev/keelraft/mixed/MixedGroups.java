package dev.keelraft.mixed;

import dev.keelraft.mixed.Member.Library;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The common part of the tests of mixed groups. Each test runs in a new group of each {@link Setup}. At its end all members must have the
 * same state, with every acknowledged command in it.
 */
@ParameterizedClass
@MethodSource("dev.keelraft.mixed.Setup#all")
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@LongRun
abstract class MixedGroups {
    static final List<Library> BOTH = List.of(Library.ETCD, Library.KEEL);

    private static Figures total = Figures.NONE;

    final Setup setup;
    private @Nullable Group running;

    /** Prints the group in which a test has failed, with its seed. */
    @RegisterExtension
    final TestExecutionExceptionHandler failures = (test, failure) -> {
        System.out.println(test.getDisplayName() + " failed in this group: " + running);
        throw failure;
    };

    MixedGroups(Setup setup) {
        this.setup = setup;
    }

    @BeforeEach
    void start() throws IOException, InterruptedException {
        running = Group.start(setup);
    }

    final Group group() {
        return Objects.requireNonNull(running);
    }

    @AfterEach
    void compare() {
        if (running != null) {
            running.compare();
            total = total.plus(running.figures());
        }
    }

    @AfterAll
    static void report(TestInfo test) {
        System.out.println(test.getDisplayName() + ": " + total);
        total = Figures.NONE;
    }
}
