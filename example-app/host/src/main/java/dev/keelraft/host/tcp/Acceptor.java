package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.tcp.RefusedException.Kind;
import java.io.IOException;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Checks each connection that arrives at the port of the members, and brings it to where it belongs. */
final class Acceptor implements Port.Admission {
    private final Context context;
    private final LongFunction<@Nullable Link> links;
    private final SnapshotReceivers snapshots;
    private final Port.@Nullable Admission queries;

    /**
     * Creates an acceptor.
     *
     * @param links returns the link to a member, or null for an unknown member
     * @param queries takes the queries of starting processes; null if this member answers none
     */
    Acceptor(
            Context context,
            LongFunction<@Nullable Link> links,
            SnapshotReceivers snapshots,
            Port.@Nullable Admission queries) {
        this.queries = queries;
        this.context = context;
        this.links = links;
        this.snapshots = snapshots;
    }

    @Override
    public Runnable admit(Connection connection, Hello hello) throws IOException {
        if (hello.purpose() == Hello.QUERY && queries != null) {
            return queries.admit(connection, hello);
        }
        List<Address> checked = check(connection, hello);
        if (hello.purpose() == Hello.SNAPSHOT) {
            return () -> snapshots.accepted(connection, hello);
        }
        return () -> {
            try {
                use(connection, hello, checked);
            } catch (IOException e) {
                // The member connects again.
            } finally {
                connection.closeUnlessHandedOver();
            }
        };
    }

    private void use(Connection connection, Hello hello, List<Address> checked) throws IOException {
        if (hello.purpose() == Hello.PROBE) {
            connection.greet(context.hello(hello.from(), Hello.PROBE, 0));
            return;
        }
        Link link = links.apply(hello.from());
        if (link == null) {
            return;
        }
        try {
            link.accepted(connection, hello, checked);
        } catch (RefusedException e) {
            connection.refuse(e);
        }
    }

    /** Returns the addresses of the member that its certificate was compared with. */
    private List<Address> check(Connection connection, Hello hello) throws RefusedException {
        if (hello.purpose() == Hello.CLIENT) {
            throw new RefusedException("this is the port of the members; a client needs the address of a ClientPort");
        }
        hello.check(context.identity);
        context.sockets.checkMember(connection, hello.from());
        if (hello.purpose() == Hello.PROBE) {
            // The other member may have moved too, and it learns nothing but who answers here.
            return List.of();
        }
        if (hello.purpose() != Hello.MESSAGES && hello.purpose() != Hello.SNAPSHOT) {
            throw new RefusedException("unknown purpose of a connection: " + hello.purpose());
        }
        context.checkGreeting(hello.from(), hello.greeting(), true);
        Link link = links.apply(hello.from());
        if (link == null) {
            throw new RefusedException(
                    "member " + Hello.name(hello.from()) + " is not a member that member "
                            + Hello.name(context.identity.member()) + " knows",
                    Kind.TRANSIENT);
        }
        List<Address> addresses = link.addresses();
        context.sockets.checkHost(connection, addresses);
        return addresses;
    }
}
