package dev.keelraft.example.etcd;

import com.google.protobuf.Message;
import dev.keelraft.example.etcd.wire.Member;
import dev.keelraft.example.etcd.wire.MemberAddRequest;
import dev.keelraft.example.etcd.wire.MemberAddResponse;
import dev.keelraft.example.etcd.wire.MemberListRequest;
import dev.keelraft.example.etcd.wire.MemberListResponse;
import dev.keelraft.example.etcd.wire.MemberPromoteRequest;
import dev.keelraft.example.etcd.wire.MemberPromoteResponse;
import dev.keelraft.example.etcd.wire.MemberRemoveRequest;
import dev.keelraft.example.etcd.wire.MemberRemoveResponse;
import dev.keelraft.example.etcd.wire.MemberUpdateRequest;
import dev.keelraft.example.etcd.wire.MemberUpdateResponse;
import dev.keelraft.example.etcd.wire.ResponseHeader;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;

/** etcdserverpb.Cluster: lists and changes the members. */
final class ClusterService {
    private static final String NAME = "etcdserverpb.Cluster";

    static final MethodDescriptor<MemberListRequest, MemberListResponse> MEMBER_LIST =
            method("MemberList", MemberListRequest.getDefaultInstance(), MemberListResponse.getDefaultInstance());
    private static final MethodDescriptor<MemberAddRequest, MemberAddResponse> MEMBER_ADD =
            method("MemberAdd", MemberAddRequest.getDefaultInstance(), MemberAddResponse.getDefaultInstance());
    private static final MethodDescriptor<MemberRemoveRequest, MemberRemoveResponse> MEMBER_REMOVE =
            method("MemberRemove", MemberRemoveRequest.getDefaultInstance(), MemberRemoveResponse.getDefaultInstance());
    private static final MethodDescriptor<MemberUpdateRequest, MemberUpdateResponse> MEMBER_UPDATE =
            method("MemberUpdate", MemberUpdateRequest.getDefaultInstance(), MemberUpdateResponse.getDefaultInstance());
    private static final MethodDescriptor<MemberPromoteRequest, MemberPromoteResponse> MEMBER_PROMOTE = method(
            "MemberPromote", MemberPromoteRequest.getDefaultInstance(), MemberPromoteResponse.getDefaultInstance());

    private final EtcdServices services;

    ClusterService(EtcdServices services) {
        this.services = services;
    }

    private static <Q extends Message, R extends Message> MethodDescriptor<Q, R> method(
            String name, Q request, R response) {
        return EtcdServices.method(NAME, name, request, response);
    }

    ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(MEMBER_LIST, EtcdServices.handler(this::list))
                .addMethod(MEMBER_ADD, EtcdServices.handler(this::add))
                .addMethod(MEMBER_REMOVE, EtcdServices.handler(this::remove))
                .addMethod(MEMBER_UPDATE, EtcdServices.handler(this::update))
                .addMethod(MEMBER_PROMOTE, EtcdServices.handler(this::promote))
                .build();
    }

    private CompletableFuture<MemberListResponse> list(MemberListRequest request) {
        return services.then(
                services.state(!request.getLinearizable()),
                state -> MemberListResponse.newBuilder()
                        .setHeader(header())
                        .addAllMembers(services.backend().members(state))
                        .build());
    }

    private CompletableFuture<MemberAddResponse> add(MemberAddRequest request) {
        CompletableFuture<Member> added =
                services.backend().addMember(request.getPeerURLsList(), request.getIsLearner(), services.deadline());
        return services.then(
                added,
                member -> MemberAddResponse.newBuilder()
                        .setHeader(header())
                        .setMember(member)
                        .addAllMembers(members())
                        .build());
    }

    private CompletableFuture<MemberRemoveResponse> remove(MemberRemoveRequest request) {
        return services.then(
                services.backend().removeMember(request.getID(), services.deadline()),
                done -> MemberRemoveResponse.newBuilder()
                        .setHeader(header())
                        .addAllMembers(members())
                        .build());
    }

    private CompletableFuture<MemberUpdateResponse> update(MemberUpdateRequest request) {
        return services.then(
                services.backend().moveMember(request.getID(), request.getPeerURLsList(), services.deadline()),
                done -> MemberUpdateResponse.newBuilder()
                        .setHeader(header())
                        .addAllMembers(members())
                        .build());
    }

    private CompletableFuture<MemberPromoteResponse> promote(MemberPromoteRequest request) {
        return services.then(
                services.backend().promoteMember(request.getID(), services.deadline()),
                done -> MemberPromoteResponse.newBuilder()
                        .setHeader(header())
                        .addAllMembers(members())
                        .build());
    }

    /** As in etcd, the members have no revision. */
    private ResponseHeader header() {
        return services.header(0);
    }

    private Iterable<Member> members() {
        return services.backend().members(services.backend().currentState());
    }
}
