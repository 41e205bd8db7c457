package dev.keelraft.example.server;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles SIGTERM and SIGINT, so that the process can stop in order and exit with 0, as service managers expect. Without this
 * class, the JVM would exit with 143 or 130, which is a failure for service managers.
 *
 * <p>One signal is enough, and further signals change nothing: some programs, for example {@code timeout}, send two at once.
 */
final class StopSignals implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StopSignals.class);
    private static final List<String> NAMES = List.of("TERM", "INT");

    private final CompletableFuture<String> first = new CompletableFuture<>();
    private final List<Runnable> undo = new ArrayList<>();
    private volatile boolean started;

    /** Starts to handle the signals. Until {@link #started}, each of them ends the process at once. */
    StopSignals() {
        Object handler = Proxy.newProxyInstance(
                StopSignals.class.getClassLoader(),
                new Class<?>[] {type("sun.misc.SignalHandler")},
                (self, method, with) -> {
                    if (!method.getName().equals("handle")) {
                        return method.invoke(this, with);
                    }
                    received(String.valueOf(with[0]));
                    return null;
                });
        for (String name : NAMES) {
            try {
                Object before = handle(name, handler);
                undo.add(() -> restore(name, before));
            } catch (ReflectiveOperationException e) {
                // With -Xrs, the JVM leaves signals to the operating system, which ends the process at once.
                LOG.warn(
                        "SIG{} will stop this process without a leadership transfer: the JVM does not pass it on",
                        name);
            }
        }
    }

    /** Lets signals complete {@link #first} from now on. */
    void started() {
        started = true;
    }

    /** Returns a future that completes with the name of the first signal after the start. */
    CompletableFuture<String> first() {
        return first;
    }

    private void received(String signal) {
        if (!started) {
            // The data is now as after a crash, and the next start can continue with it.
            LOG.info("{} during the start: the process exits at once", signal);
            System.exit(0);
        }
        if (first.complete(signal)) {
            LOG.info("{}: the member stops", signal);
        } else {
            LOG.info("{}: the member is stopping already", signal);
        }
    }

    private static void restore(String name, Object handler) {
        try {
            handle(name, handler);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "SIG" + name + " was redirected, and its old handler cannot be restored", e);
        }
    }

    /* Uses reflection, because the compiler warns about sun.misc.Signal. This class has no successor, and every JDK
     * opens it to all code. */
    private static Object handle(String name, Object handler) throws ReflectiveOperationException {
        Class<?> signal = type("sun.misc.Signal");
        return signal.getMethod("handle", signal, type("sun.misc.SignalHandler"))
                .invoke(null, signal.getConstructor(String.class).newInstance(name), handler);
    }

    private static Class<?> type(String name) {
        try {
            return Class.forName(name);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("this JVM lacks the module jdk.unsupported; add it to the image", e);
        }
    }

    /** Restores the previous handlers of the signals. */
    @Override
    public void close() {
        undo.forEach(Runnable::run);
    }
}
