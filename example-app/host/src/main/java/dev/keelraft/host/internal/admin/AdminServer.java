package dev.keelraft.host.internal.admin;

import dev.keelraft.host.internal.net.PeerCertificates;
import dev.keelraft.host.internal.threads.Clock;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * Accepts the connections of the admin port, and limits their number and their time. Each has a thread.
 *
 * <p>A connection is a <i>stranger</i> until it has shown its certificate and sent its request. Strangers have a limit
 * of their own, and a new one displaces an old one. So they cannot keep an operator out by waiting.
 */
public final class AdminServer implements AutoCloseable {
    public static final int MAX_STRANGERS = 64;
    public static final int MAX_REQUESTS = 32;

    private static final Logger LOG = System.getLogger(AdminServer.class.getName());
    private static final int BACKLOG = 1024;
    private static final int TICK_MILLIS = 250;
    private static final int CLOSE_MILLIS = 3_000;
    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final ServerSocket server = new ServerSocket();
    private final Administration administration;
    private final Optional<Supplier<SSLContext>> tls;
    private final Clock clock;
    private final Thread acceptor;

    /** The oldest first. */
    private final Set<AdminConnection> strangers = new LinkedHashSet<>();

    private final Set<AdminConnection> served = new HashSet<>();

    /** Also counts the threads of displaced strangers, which need a moment to end. */
    private final Semaphore threads = new Semaphore(MAX_STRANGERS + MAX_REQUESTS);

    /** When each kind of failure was last a warning. */
    private final Map<Class<?>, Long> warnedNanos = new HashMap<>();

    /** Listens, and serves until it is closed. */
    public AdminServer(
            InetSocketAddress address, Administration administration, Optional<Supplier<SSLContext>> tls, Clock clock)
            throws IOException {
        this.administration = administration;
        this.tls = tls;
        this.clock = clock;
        try {
            server.setReuseAddress(true);
            server.setSoTimeout(TICK_MILLIS);
            server.bind(address, BACKLOG);
        } catch (IOException e) {
            server.close();
            throw e;
        }
        acceptor = start(this::accept);
    }

    private static Thread start(Runnable task) {
        Thread thread = new Thread(task, "keel-admin");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                connections().forEach(AdminConnection::closeIfOverdue);
                begin(new AdminConnection(server.accept(), administration, clock));
            } catch (SocketTimeoutException e) {
                // It is time to look for overdue connections.
            } catch (IOException | OutOfMemoryError e) {
                // The port is closed, or the process has too many files or threads.
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(server.isClosed() ? 0 : TICK_MILLIS));
            }
        }
        connections().forEach(AdminConnection::close);
    }

    private void begin(AdminConnection connection) {
        addStranger(connection);
        threads.acquireUninterruptibly();
        try {
            start(() -> serve(connection));
        } catch (OutOfMemoryError e) {
            end(connection);
            throw e;
        }
    }

    /* The machine with the most strangers loses its oldest one, so a flood displaces only itself. */
    private synchronized void addStranger(AdminConnection connection) {
        if (strangers.size() >= MAX_STRANGERS) {
            Map<InetAddress, Long> counts =
                    strangers.stream().collect(Collectors.groupingBy(AdminConnection::origin, Collectors.counting()));
            Long most = Collections.max(counts.values());
            AdminConnection displaced = strangers.stream()
                    .filter(each -> most.equals(counts.get(each.origin())))
                    .findFirst()
                    .orElseThrow();
            strangers.remove(displaced);
            displaced.close();
        }
        strangers.add(connection);
    }

    private void serve(AdminConnection connection) {
        try {
            connection.serve(tls, () -> admit(connection));
        } catch (IOException | RuntimeException e) {
            // Port scanners, proxies and tools that give up are no reason to act.
            boolean needsAction = e instanceof RuntimeException || PeerCertificates.isRefusal(e);
            LOG.log(
                    needsAction && mayWarnOf(e) ? Level.WARNING : Level.DEBUG,
                    "the admin port has refused a connection from "
                            + connection.origin().getHostAddress() + ": " + e);
        } finally {
            connection.linger();
            end(connection);
        }
    }

    private synchronized boolean admit(AdminConnection connection) {
        return served.size() < MAX_REQUESTS && strangers.remove(connection) && served.add(connection);
    }

    private synchronized boolean mayWarnOf(Exception failure) {
        Long last = warnedNanos.get(failure.getClass());
        if (last != null && clock.nanos() - last < WARNING_PAUSE_NANOS) {
            return false;
        }
        warnedNanos.put(failure.getClass(), clock.nanos());
        return true;
    }

    private synchronized void end(AdminConnection connection) {
        strangers.remove(connection);
        served.remove(connection);
        connection.close();
        threads.release();
    }

    private synchronized List<AdminConnection> connections() {
        return Stream.concat(strangers.stream(), served.stream()).toList();
    }

    public int port() {
        return server.getLocalPort();
    }

    @Override
    public void close() {
        try {
            server.close();
            // The port is free only when no thread waits on it.
            acceptor.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "cannot close the admin port: " + e);
        }
        connections().forEach(AdminConnection::close);
    }
}
