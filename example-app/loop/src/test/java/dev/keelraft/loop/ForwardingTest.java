package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.MessageType;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ForwardingTest {
    private final Group group = new Group();
    private final List<Packet> calls = new ArrayList<>();

    ForwardingTest() {
        group.options = (_, builder) -> builder.forwarding();
    }

    @ParameterizedTest
    @ValueSource(ints = {512, 1 << 20})
    void a_follower_and_a_learner_take_small_and_large_commands(int packetBytes) {
        group.maxPacketBytes = OptionalInt.of(packetBytes);
        group.start(1L, 2L, 3L).add(4);
        group.change(1, ChangeType.ADD_LEARNER, 4);
        group.tick(3);

        assertThat(group.settled(group.propose(2, 5)).result()).asString().isEqualTo("1");
        Outcome<byte[]> large = group.settled(group.propose(4, 3 * packetBytes));

        assertThat(large.result()).asString().isEqualTo("2");
        assertThat(large.index()).isEqualTo(group.member(1).wal.storage().lastIndex());
        assertThat(group.largestPacketBytes).isLessThanOrEqualTo(packetBytes);
        assertThat(group.settled(group.propose(2, 0)).kind()).isEqualTo(Kind.INVALID);
    }

    @Test
    void the_commands_of_a_turn_share_a_packet_and_a_burst_waits_at_its_sender() {
        group.start(1L, 2L, 3L);
        noteCalls(false);
        assertThat(proposeAtOnce(1000, 10)).allMatch(outcome -> outcome.join().kind() == Kind.OK);
        assertThat(calls).hasSize(1);

        calls.clear();
        noteCalls(true);
        List<CompletableFuture<Outcome<byte[]>>> outcomes = proposeAtOnce(100, 100 << 10);
        assertThat(calls).hasSizeBetween(30, 45);
        group.tick(100);

        assertThat(outcomes)
                .allMatch(outcome -> outcome.isDone() && outcome.join().kind() == Kind.UNKNOWN);
    }

    @Test
    void a_repeated_packet_is_applied_once_also_after_later_ones() {
        group.start(1L, 2L, 3L);
        noteCalls(false);
        proposeAtOnce(2, 5);
        repeatCalls();
        proposeAtOnce(1, 5);
        repeatCalls();

        assertThat(group.read(1)).isEqualTo("3");
    }

    @Test
    void a_packet_that_is_overtaken_is_applied() {
        group.start(1L, 2L, 3L);
        noteCalls(true);
        CompletableFuture<Outcome<byte[]>> first = group.propose(2, 5);
        group.heal();
        assertThat(group.settled(group.propose(2, 5)).result()).asString().isEqualTo("1");

        repeatCalls();

        assertThat(group.settled(first).result()).asString().isEqualTo("2");
    }

    @Test
    void a_restarted_leader_neither_applies_nor_denies_a_request_of_its_former_term() {
        group.start(1L).add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.settings = config -> config.electionTicks(100);
        group.restart(2);
        group.tick(3);
        group.isLost = (_, packet) -> {
            if (has(packet, Packet.Calls.class)) {
                calls.add(packet);
            }
            return has(packet, Packet.Answers.class);
        };
        CompletableFuture<Outcome<byte[]>> outcome = group.propose(2, 5);
        group.settings = _ -> {};
        group.restart(1);
        group.heal();

        repeatCalls();
        group.tick(25);
        repeatCalls();

        assertThat(outcome).isNotDone();
        group.tick(60);
        assertThat(group.settled(outcome).kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(group.read(1)).isEqualTo("1");
    }

    @Test
    void a_restarted_follower_takes_no_answer_to_its_former_process() {
        group.start(1L, 2L, 3L);
        List<Packet> answers = new ArrayList<>();
        group.isLost = (_, packet) -> has(packet, Packet.Answers.class) && answers.add(packet);
        var _ = group.propose(2, 5);
        group.restart(2);
        group.tick(3);
        CompletableFuture<Outcome<byte[]>> second = group.propose(2, 5);

        answers.forEach(packet -> group.member(2).loop.receive(Group.encode(packet, 1, 2)));

        assertThat(group.settled(second).result()).asString().isEqualTo("2");
    }

    @Test
    void a_lost_request_is_not_sent_again_and_ends_by_itself_among_others() {
        group.start(1L, 2L, 3L);
        noteCalls(true);
        CompletableFuture<Outcome<byte[]>> lost = group.propose(2, 5);
        group.heal();

        for (int tick = 0; tick < 30; tick++) {
            assertThat(lost).isNotDone();
            assertThat(group.settled(group.propose(2, 5)).kind()).isEqualTo(Kind.OK);
            group.tick(1);
        }

        assertThat(group.settled(lost).kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(group.read(1)).isEqualTo("30");
    }

    @Test
    void a_request_that_reaches_a_former_leader_has_had_no_effect() {
        group.start(1L, 2L, 3L);
        noteCalls(true);
        CompletableFuture<Outcome<byte[]>> late = group.propose(2, 5);
        group.call(1, node -> node.transferLeadership(3));

        repeatCalls();

        assertThat(group.settled(late).kind()).isEqualTo(Kind.UNAVAILABLE);
        assertThat(group.read(2)).isEqualTo("0");
    }

    @Test
    void the_stop_of_either_member_ends_a_request() {
        group.start(1L, 2L, 3L);
        group.isLost = (_, packet) -> Group.has(packet, MessageType.APPEND);
        CompletableFuture<Outcome<byte[]>> ofStopped = group.propose(2, 5);
        CompletableFuture<Outcome<byte[]>> ofRunning = group.propose(3, 5);

        group.stop(2);
        group.stop(1);

        assertThat(group.settled(ofStopped).kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(group.settled(ofRunning).kind()).isEqualTo(Kind.UNKNOWN);
    }

    @Test
    void a_leader_of_the_last_release_gets_no_request_and_the_outcome_says_why() {
        group.start(1L, 2L, 3L);
        group.showFirstForm(1, 2);
        group.tick(1);

        Outcome<byte[]> outcome = group.settled(group.propose(2, 5));

        assertThat(outcome.leader()).isOne();
        assertThat(outcome.toString()).contains("NOT_LEADER", "before its upgrade");
    }

    @Test
    void the_bytes_of_the_items_stay() throws IOException {
        Packet packet = new Packet(
                Packet.Form.SECOND,
                7,
                true,
                Directories.NONE,
                9,
                List.of(),
                List.of(
                        new Packet.Calls(1, 2, 3, 4, List.of(new Packet.Call(true, new byte[] {5}))),
                        new Packet.Answers(
                                1,
                                List.of(
                                        new Packet.Answer(4, Outcome.ok(new byte[] {6}, 8)),
                                        new Packet.Answer(5, Outcome.failed(Kind.UNKNOWN, 0, "a")))),
                        Packet.Addresses.of(Map.of(7L, new Packet.Address("b", 2)))));

        byte[] bytes = Group.encode(packet, 1, 2);

        assertThat(HexFormat.of().formatHex(bytes, 51, bytes.length))
                .isEqualTo("0c00000026" + "%016x%016x%016x%016x".formatted(1, 2, 3, 4) + "010000000105"
                        + "0d00000034" + "%016x%016x00%016x0000000106%016x03%016x0000000161".formatted(1, 4, 8, 5, 0)
                        + "0b0000001d" + "2f716793" + "00000001%016x%016x0000000162".formatted(7, 2));
        assertThat(Group.encode(PacketCodec.decode(bytes, new WalIdentity(1, 2)), 1, 2))
                .isEqualTo(bytes);
    }

    private List<CompletableFuture<Outcome<byte[]>>> proposeAtOnce(int count, int bytes) {
        List<CompletableFuture<Outcome<byte[]>>> outcomes = Stream.generate(
                        () -> group.member(2).loop.propose(new byte[bytes]))
                .limit(count)
                .toList();
        group.runJobs();
        return outcomes;
    }

    private void noteCalls(boolean areLost) {
        group.isLost = (_, packet) -> has(packet, Packet.Calls.class) && calls.add(packet) && areLost;
    }

    private void repeatCalls() {
        List.copyOf(calls).forEach(packet -> group.member(1).loop.receive(Group.encode(packet, 1, 1)));
        group.runJobs();
    }

    private static boolean has(Packet packet, Class<? extends Packet.Item> type) {
        return packet.items().stream().anyMatch(type::isInstance);
    }
}
