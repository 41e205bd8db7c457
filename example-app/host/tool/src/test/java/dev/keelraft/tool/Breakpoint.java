package dev.keelraft.tool;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.Method;
import com.sun.jdi.ReferenceType;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.ClassPrepareEvent;
import com.sun.jdi.event.Event;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.request.BreakpointRequest;
import com.sun.jdi.request.ClassPrepareRequest;
import com.sun.jdi.request.EventRequestManager;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Stops a process at a method with the JDK's debugger, so that a fault hits that moment on a machine of any speed. */
final class Breakpoint implements AutoCloseable {
    private final VirtualMachine process;
    private final EventRequestManager requests;
    private final ArrayDeque<String> calls;
    private @Nullable ThreadReference thread;

    /** Returns the option for the JVM of the process, which can wait for its breakpoint before it starts. */
    static String jvmOption(int port, boolean waits) {
        return "-agentlib:jdwp=transport=dt_socket,server=y,address=127.0.0.1:" + port + ",suspend="
                + (waits ? "y" : "n");
    }

    /** Stops all threads when one thread has entered these methods in this order. Each is {@code class#method}. */
    Breakpoint(int port, List<String> calls) {
        this.process = Await.value("the debugger's port", Duration.ofMillis(50), () -> attach(port));
        this.requests = process.eventRequestManager();
        this.calls = new ArrayDeque<>(calls);
        watchNextCall();
    }

    private static Optional<VirtualMachine> attach(int port) {
        AttachingConnector connector = Bootstrap.virtualMachineManager().attachingConnectors().stream()
                .filter(any -> any.name().equals("com.sun.jdi.SocketAttach"))
                .findAny()
                .orElseThrow();
        Map<String, Connector.Argument> arguments = connector.defaultArguments();
        requireNonNull(arguments.get("hostname")).setValue("127.0.0.1");
        requireNonNull(arguments.get("port")).setValue(Integer.toString(port));
        try {
            return Optional.of(connector.attach(arguments));
        } catch (IOException notListeningYet) {
            return Optional.empty();
        } catch (IllegalConnectorArgumentsException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private void watchNextCall() {
        requests.deleteAllBreakpoints();
        String[] name = calls.element().split("#", -1);
        ClassPrepareRequest loading = requests.createClassPrepareRequest();
        loading.addClassFilter(name[0]);
        loading.enable();
        for (ReferenceType type : process.classesByName(name[0])) {
            List<Method> methods = type.methodsByName(name[1]).stream()
                    .filter(method -> !method.isNative())
                    .toList();
            assertThat(methods).as(calls.element()).isNotEmpty();
            for (Method method : methods) {
                BreakpointRequest request = requests.createBreakpointRequest(method.location());
                if (thread != null) {
                    request.addThreadFilter(thread);
                }
                request.enable();
            }
        }
    }

    /** Returns whether the process has stopped at the last method. It passes the earlier ones only during this call. */
    boolean isReached() {
        try {
            EventSet events = process.eventQueue().remove(10);
            if (events != null) {
                Event event = events.eventIterator().nextEvent();
                if (event instanceof BreakpointEvent call) {
                    thread = call.thread();
                    calls.remove();
                }
                if (!calls.isEmpty()) {
                    if (event instanceof BreakpointEvent || event instanceof ClassPrepareEvent) {
                        watchNextCall();
                    }
                    events.resume();
                }
            }
            return calls.isEmpty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Lets the process continue. */
    @Override
    public void close() {
        try {
            process.dispose();
        } catch (VMDisconnectedException e) {
            // The test has killed the process.
        }
    }
}
