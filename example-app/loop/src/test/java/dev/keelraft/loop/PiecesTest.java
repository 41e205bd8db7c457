package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.MessageType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No packet exceeds the limit of the transport, and each command still arrives. */
class PiecesTest {
    private static final int MIB = 1 << 20;

    private final Group group = new Group();
    private int pieces;

    private static boolean isPiece(Packet packet) {
        return packet.items().stream().anyMatch(Packet.Piece.class::isInstance);
    }

    private void await(CompletableFuture<Outcome<byte[]>> outcome, int maxTicks) {
        for (int tick = 0; !outcome.isDone(); tick++) {
            assertThat(tick).isLessThan(maxTicks);
            group.tick(1);
        }
        assertThat(outcome.join().kind()).isEqualTo(Kind.OK);
    }

    @ParameterizedTest
    @ValueSource(ints = {MIB - 400, MIB, 8 * MIB})
    void by_default_no_packet_exceeds_one_mib_and_no_byte_is_sent_twice(int bytes) {
        group.start(1L, 2L);

        await(group.propose(1, bytes), 0);

        assertThat(group.largestPacketBytes).isLessThanOrEqualTo(MIB);
        assertThat(group.sentBytes).isLessThan(bytes * 21L / 20);
    }

    @Test
    void a_transport_cannot_raise_the_limit_and_one_below_512_bytes_is_refused() {
        group.maxPacketBytes = OptionalInt.of(4 * MIB);
        group.start(1L, 2L).write(1, 2 * MIB);
        assertThat(group.largestPacketBytes).isLessThanOrEqualTo(MIB);

        group.maxPacketBytes = OptionalInt.of(511);
        assertThatThrownBy(() -> group.add(3)).hasMessageContainingAll("maxPacketBytes is 511", "512");
    }

    @Test
    void a_full_append_of_small_commands_needs_no_pieces() {
        group.compaction = new Compaction() {};
        group.start(1L, 2L).isLost = (to, packet) -> isPiece(packet);

        var outcomes = Stream.generate(() -> group.member(1).loop.propose(new byte[1030]))
                .limit(3000)
                .toList();
        group.runJobs();

        assertThat(outcomes).allMatch(CompletableFuture::isDone);
        assertThat(group.largestPacketBytes).isBetween(MIB / 3, MIB);
    }

