package dev.keelraft.example.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.AlarmMember;
import dev.keelraft.example.etcd.wire.AlarmRequest;
import dev.keelraft.example.etcd.wire.AuthStatusRequest;
import dev.keelraft.example.etcd.wire.LeaseGrantRequest;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.StatusRequest;
import dev.keelraft.testsupport.Await;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What holds for the calls of all services, and what the tools of operators ask. */
class EachCallTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final LocalServices server = new LocalServices();
    private final Metadata headers = new Metadata();

    EachCallTest() throws IOException {}

    @AfterEach
    void stop() throws InterruptedException {
        server.close();
    }

    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return ClientCalls.blockingUnaryCall(
                ClientInterceptors.intercept(server.channel(), MetadataUtils.newAttachHeadersInterceptor(headers)),
                method,
                CallOptions.DEFAULT,
                request);
    }

    @Test
    void a_member_without_a_leader_answers_only_those_who_need_none() {
        RangeRequest read =
                RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
        server.backend().loseLeader();
        assertThat(call(KvService.RANGE, read).getCount()).isZero();

        headers.put(LeaderNeed.HAS_LEADER, "true");
        assertThatThrownBy(() -> call(KvService.RANGE, read)).hasMessage("UNAVAILABLE: etcdserver: no leader");
        assertThatThrownBy(() -> call(MaintenanceService.STATUS, StatusRequest.getDefaultInstance()))
                .hasMessage("UNAVAILABLE: etcdserver: no leader");
    }

    @Test
    void a_request_beyond_the_memory_for_clients_is_refused_and_each_call_gives_its_memory_back() {
        PutRequest large = PutRequest.newBuilder()
                .setKey(KEY)
                .setValue(ByteString.copyFrom(new byte[1_000_000]))
                .build();
        ClientRoom room = server.services().room();
        assertThat(room.take(DirectBackend.CLIENT_BYTES - 500_000)).isTrue();

        assertThatThrownBy(() -> call(KvService.PUT, large)).hasMessageEndingWith("etcdserver: too many requests");
        assertThat(server.backend().currentState().revision()).isEqualTo(1);
        room.give(DirectBackend.CLIENT_BYTES - 500_000);
        call(KvService.PUT, large);

        Await.that("all of the room", () -> room.take(DirectBackend.CLIENT_BYTES));
    }

    @Test
    void each_id_of_a_lease_can_number_writes() {
        for (long id : new long[] {Long.MAX_VALUE, -7}) {
            call(
                    LeaseService.GRANT,
                    LeaseGrantRequest.newBuilder().setID(id).setTTL(60).build());
            headers.put(Metadata.Key.of("keel-lease", Metadata.ASCII_STRING_MARSHALLER), String.valueOf(id));
            headers.put(Metadata.Key.of("keel-command", Metadata.ASCII_STRING_MARSHALLER), "1");
            PutRequest put = PutRequest.newBuilder().setKey(KEY).build();

            assertThat(call(KvService.PUT, put)).isEqualTo(call(KvService.PUT, put));
        }
        assertThat(server.backend().currentState().revision()).isEqualTo(3);
    }

    @Test
    void full_disks_are_among_the_alarms() {
        server.backend().say(List.of(new OtherMember(2, 1, true), new OtherMember(3, 1, false)), true);

        assertThat(call(MaintenanceService.ALARM, AlarmRequest.getDefaultInstance())
                        .getAlarmsList())
                .extracting(AlarmMember::getMemberID)
                .containsExactly(2L, DirectBackend.MEMBER);
        assertThat(server.backend().linearizableReads())
                .as("for which a full member would wait in vain")
                .isEmpty();
    }

    @Test
    void a_method_for_users_says_what_to_use_instead() {
        assertThatThrownBy(() -> call(
                        AuthService.STATUS.toBuilder()
                                .setFullMethodName("etcdserverpb.Auth/UserAdd")
                                .build(),
                        AuthStatusRequest.getDefaultInstance()))
                .hasMessageStartingWith("UNIMPLEMENTED: keel-kv has no users and roles");
    }
}
