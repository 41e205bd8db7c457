package dev.keelraft.example.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.keelraft.example.etcd.wire.Compare;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.DeleteRangeResponse;
import dev.keelraft.example.etcd.wire.MemberListRequest;
import dev.keelraft.example.etcd.wire.MemberListResponse;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.PutResponse;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RangeResponse;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.SnapshotRequest;
import dev.keelraft.example.etcd.wire.SnapshotResponse;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.etcd.wire.TxnResponse;
import dev.keelraft.testsupport.Await;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;

/** A minimal client of one member: each call succeeds or fails once, and the client never repeats a call. */
public final class TestClient implements AutoCloseable {
    private final ManagedChannel channel;
    private Duration timeout = Await.PATIENCE;

    public TestClient(URI url) {
        this(url, InsecureChannelCredentials.create());
    }

    TestClient(URI url, ChannelCredentials credentials) {
        channel = NettyChannelBuilder.forAddress(url.getHost(), url.getPort(), credentials)
                .disableRetry()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    public TestClient withTimeout(Duration shorter) {
        timeout = shorter;
        return this;
    }

    public PutResponse put(String key, String value) {
        return put(key, ByteString.copyFromUtf8(value));
    }

    PutResponse put(String key, ByteString value) {
        PutRequest request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(value)
                .build();
        return call("etcdserverpb.KV/Put", request, PutResponse.getDefaultInstance());
    }

    /** Puts the value unless the key exists. */
    TxnResponse putNew(String key, String value) {
        ByteString bytes = ByteString.copyFromUtf8(key);
        TxnRequest request = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setResult(Compare.CompareResult.EQUAL)
                        .setKey(bytes)
                        .setCreateRevision(0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(bytes).setValue(ByteString.copyFromUtf8(value))))
                .build();
        return call("etcdserverpb.KV/Txn", request, TxnResponse.getDefaultInstance());
    }

    public DeleteRangeResponse delete(String key) {
        DeleteRangeRequest request = DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .build();
        return call("etcdserverpb.KV/DeleteRange", request, DeleteRangeResponse.getDefaultInstance());
    }

    RangeResponse get(String key) {
        return range(
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    }

    /** Returns all keys with this prefix. */
    RangeResponse prefix(String prefix) {
        return range(RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix.isEmpty() ? "\0" : prefix))
                .setRangeEnd(ByteString.copyFromUtf8(prefix.isEmpty() ? "\0" : prefix + "\u007f"))
                .build());
    }

    public RangeResponse range(RangeRequest request) {
        return call("etcdserverpb.KV/Range", request, RangeResponse.getDefaultInstance());
    }

    /** Saves a backup. */
    void save(OutputStream out) throws IOException {
        MethodDescriptor<SnapshotRequest, SnapshotResponse> method =
                MethodDescriptor.<SnapshotRequest, SnapshotResponse>newBuilder()
                        .setType(MethodType.SERVER_STREAMING)
                        .setFullMethodName("etcdserverpb.Maintenance/Snapshot")
                        .setRequestMarshaller(ProtoUtils.marshaller(SnapshotRequest.getDefaultInstance()))
                        .setResponseMarshaller(ProtoUtils.marshaller(SnapshotResponse.getDefaultInstance()))
                        .build();
        Iterator<SnapshotResponse> parts = ClientCalls.blockingServerStreamingCall(
                channel, method, CallOptions.DEFAULT, SnapshotRequest.getDefaultInstance());
        long left = -1;
        while (parts.hasNext()) {
            SnapshotResponse part = parts.next();
            part.getBlob().writeTo(out);
            if (left >= 0 && part.getRemainingBytes() + part.getBlob().size() != left) {
                throw new IOException("the server has counted wrongly: " + left);
            }
            left = part.getRemainingBytes();
        }
        if (left != 0) {
            throw new IOException("bytes are missing: " + left);
        }
    }

    public MemberListResponse members() {
        return call(
                "etcdserverpb.Cluster/MemberList",
                MemberListRequest.getDefaultInstance(),
                MemberListResponse.getDefaultInstance());
    }

    /** Returns the connection, for calls with streams. */
    public ManagedChannel channel() {
        return channel;
    }

    /**
     * Calls a method.
     *
     * @param method the full name, such as {@code etcdserverpb.KV/Put}
     * @param response the default instance of the response
     */
    public <Q extends Message, R extends Message> R call(String method, Q request, R response) {
        @SuppressWarnings("unchecked") // getDefaultInstanceForType returns the message's own type
        MethodDescriptor<Q, R> descriptor = MethodDescriptor.<Q, R>newBuilder()
                .setType(MethodType.UNARY)
                .setFullMethodName(method)
                .setRequestMarshaller(ProtoUtils.marshaller((Q) request.getDefaultInstanceForType()))
                .setResponseMarshaller(ProtoUtils.marshaller(response))
                .build();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
        return ClientCalls.blockingUnaryCall(channel, descriptor, options, request);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(Await.SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
