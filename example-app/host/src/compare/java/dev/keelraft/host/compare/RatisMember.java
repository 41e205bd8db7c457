package dev.keelraft.host.compare;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Read;
import org.apache.ratis.server.RaftServerConfigKeys.RetryCache;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.RaftServerConfigKeys.ThreadPool;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Apache Ratis, without the waits of its defaults, and with a caller in the leader's process. */
final class RatisMember extends Member {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 1));

    private final CompletableFuture<?>[] open = new CompletableFuture<?>[MAX_IN_FLIGHT];
    private final ClientId client = ClientId.randomId();
    private long calls;

    @SuppressWarnings("NullAway.Init") // The start sets it.
    private RaftServer server;

    private final class Machine extends BaseStateMachine {
        @Override
        public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            LogEntryProto entry = transaction.getLogEntry();
            long count =
                    counters[0].add(entry.getStateMachineLogEntry().getLogData().size());
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            return answer(count);
        }

        @Override
        public CompletableFuture<Message> query(Message request) {
            return answer(counters[0].commands.get());
        }
    }

    private static CompletableFuture<Message> answer(long count) {
        return CompletableFuture.completedFuture(
                message(ByteBuffer.allocate(8).putLong(count).array()));
    }

    private static Message message(byte[] bytes) {
        return Message.valueOf(UnsafeByteOperations.unsafeWrap(bytes));
    }

    private static TimeDuration millis(int count) {
        return TimeDuration.ONE_MILLISECOND.multiply(count);
    }

    @Override
    void start() throws IOException {
        RaftProperties settings = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(settings, List.of(directory.toFile()));
        GrpcConfigKeys.Server.setHost(settings, HOST);
        GrpcConfigKeys.Server.setPort(settings, port(id, 0));
        GrpcConfigKeys.setFlowControlWindow(settings, SizeInBytes.valueOf("4MB"));
        Rpc.setTimeoutMin(settings, millis(ELECTION_MILLIS));
        Rpc.setTimeoutMax(settings, millis(2 * ELECTION_MILLIS));
        Read.setOption(settings, Read.Option.LINEARIZABLE);
        Log.Appender.setWaitTimeMin(settings, TimeDuration.ZERO);
        Log.setLogMetadataEnabled(settings, false);
        Log.setForceSyncNum(settings, 1024);

        RetryCache.setExpiryTime(settings, millis(1000));
        ThreadPool.setClientCached(settings, false);
        ThreadPool.setClientSize(settings, 1);
        List<RaftPeer> members = IntStream.range(0, 3)
                .mapToObj(member -> RaftPeer.newBuilder()
                        .setId("m" + member)
                        .setAddress(address(member))
                        .build())
                .toList();
        server = RaftServer.newBuilder()
                .setServerId(members.get(id).getId())
                .setGroup(RaftGroup.valueOf(GROUP, members))
                .setOption(RaftStorage.StartupOption.FORMAT)
                .setStateMachine(new Machine())
                .setProperties(settings)
                .build();
        server.start();
    }

    @Override
    boolean leads() throws IOException {
        return server.getDivision(GROUP).getInfo().isLeaderReady();
    }

    @Override
    void write(int slot, int group, int offset, int length) throws IOException {
        submit(slot, RaftClientRequest.writeRequestType(), message(Arrays.copyOfRange(POOL, offset, offset + length)));
    }

    @Override
    void read(int slot) throws IOException {
        submit(slot, RaftClientRequest.readRequestType(), Message.EMPTY);
    }

    private void submit(int slot, RaftClientRequest.Type type, Message message) throws IOException {
        open[slot] = server.submitClientRequestAsync(RaftClientRequest.newBuilder()
                .setClientId(client)
                .setCallId(++calls)
                .setServerId(server.getId())
                .setGroupId(GROUP)
                .setType(type)
                .setMessage(message)
                .build());
    }

    @Override
    boolean isAnswered(int slot, long nanos) {
        return isDone(open[slot], nanos);
    }

    @Override
    long await(int slot) {
        RaftClientReply reply = (RaftClientReply) open[slot].join();
        if (!reply.isSuccess()) {
            throw new IllegalStateException(reply.getException());
        }
        return reply.getMessage().getContent().asReadOnlyByteBuffer().getLong();
    }
}
