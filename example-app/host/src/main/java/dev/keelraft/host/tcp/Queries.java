package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.node.Node;
import dev.keelraft.host.internal.node.Query;
import dev.keelraft.host.internal.node.Standing;
import dev.keelraft.host.tcp.RefusedException.Kind;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Carries the queries of a {@link Node} over the port of the members, so a process needs the certificate of a member to
 * ask. Each query has a connection of its own.
 */
final class Queries implements Port.Admission {
    private static final int MAX_REPLY_BYTES = 1 << 20;

    /** Little, because the process that asks is not admitted yet. */
    private static final int MAX_QUERY_BYTES = 16 << 10;

    /** A reply may have to wait for a probe, which connects to the process that asks. */
    private static final int REPLY_TIMEOUTS = 3;

    private interface Content {
        void write(DataOutputStream out) throws IOException;
    }

    private final Context context;
    private final Node node;

    Queries(Context context, Node node) {
        this.context = context;
        this.node = node;
    }

    /** Asks the process at an address, and waits for its reply. */
    static Standing ask(Context context, Address address, Query query) throws IOException {
        try (Connection connection = context.sockets.connect(address)) {
            connection.greet(
                    new Identity(query.cluster(), query.member(), 0, 0, 0).hello(0, Hello.QUERY, 0, new byte[0]));
            send(connection, query::write);
            connection.timeout(patienceMillis(context));
            connection.expectStart();
            context.sockets.checkMember(connection, connection.hello().from());
            Standing reply = Standing.read(receive(connection, MAX_REPLY_BYTES));
            if (reply.cluster() == query.cluster()) {
                connection.confirmAddress();
            }
            return reply;
        }
    }

    private static long patienceMillis(Context context) {
        return REPLY_TIMEOUTS * context.options.connectTimeout.toMillis();
    }

    @Override
    public Runnable admit(Connection connection, Hello hello) throws IOException {
        if (hello.purpose() != Hello.QUERY) {
            // Only the port of a process without a host gets here. The caller tries again.
            context.sockets.checkMember(connection, hello.from());
            node.calledBy(hello.cluster(), hello.from());
            return () -> {
                connection.refuse(new RefusedException("it is starting, and runs no member yet", Kind.TRANSIENT));
                connection.close();
            };
        }
        Query query;
        try {
            query = Query.read(receive(connection, MAX_QUERY_BYTES));
            context.sockets.checkMember(connection, query.member());
            context.sockets.checkHost(connection, Address.ofMember(query.address()));
        } catch (IllegalArgumentException e) {
            throw new RefusedException(String.valueOf(e.getMessage()));
        }
        return () -> {
            try (connection) {
                reply(connection, query);
            } catch (IOException e) {
                // The process asks again.
            }
        };
    }

    private void reply(Connection connection, Query query) throws IOException {
        Standing standing;
        try {
            standing = node.reply(query)
                    .orTimeout(patienceMillis(context), TimeUnit.MILLISECONDS)
                    .join();
        } catch (RuntimeException e) {
            connection.refuse(new RefusedException(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage())));
            return;
        }
        connection.greet(context.hello(query.member(), Hello.QUERY, 0));
        send(connection, standing::write);
    }

    private static void send(Connection connection, Content content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        content.write(new DataOutputStream(bytes));
        connection.out.begin(FrameType.QUERY, bytes.size()).put(bytes.toByteArray());
        connection.out.end();
        connection.out.flush();
    }

    private static DataInputStream receive(Connection connection, int maxBytes) throws IOException {
        ByteBuffer body = connection.in.next(maxBytes);
        if (body.get() != FrameType.QUERY) {
            throw new MalformedFrameException("unexpected frame in a query");
        }
        byte[] content = new byte[body.remaining()];
        body.get(content);
        return new DataInputStream(new ByteArrayInputStream(content));
    }
}
