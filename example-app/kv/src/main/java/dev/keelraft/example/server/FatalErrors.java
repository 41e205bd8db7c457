package dev.keelraft.example.server;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends this process when an {@link Error} has ended one of its threads, most often because the heap is full. Without the
 * thread, the process would keep its ports and its data directory, but would not answer. A process that ends is started again
 * by its service manager.
 *
 * <p>A process without memory can neither allocate objects nor rely on shutdown hooks. So this class writes the last line from
 * an array that it has allocated before, and halts the process at once. For the member this is a crash, and the log is designed
 * for crashes.
 */
final class FatalErrors implements Thread.UncaughtExceptionHandler, Consumer<Error> {
    private static final Logger LOG = LoggerFactory.getLogger(FatalErrors.class);

    /** The maximum number of causes that are checked. A chain is that long only if it is a circle. */
    private static final int MAX_CAUSES = 100;

    private static final int MAX_TEXT = 400;

    private final byte[] begin = bytes("ERROR ServerCommand: exit code " + ServerFailure.Kind.FATAL_ERROR.exitCode()
            + ": the Java virtual machine or the server cannot continue: ");
    private final byte[] end;
    private final byte[] line;
    private final OutputStream out;
    private final IntConsumer halt;
    private final AtomicBoolean isEnding = new AtomicBoolean();

    /**
     * Prepares the last line.
     *
     * @param maxHeapBytes the maximum size of the heap, for the last line
     * @param out receives the last line
     * @param halt ends the process with an exit code, at once
     */
    FatalErrors(long maxHeapBytes, OutputStream out, IntConsumer halt) {
        this.out = out;
        this.halt = halt;
        end = bytes(". No acknowledged write is lost. Start the member again. If it was out of memory, use a larger"
                + " heap than " + (maxHeapBytes >> 20) + " MiB, with java -Xmx.\n");
        line = new byte[begin.length + MAX_TEXT + end.length];
    }

    /** Returns a handler that ends this process, and writes to its standard error. */
    static FatalErrors ofThisProcess() {
        return new FatalErrors(
                Runtime.getRuntime().maxMemory(), new FileOutputStream(FileDescriptor.err), Runtime.getRuntime()::halt);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the first {@link Error} among an exception and its causes, or null if there is none. Allocates nothing. */
    static @Nullable Error in(Throwable thrown) {
        Throwable cause = thrown;
        for (int i = 0; i < MAX_CAUSES && cause != null; i++) {
            if (cause instanceof Error error) {
                return error;
            }
            cause = cause.getCause();
        }
        return null;
    }

    /**
     * Ends the process if an error has ended the thread. Other exceptions are only logged, because the thread pools replace
     * their threads. This includes a {@link StackOverflowError}: the stack was too small for one request.
     */
    @Override
    public void uncaughtException(Thread thread, Throwable thrown) {
        Error error = in(thrown);
        if (error == null || error instanceof StackOverflowError) {
            LOG.error("the thread {} has failed", thread.getName(), thrown);
        } else {
            accept(error);
        }
    }

    /** Ends the process. */
    @Override
    public void accept(Error error) {
        if (!isEnding.compareAndSet(false, true)) {
            return;
        }
        try {
            if (!(error instanceof OutOfMemoryError)) {
                // The program has a defect: the stack trace says more than the text of the error.
                LOG.error("unrecoverable error", error);
            }
            out.write(line, 0, write(error));
            out.flush();
        } catch (IOException | RuntimeException | Error e) {
            // The exit code still reports the error.
        } finally {
            halt.accept(ServerFailure.Kind.FATAL_ERROR.exitCode());
        }
    }

    /* Copies the text character by character, because joining strings needs memory. */
    private int write(Error error) {
        int length = append(begin, 0);
        String text = error.getMessage();
        length = append(error.getClass().getName(), length);
        if (text != null) {
            length = append(": ", length);
            length = append(text, length);
        }
        return append(end, length);
    }

    private int append(byte[] bytes, int length) {
        System.arraycopy(bytes, 0, line, length, bytes.length);
        return length + bytes.length;
    }

    private int append(String text, int from) {
        int length = from;
        for (int i = 0; i < text.length() && length < begin.length + MAX_TEXT; i++) {
            char c = text.charAt(i);
            line[length++] = (byte) (c < ' ' || c > '~' ? '?' : c);
        }
        return length;
    }
}
