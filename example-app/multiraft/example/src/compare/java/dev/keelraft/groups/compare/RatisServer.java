package dev.keelraft.groups.compare;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.JavaUtils;

/** One process of Apache Ratis: one server with gRPC, its default transport, and the {@link RatisSettings}. */
final class RatisServer implements Server {
    /**
     * A member of one group. A request can block, and a read can be answered at once, so no callback makes one itself.
     * The server would pass each request to a pool of the group, and wait for that. This thread replaces the pool.
     */
    private record Replica(RaftGroupId id, RaftServer.Division division, ExecutorService requests) {}

    private final Start start;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();
    private final List<RaftPeer> peers;
    private final List<Replica> replicas = new ArrayList<>();
    private final RaftServer server;

    RatisServer(Start start) throws IOException, IllegalAccessException {
        this.start = start;
        peers = start.ports().stream()
                .map(port -> RaftPeer.newBuilder()
                        .setId("member-" + port)
                        .setAddress(HOST + ":" + port)
                        .build())
                .toList();
        server = RaftServer.newBuilder()
                .setServerId(peers.get(start.id() - 1).getId())
                .setProperties(RatisSettings.of(start))
                .setStateMachineRegistry(group -> new RatisCounter())
                .build();
        server.start();
    }

    @Override
    public void create(int first, int end) throws IOException {
        for (int group = first; group < end; group++) {
            RaftGroupId id = RaftGroupId.valueOf(new UUID(0, group + 1L));
            RaftClientReply reply = server.groupManagement(GroupManagementRequest.newAdd(
                    client, server.getId(), calls.incrementAndGet(), RaftGroup.valueOf(id, peers)));
            if (!reply.isSuccess()) {
                throw new IOException("cannot create a group: " + reply);
            }
            replicas.add(new Replica(id, server.getDivision(id), Executors.newSingleThreadExecutor()));
        }
    }

    /** The timeouts are too long for that, so each election begins with the message of a leadership transfer. */
    @Override
    public void elect() throws IOException {
        for (int group : start.ownGroups().toArray()) {
            StartLeaderElectionRequestProto request = StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(RaftRpcRequestProto.newBuilder()
                            .setRequestorId(server.getId().toByteString())
                            .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                    .setId(replicas.get(group).id.toByteString())))
                    .setLeaderLastEntry(TermIndexProto.getDefaultInstance())
                    .build();
            if (!server.startLeaderElection(request).getServerReply().getSuccess()) {
                throw new IOException("cannot begin the election of group " + group);
            }
        }
    }

    @Override
    public boolean[] led() {
        boolean[] led = new boolean[replicas.size()];
        for (int group = 0; group < led.length; group++) {
            led[group] = replicas.get(group).division.getInfo().isLeaderReady();
        }
        return led;
    }

    @Override
    public void write(Call call, byte[] command) {
        send(call, RaftClientRequest.writeRequestType(), Message.valueOf(UnsafeByteOperations.unsafeWrap(command)));
    }

    @Override
    public void read(Call call) {
        send(call, RaftClientRequest.readRequestType(), Message.EMPTY);
    }

    private void send(Call call, RaftClientRequest.Type type, Message message) {
        Replica replica = replicas.get(call.group);
        replica.requests.execute(() -> {
            RaftClientRequest request = RaftClientRequest.newBuilder()
                    .setClientId(client)
                    .setCallId(calls.incrementAndGet())
                    .setServerId(server.getId())
                    .setGroupId(replica.id)
                    .setType(type)
                    .setMessage(message)
                    .build();
            submit(call, request, (RaftClientAsynchronousProtocol) replica.division);
        });
    }

    private static void submit(Call call, RaftClientRequest request, RaftClientAsynchronousProtocol member) {
        try {
            var _ = member.submitClientRequestAsync(request).whenComplete((reply, thrown) -> {
                if (thrown == null && reply.isSuccess()) {
                    call.succeed(RatisCounter.countIn(reply.getMessage()));
                } else if (thrown != null && isRefusal(thrown)) {
                    call.refuse(thrown);
                } else {
                    call.fail(thrown == null ? reply : thrown);
                }
            });
        } catch (IOException e) {
            call.fail(e);
        }
    }

    /** Returns whether the leader has had too many open writes. It checks that before it appends the entry. */
    private static boolean isRefusal(Throwable thrown) {
        return JavaUtils.unwrapCompletionException(thrown) instanceof ResourceUnavailableException;
    }

    @Override
    public void close() throws IOException {
        replicas.forEach(replica -> replica.requests.shutdown());
        server.close();
    }
}
