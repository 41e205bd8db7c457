package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Request;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.internal.member.Greetings;
import dev.keelraft.host.internal.member.HostAccess;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Greeting;
import java.io.IOException;

/**
 * Keeps the requests of clients and nodes, which do not use the transport, within one deployment. Each request and each response
 * shows the identity of a cluster, and a node refuses the requests of another cluster. Any thread.
 */
interface StoreIdentity {
    Request addTo(Request request);

    /** Takes the greeting in a response of the controller, or of another group. */
    void learn(long group, ByteString greeting);

    private static ByteString greetingOf(ClusterIdentity identity) {
        return ByteString.copyFrom(Greeting.of(identity.settled(), 0).encode());
    }

    private static ClusterIdentity identityIn(ByteString greeting) {
        return Asker.read(() -> Greeting.decode(greeting.toByteArray())).identity();
    }

    /** A client stays with the store that has answered first. */
    final class OfClient implements StoreIdentity {
        private ClusterIdentity known = ClusterIdentity.NONE;
        private volatile ByteString own = ByteString.EMPTY;

        @Override
        public Request addTo(Request request) {
            return request.toBuilder().setGreeting(own).build();
        }

        @Override
        public synchronized void learn(long group, ByteString greeting) {
            if (!greeting.equals(own)) {
                ClusterIdentity shown = identityIn(greeting);
                known = known.isNone() || known.matches(shown) ? known.with(shown) : known;
                own = greetingOf(known);
            }
        }
    }

    /** A node that does not run the controller adopts its identity, because the two may share no group. */
    final class OfNode implements StoreIdentity {
        private final RaftHost host;
        private final Greetings greetings;
        private final boolean runsController;

        OfNode(RaftHost host, boolean runsController) {
            this.host = host;
            this.greetings = HostAccess.partsOf(host).greetings();
            this.runsController = runsController;
        }

        @Override
        public Request addTo(Request request) {
            return request.toBuilder()
                    .setNode(host.member())
                    .setGreeting(ByteString.copyFrom(greetings.own().encode()))
                    .build();
        }

        @Override
        public void learn(long group, ByteString greeting) {
            if (group == Shards.CONTROLLER && !runsController) {
                greetings.identity().adopt(identityIn(greeting));
            }
        }

        /** Returns the greeting for a response. */
        ByteString greeting() {
            return greetingOf(greetings.identity().durable());
        }

        /** Throws if this node refuses the sender of a request. */
        void check(Request request) throws IOException {
            Greeting other = Greeting.decode(request.getGreeting().toByteArray());
            ClusterIdentity own = greetings.identity().durable();
            if (!own.matches(other.identity())
                    && own.differsFrom(other.identity().settled())) {
                throw new IOException("the clusters differ: the request is for the identity " + other.identity()
                        + ", and this node has " + own + ". If the store was replaced on purpose, create a new client");
            }
            // An empty host has nothing to give away, and would wait for the caller as for a member of its groups.
            if (request.getNode() != 0 && !host.groups().isEmpty()) {
                greetings.check(request.getNode(), other, true);
            }
        }
    }
}
