package dev.keelraft.host.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Members of the last release send and expect these bytes, and logs have the digest probes. */
class ProtocolTest {
    private static final String ONE = "0000000000000001";
    private static final String TWO = "0000000000000002";
    private static final String THREE = "0000000000000003";

    private static Message heartbeat(String context) {
        return new Message(
                MessageType.HEARTBEAT,
                8,
                9,
                0,
                new Body.Heartbeat(0, HexFormat.of().parseHex(context)));
    }

    @Test
    void a_bootstrap_keeps_its_bytes() {
        BootstrapQuestion question = new BootstrapQuestion(8, 9, 1, 2);
        BootstrapAnswer answer =
                new BootstrapQuestion(9, 8, 1, 2).answer(BootstrapAnswer.Knowledge.KNOWS_YOU, List.of(1L));

        assertThat(question.encode()).isEqualTo(heartbeat("00" + ONE + TWO));
        assertThat(answer.encode()).isEqualTo(heartbeat("06" + ONE + "9e3779b97f4a7c15"));
        assertThat(Protocol.classify(1, question.encode())).isEqualTo(question);
        assertThat(Protocol.classify(1, answer.encode())).isEqualTo(answer);
    }

    @Test
    void a_peer_heartbeat_keeps_its_bytes_and_unknown_news_is_left_out() {
        PeerHeartbeat sign =
                new PeerHeartbeat(8, 9, 1, List.of(new PeerHeartbeat.News(PeerHeartbeat.Kind.SEEKS, 1, 2, 3)));
        String bytes = ONE + "04" + ONE + TWO + THREE;

        assertThat(sign.encode()).isEqualTo(heartbeat(bytes));
        assertThat(Protocol.classify(PeerHeartbeat.GROUP, heartbeat(bytes + "7f" + ONE + ONE + ONE)))
                .isEqualTo(sign);
    }

    @Test
    void proposals_that_are_not_for_the_log_keep_their_bytes() {
        ConfChange change = ConfChange.of(
                ConfChange.Transition.AUTO,
                List.of(new ConfChange.Change(ConfChange.ChangeType.REMOVE, 3)),
                new byte[0]);
        byte[] forwarded = new ForwardedChange(change).encode();

        assertThat(forwarded).startsWith(0xff).endsWith(change.encode());
        assertThat(Protocol.classify(forwarded)).isEqualTo(new ForwardedChange(change));
        assertThat(new SnapshotRequest(1, 2).encode()).asHexString().isEqualToIgnoringCase("ff00" + ONE + TWO);
        assertThat(Protocol.classify(new SnapshotRequest(1, 2).encode())).isEqualTo(new SnapshotRequest(1, 2));
        assertThat(Protocol.classify(new byte[0])).isEqualTo(new SpaceQuestion());
    }

    @Test
    void a_digest_probe_keeps_its_bytes() {
        DigestProbe answer = new DigestProbe(1, 2, 7, OptionalLong.of(3));

        assertThat(answer.encode())
                .asHexString()
                .isEqualToIgnoringCase("02" + "00".repeat(24) + "ff".repeat(8) + ONE + TWO + "00000007" + THREE);
        assertThat(DigestProbe.decode(answer.encode())).contains(answer);
    }

    private static Message response(String context) {
        return new Message(
                MessageType.HEARTBEAT_RESPONSE,
                8,
                9,
                0,
                new Body.HeartbeatResponse(HexFormat.of().parseHex(context)));
    }

    @Test
    void an_envelope_keeps_its_bytes() {
        ReportRequest request = new ReportRequest(8, 9, 1, List.of(2L, 3L), 1);
        Report report = new Report(8, 9, Report.Condition.NO_STATE, 2, 1, 3, true, 2, true, List.of(), 3, 2, 1);
        MembershipQuestion question = new MembershipQuestion(8, 9, 1, 2, 3, 1);
        NotAMember answer = new NotAMember(8, 9, 2);
        StillReceiving sign = new StillReceiving(8, 9, 3);
        LeadershipClaim claim = new LeadershipClaim(8, 9, 1, 2, 3);
        Appointment appointment = new Appointment(8, 9, 1);
        Fate fate = new Fate(8, 9, 1, Fate.Kind.EXECUTED);

        assertThat(List.of(
                        request.encode(),
                        report.encode(),
                        question.encode(),
                        answer.encode(),
                        sign.encode(),
                        claim.encode(),
                        appointment.encode(),
                        fate.encode()))
                .containsExactly(
                        response("4b480102" + ONE + ONE + TWO + THREE),
                        response("4b48020a" + ONE + TWO + ONE + THREE + ONE + TWO + ONE + THREE + TWO + ONE),
                        response("4b480304" + ONE + TWO + THREE + ONE),
                        response("4b480401" + TWO),
                        response("4b480501" + THREE),
                        response("4b480603" + ONE + TWO + THREE),
                        response("4b480701" + ONE),
                        response("4b480802" + ONE + THREE))
                .map(message -> Protocol.classify(1, message))
                .containsExactly(request, report, question, answer, sign, claim, appointment, fate);
    }

    @Test
    void an_envelope_may_have_more_or_fewer_fields_and_another_kind() {
        assertThat(Protocol.classify(1, response("4b480402" + TWO + ONE))).isEqualTo(new NotAMember(8, 9, 2));
        assertThat(Protocol.classify(1, response("4b480400"))).isEqualTo(new NotAMember(8, 9, 0));
        for (String unknown : List.of("4b487f00", "4b480402" + ONE, "4b", "")) {
            assertThat(Protocol.classify(1, response(unknown))).isEqualTo(new HostMessage.Unknown());
        }
    }

    @Test
    void what_is_malformed_reaches_neither_the_kernel_nor_the_log() {
        assertThat(Protocol.classify(1, heartbeat("7f" + ONE + TWO))).isEqualTo(new HostMessage.Unknown());
        assertThat(Protocol.classify(PeerHeartbeat.GROUP, heartbeat("00"))).isEqualTo(new HostMessage.Unknown());
        assertThat(Protocol.classify(new byte[] {-1, -1})).isEqualTo(new HostMessage.Unknown());
    }

    @Test
    void the_messages_of_raft_and_commands_are_left_alone() {
        Message ofLeader = new Message(MessageType.HEARTBEAT, 8, 9, 5, new Body.Heartbeat(0, new byte[17]));

        assertThat(Protocol.classify(1, ofLeader)).isNull();
        assertThat(Protocol.classify(new byte[] {1, -1})).isNull();
    }
}