    /** With seven voters, even a heartbeat is too large for the lower limit. */
    @ParameterizedTest
    @ValueSource(ints = {512, 1400, 64 << 10})
    void commands_snapshots_and_heartbeats_fit_a_stated_limit(int limit) {
        group.maxPacketBytes = OptionalInt.of(limit);
        group.compaction = Group.keeping(true);
        group.paddingBytes = 100_000;
        group.start(1L, 2L, 3L, 4L, 5L, 6L, 7L).write(6, 70_000);

        group.add(8);
        group.change(1, ChangeType.ADD_LEARNER, 8);
        group.tick(3);

        assertThat(group.read(8)).isEqualTo("6");
        assertThat(group.largestPacketBytes).isLessThanOrEqualTo(limit);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void pieces_and_receipts_may_be_lost_repeated_and_reordered(long seed) {
        group.maxPacketBytes = OptionalInt.of(2000);
        group.start(1L, 2L);
        Random random = new Random(seed);
        List<Runnable> onTheWay = new ArrayList<>();
        group.network = delivery ->
                onTheWay.addAll(Collections.nCopies(random.nextInt(10) == 0 ? 2 * random.nextInt(2) : 1, delivery));

        var outcome = group.propose(1, 200_000);
        for (int tick = 0; !outcome.isDone(); tick++) {
            assertThat(tick).isLessThan(500);
            Collections.shuffle(onTheWay, random);
            group.jobs.addAll(onTheWay);
            onTheWay.clear();
            group.tick(1);
        }

        assertThat(outcome.join().kind()).isEqualTo(Kind.OK);
        assertThat(group.warnings).isEmpty();
    }

    /** Each packet takes two ticks, and those of one tick arrive in any order. */
    @Test
    void on_a_long_link_a_large_command_takes_one_round_trip_and_no_piece_is_sent_twice() {
        group.start(1L, 2L);
        Random random = new Random(1);
        Deque<List<Runnable>> onTheWay = new ArrayDeque<>(List.of(new ArrayList<>(), new ArrayList<>()));
        group.network = delivery -> onTheWay.getLast().add(delivery);

        List<Integer> ticks = new ArrayList<>();
        for (int command = 0; command < 4; command++) {
            int tick = 0;
            for (var outcome = group.propose(1, 3 * MIB); !outcome.isDone() && tick < 100; tick++) {
                Collections.shuffle(onTheWay.getFirst(), random);
                group.jobs.addAll(onTheWay.removeFirst());
                onTheWay.addLast(new ArrayList<>());
                group.tick(1);
            }
            ticks.add(tick);
        }

        assertThat(ticks).containsExactly(20, 4, 4, 4);
        assertThat(group.sentBytes).isLessThan(12 * MIB + MIB / 4);
    }

    /** The link has a long queue, and carries one piece in each tick, or in so many. */
    @ParameterizedTest
    @ValueSource(ints = {1, 25})
    void on_a_thin_link_few_pieces_wait_and_few_are_repeated(int ticksPerPiece) {

        group.start(1L, 2L);
        Queue<Runnable> waiting = new ArrayDeque<>();
        boolean[] isPiece = {false};
        group.isLost = (to, packet) -> {
            isPiece[0] = isPiece(packet);
            return false;
        };
        group.network = delivery -> (isPiece[0] ? waiting : group.jobs).add(delivery);

        var outcome = group.propose(1, 6 * MIB);
        for (int steps = 0; !outcome.isDone(); steps++) {
            assertThat(waiting).hasSizeLessThan(steps < 40 ? 20 : 7);
            assertThat(steps).isLessThan(115);
            group.tick(ticksPerPiece);
            group.jobs.add(waiting.remove());
            group.runJobs();
        }
    }

    /** Netty's default: the transport takes any packet while its queue is empty, and no further one. */
    @Test
    void a_large_command_passes_a_transport_that_takes_one_piece_at_a_time() {
        group.start(1L, 2L);
        boolean[] isFull = {false};
        group.isLost = (to, packet) -> {
            boolean isDropped = to == 2 && isFull[0];
            isFull[0] |= to == 2 && isPiece(packet);
            return isDropped;
        };
        group.network = delivery -> group.jobs.add(() -> {
            isFull[0] = false;
            delivery.run();
        });

        await(group.propose(1, 5 * MIB), 20);

        assertThat(group.sentBytes).isLessThan(12 * MIB);
    }

    @Test
    void later_commands_do_not_overtake_a_large_one() {
        group.start(1L, 2L);
        group.isLost = (to, packet) -> isPiece(packet) && ++pieces > 4;
        var large = group.propose(1, 3 * MIB);
        var small = group.propose(1, 1);
        group.call(1, node -> {
            node.reportUnreachable(2);
            return true;
        });
        group.tick(8);
        group.isLost = (to, packet) -> {
            assertThat(Group.has(packet, MessageType.APPEND) && !large.isDone() && pieces < 48)
                    .isFalse();
            pieces += isPiece(packet) ? 1 : 0;
            return false;
        };

        await(small, 30);

        group.tick(10);
        assertThat(group.sentBytes).isLessThan(4 * MIB);
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_command_arrives_although_its_receiver_restarts_in_the_middle() {
        group.start(1L, 2L, 3L).stop(3);
        group.isLost = (to, packet) -> to == 2 && isPiece(packet) && ++pieces > 10;
        var outcome = group.propose(1, 2 * MIB);

        group.restart(2);
        group.heal();

        await(outcome, 30);
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_leader_warns_of_a_member_that_answers_but_stores_nothing() {
        group.start(1L, 2L, 3L).stop(2);
        group.restart(2);
        group.isLost = (to, packet) -> to == 3 && Group.has(packet, MessageType.APPEND);
        group.tick(200);
        assertThat(group.warnings).isEmpty();

        group.write(1, 1);
        group.tick(120);

        assertThat(group.warnings).singleElement().asString().contains("member 1 hears member 3", "maxPacketBytes");
        assertThat(group.call(1, RawNode::leader)).isOne();
    }
}
