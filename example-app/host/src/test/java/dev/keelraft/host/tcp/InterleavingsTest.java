package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.host.internal.group.Tray;
import dev.keelraft.host.internal.group.Write;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.host.transport.SendQueue;
import dev.keelraft.host.transport.Traffic;
import dev.keelraft.testsupport.LongRun;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lincheck runs the methods of classes that threads share in many interleavings. Each result must be one that some
 * order of the calls gives on one thread. Lincheck rewrites the classes of its JVM, so it gets a JVM of its own.
 */
@LongRun
public class InterleavingsTest {

    @Test
    void the_classes_that_threads_share_are_linearizable(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Process process = JavaProcess.start(InterleavingsTest.class, List.of(), List.of(), log);
        try {
            assertThat(process.waitFor(10, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(log)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(String[] arguments) {
        for (Class<?> calls :
                List.of(OfTray.class, OfRelay.class, OfBudget.class, OfOutbox.class, OfMemberQueue.class)) {
            new ModelCheckingOptions()
                    .iterations(5)
                    .invocationsPerIteration(50)
                    .actorsBefore(0)
                    .actorsPerThread(3)
                    .actorsAfter(2)
                    .check(calls);
        }
    }

    /** A tray that the loop thread takes. The result of adding says whether that thread is told. */
    public static class OfTray {
        private final Tray tray = new Tray(new Inbox());
        private final List<String> taken = new ArrayList<>();

        @Operation
        public Tray.Added add(int name) {
            CompletableFuture<Object> future = new CompletableFuture<>();
            var _ = future.whenComplete((result, failure) -> taken.add("" + name));
            return tray.add(new Write(null, 1, 0, 0, future));
        }

        @Operation(nonParallelGroup = "loop")
        public String take() {
            taken.clear();
            tray.fail(new RequestFailedException(RequestFailure.STOPPED));
            return taken.toString();
        }
    }

    /** A job that the watcher has seen once. */
    public static class OfRelay {
        private final Relay relay = new Relay();
        private final long job = relay.begin();

        public OfRelay() {
            relay.takeIfStuck();
        }

        @Operation
        public boolean end() {
            return relay.end(job);
        }

        @Operation(nonParallelGroup = "watcher")
        public boolean takeIfStuck() {
            return relay.takeIfStuck();
        }
    }

    /** A budget for two large frames. */
    public static class OfBudget {
        private final QueueBudget budget = new QueueBudget(800);

        @Operation
        public boolean borrow() {
            return budget.tryBorrow(300, true);
        }

        @Operation
        public void giveBack() {
            budget.giveBack(100);
        }
    }

    /** An outbox with one writer. */
    public static class OfOutbox {
        private final Outbox outbox = new Outbox(new AtomicLong());

        @Operation
        public boolean add() {
            return outbox.add(new Frame.OfClient(FrameType.ANSWER, 0, 1, ByteBuffer::get));
        }

        @Operation(nonParallelGroup = "writer")
        public boolean poll() {
            return outbox.poll() != null;
        }

        @Operation(nonParallelGroup = "writer")
        public void written() {
            outbox.written();
        }

        @Operation
        public long bytes() {
            return outbox.bytes();
        }

        @Operation
        public void close() {
            outbox.close();
        }
    }

    /** A queue for two frames. The result of an offer says whether the writer is woken. */
    public static class OfMemberQueue {
        private static final TcpOptions OPTIONS = TcpOptions.defaults();

        private final MemberQueue queue = new MemberQueue(OPTIONS, new QueueBudget(80), new Traffic(1));

        @Operation
        public SendQueue.Offer offer() {
            return queue.offer(new Frame.OfFailure(1, 1, new byte[0]));
        }

        @Operation(nonParallelGroup = "writer")
        public boolean poll() {
            return queue.poll() != null;
        }

        @Operation
        public boolean isIdle() {
            return queue.isIdle();
        }
    }
}
