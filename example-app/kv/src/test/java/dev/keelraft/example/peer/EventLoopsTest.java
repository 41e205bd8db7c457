package dev.keelraft.example.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import io.grpc.netty.shaded.io.netty.channel.IoHandler;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
    /** The end of a thread: the exception that its handler has received, or empty. */
    private final CompletableFuture<Optional<Throwable>> end = new CompletableFuture<>();

    private final ThreadFactory threads = task -> {
        Thread thread = new Thread(() -> {
            task.run();
            end.complete(Optional.empty());
        });
        thread.setUncaughtExceptionHandler((ended, thrown) -> end.complete(Optional.of(thrown)));
        return thread;
    };

    /* Returns Netty's own handler, which runs out of memory when it waits for the network. */
    private static IoHandlerFactory failing() {
        IoHandlerFactory real = NioIoHandler.newFactory();
        return executor -> {
            IoHandler handler = real.newHandler(executor);
            return (IoHandler) Proxy.newProxyInstance(
                    IoHandler.class.getClassLoader(), new Class<?>[] {IoHandler.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("run") && arguments[0] instanceof IoHandlerContext) {
                            throw new OutOfMemoryError("planted");
                        }
                        try {
                            return method.invoke(handler, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
        };
    }

    @Test
    void the_end_of_a_thread_by_an_error_does_not_go_unnoticed() throws Exception {
        EventLoops loops = new EventLoops(1, threads, failing());
        loops.group().execute(() -> {});
        assertThat(end.get(Await.SECONDS, TimeUnit.SECONDS)).containsInstanceOf(Error.class);
        loops.close(Duration.ofSeconds(1));
    }

    @Test
    void closing_ends_the_threads_in_peace() throws Exception {
        EventLoops loops = new EventLoops(1, threads, NioIoHandler.newFactory());
        loops.group().submit(() -> {}).get(Await.SECONDS, TimeUnit.SECONDS);
        loops.close(Duration.ofSeconds(1));
        assertThat(end.get(Await.SECONDS, TimeUnit.SECONDS)).isEmpty();
    }
}
