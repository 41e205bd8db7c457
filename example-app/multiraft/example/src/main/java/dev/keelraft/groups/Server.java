package dev.keelraft.groups;

import com.sun.management.UnixOperatingSystemMXBean;
import com.sun.net.httpserver.HttpServer;
import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.StateMachine;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;

/** One process of the library, and the HTTP port of its clients. */
final class Server implements AutoCloseable {
    private static final int MAX_CONNECTIONS = 512;
    private static final int TRANSFER_TIMEOUT_SECONDS = 30;

    static {
        // The JDK's server takes its settings only from these properties.
        System.setProperty("sun.net.httpserver.nodelay", "true"); // Otherwise an answer waits for a delayed ACK.
        System.setProperty("sun.net.httpserver.maxReqTime", "" + TRANSFER_TIMEOUT_SECONDS);
        System.setProperty("sun.net.httpserver.maxRspTime", "" + (Api.TIMEOUT_SECONDS + TRANSFER_TIMEOUT_SECONDS));
        // Clients must leave open files for the log.
        long maxFiles = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
        System.setProperty("jdk.httpserver.maxConnections", "" + Math.min(MAX_CONNECTIONS, maxFiles / 8));
        // Above this number, the JDK closes a connection after its answer, and does not tell the client.
        System.setProperty("sun.net.httpserver.maxIdleConnections", "" + MAX_CONNECTIONS);
    }

    final MultiRaft raft;
    final HttpServer http;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** Opens the directory and both ports. After a failure, nothing stays open. */
    Server(Flags flags, String clients, LongFunction<StateMachine> machines) throws IOException {
        MultiRaft.Builder builder = flags.builder();
        String address = Flags.parseValidAddress("--clients", clients);
        String host = address.substring(0, address.lastIndexOf(':'));
        InetSocketAddress port = new InetSocketAddress(host, Integer.parseInt(address.substring(host.length() + 1)));
        if (!flags.allowsPlaintext && !port.isUnresolved() && !port.getAddress().isLoopbackAddress()) {
            throw new IllegalArgumentException("--clients " + address + " is not on the loopback, and each caller could"
                    + " read and remove all groups. Add --plaintext if only your clients can reach the port");
        }
        http = bind(address, port);
        String bound = host + ":" + http.getAddress().getPort();
        try {
            raft = builder.open(machines);
        } catch (IOException | RuntimeException e) {
            http.start(); // Only a server that has started closes its port.
            http.stop(0);
            if (e.getCause() instanceof BindException) {
                throw new IOException(
                        e.getMessage() + ". That address comes from --address, or else from --founders."
                                + " It must be free on this machine, and differ from --clients " + bound,
                        e);
            } else if (String.valueOf(e.getMessage()).contains("plaintext()")) {
                throw new IllegalArgumentException(e.getMessage() + ". This server has only --plaintext", e);
            }
            throw e;
        }
        http.createContext("/", new Api(raft));
        http.setExecutor(threads);
        http.start();
        System.getLogger(Server.class.getName()).log(Level.INFO, "serves clients at " + bound);
    }

    private static HttpServer bind(String address, InetSocketAddress port) throws IOException {
        try {
            return HttpServer.create(port, MAX_CONNECTIONS);
        } catch (IOException e) {
            throw new IOException("cannot listen at --clients " + address + ": " + e.getMessage(), e);
        }
    }

    /** Lets other processes lead all groups, and then answers the last clients. */
    @Override
    public void close() {
        raft.close();
        http.stop(1);
        threads.shutdownNow();
    }
}
