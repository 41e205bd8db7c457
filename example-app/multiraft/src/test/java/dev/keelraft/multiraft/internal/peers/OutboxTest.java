package dev.keelraft.multiraft.internal.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Report;
import dev.keelraft.testkit.Dice;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two outboxes, and the packets between them. */
class OutboxTest {
    private static final Report PING =
            new Report(Report.Stance.WILLING, 0, List.of(), List.of(), false, Report.NONE.delays(), List.of());

    private final Clock clock = new Clock(10, 100_000, () -> 0);
    private final End one = new End(1, 1);
    private final End two = new End(2, 1);

    private final class End implements Line.Listener {
        final Outbox outbox;
        final long peer;
        final List<Packet> packets = new ArrayList<>();
        final List<Packet.Item> arrived = new ArrayList<>();
        final List<Packet.Item> lost = new ArrayList<>();
        final List<Packet.Item> unsent = new ArrayList<>();

        End(long store, long boot) {
            outbox = new Outbox(store, boot, clock, 256 << 20, (packet, bytes) -> packets.add(packet), this);
            peer = 3L - Ids.process(store);
        }

        /** Returns the packets since the last call. */
        List<Packet> flush() {
            outbox.flush();
            List<Packet> sent = List.copyOf(packets);
            packets.clear();
            return sent;
        }

        Packet send(Packet.Item item) {
            outbox.add(peer, item);
            return flush().get(0);
        }

        Packet ping() {
            outbox.ping(peer, PING, Packet.trailer(Set.of(), Map.of()));
            return flush().get(0);
        }

        void request(long group, long number, byte[] content) {
            outbox.lineTo(peer)
                    .addCall(group, new Packet.Request(number, peer, 1, 0, group, content), Long.MAX_VALUE, true);
        }

        /** Returns whether the packet acknowledges anything new. */
        boolean receive(Packet packet) {
            outbox.receive(packet);
            boolean isNews = outbox.acknowledge(packet);
            outbox.unpack(packet, item -> {
                if (!Packet.isTrailer(item) && !(item instanceof Packet.Sequence)) {
                    arrived.add(item);
                }
            });
            return isNews;
        }

        List<Packet.Request> requests() {
            return arrived.stream()
                    .filter(Packet.Request.class::isInstance)
                    .map(Packet.Request.class::cast)
                    .toList();
        }

        @Override
        public void lost(Packet.Item item, int process) {
            lost.add(item);
        }

        @Override
        public void unsent(Packet.Item item, int process) {
            unsent.add(item);
        }

        @Override
        public void late(Packet.Item item, int process, boolean isRefusable) {
            throw new AssertionError("late: " + item);
        }
    }

    private void acquaint() {
        two.receive(one.ping());
        one.receive(two.ping());
    }

    private void exchange() {
        for (int round = 0; round < 100; round++) {
            one.flush().forEach(two::receive);
            two.flush().forEach(one::receive);
        }
    }

    @Test
    void a_receipt_counts_once_and_repeats_only_the_missing_packet() {
        two.receive(one.send(new Packet.Wake(1)));
        assertThat(one.receive(two.send(new Packet.Wake(0)))).isTrue();
        Packet late = one.send(new Packet.Wake(2));
        two.receive(one.send(new Packet.Wake(3)));
        IntStream.range(0, 7).forEach(i -> clock.tick());
        Packet answer = two.send(new Packet.Wake(0));

        assertThat(one.receive(answer)).isTrue();
        assertThat(one.receive(answer)).isFalse();
        assertThat(two.outbox.receive(late)).isFalse();
        assertThat(one.flush())
                .singleElement()
                .satisfies(packet -> assertThat(packet.items())
                        .startsWith(new Packet.Wake(2))
                        .hasSize(2));
        assertThat(one.lost).isEmpty();
        assertThat(one.outbox.roundTripTicks(2))
                .as("the time at the receiver does not count")
                .isZero();
    }

    @Test
    void a_repeated_packet_passes_no_request_on() {
        one.request(0, 1, new byte[1]);
        Packet packet = one.flush().get(0);

        two.receive(packet);
        two.receive(packet);
        two.receive(new End(1, 2).ping());
        two.receive(packet);

        assertThat(two.requests()).hasSize(1);
    }

    @Test
    void a_missing_packet_is_repeated_and_only_signs_of_life_overtake_it() {
        acquaint();
        one.request(0, 1, new byte[1]);
        one.flush();
        one.request(0, 2, new byte[1]);
        two.receive(one.send(new Packet.Wake(3)));
        assertThat(two.arrived).containsExactly(new Packet.Wake(3));

        exchange();

        assertThat(two.arrived).hasSize(3);
        assertThat(two.requests()).map(Packet.Request::number).containsExactly(1L, 2L);
        assertThat(one.lost).isEmpty();
    }

    @Test
    void a_line_still_carries_after_it_has_lost_more_than_the_largest_window() {
        acquaint();
        int count = (int) (2 * Window.MAX_BYTES / (1 << 20));
        for (int number = 0; number < count; number++) {
            one.request(0, number, new byte[1 << 20]);
            one.flush();
            two.receive(one.ping());
            one.receive(two.ping());
            exchange();
        }

        assertThat(two.requests().size()).isEqualTo(count);
    }

    @Test
    void a_packet_that_never_arrives_is_given_up_and_the_later_ones_pass() {
        acquaint();
        one.request(0, 1, new byte[1]);
        one.flush();
        one.request(0, 2, new byte[1]);
        two.receive(one.flush().get(0));
        for (int round = 0; round < 10; round++) {
            two.flush().forEach(one::receive);
            one.flush();
            two.receive(one.ping());
        }

        assertThat(one.lost).singleElement().hasFieldOrPropertyWithValue("number", 1L);
        assertThat(two.requests()).map(Packet.Request::number).containsExactly(2L);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void large_items_arrive_once_whole_and_in_order_whatever_the_network_does(long seed) {
        acquaint();
        Dice dice = new Dice(seed);
        List<byte[]> contents = new ArrayList<>();
        for (int number = 0; number < 30; number++) {
            contents.add(new byte[dice.nextInt(200_000)]);
            dice.nextBytes(contents.get(number));
            one.request(number % 3, number, contents.get(number));
        }
        List<Packet> onTheWay = new ArrayList<>();
        for (int round = 0; round < 2000; round++) {
            onTheWay.addAll(one.flush());
            onTheWay.add(one.ping());
            while (onTheWay.size() > 2) {
                int at = dice.nextInt(10) == 0 ? 1 : 0;
                Packet packet = dice.nextInt(20) == 0 ? onTheWay.get(at) : onTheWay.remove(at);
                if (dice.nextInt(20) > 0) {
                    two.receive(packet);
                }
            }
            one.receive(two.ping());
        }

        assertThat(two.requests())
                .hasSize(30)
                .allMatch(request -> Arrays.equals(request.content(), contents.get((int) request.number())));
        assertThat(two.requests().stream()
                        .filter(request -> request.group() == 1)
                        .map(Packet.Request::number))
                .isSorted();
    }

    @Test
    void groups_get_equal_bytes_and_a_small_item_passes_a_full_window() {
        acquaint();
        one.request(0, 0, new byte[1 << 20]);
        IntStream.range(0, 200).forEach(i -> one.request(1, 1, new byte[10_000]));
        one.request(2, 2, new byte[100]);
        one.flush().forEach(two::receive);
        assertThat(two.requests()).map(Packet.Request::number).containsExactly(2L);

        exchange();

        assertThat(two.requests().stream().map(Packet.Request::number).toList().indexOf(0L))
                .isBetween(90, 110);
    }

    @Test
    void an_item_is_lost_only_if_its_last_piece_has_left() {
        acquaint();
        one.request(0, 1, new byte[30_000]);
        one.request(0, 2, new byte[1 << 20]);

        one.outbox.abandon(2);

        assertThat(one.lost)
                .filteredOn(Packet.Request.class::isInstance)
                .extracting("number")
                .containsExactly(1L);
        assertThat(one.unsent).extracting("number").containsExactly(2L);
    }

    @Test
    void a_restarted_receiver_gets_again_what_it_had_not_acknowledged() {
        two.receive(one.send(new Packet.Wake(1)));
        End restarted = new End(2, 2);
        restarted.receive(one.send(new Packet.Wake(2)));
        one.receive(restarted.send(new Packet.Wake(0)));
        one.flush().forEach(restarted::receive);

        assertThat(restarted.arrived).containsExactlyInAnyOrder(new Packet.Wake(1), new Packet.Wake(2));
        assertThat(one.lost).isEmpty();
    }

    @Test
    void a_receipt_for_an_earlier_start_acknowledges_nothing() {
        two.receive(one.send(new Packet.Wake(1)));
        End restarted = new End(1, 2);
        restarted.send(new Packet.Wake(2));

        assertThat(restarted.receive(two.send(new Packet.Wake(0)))).isFalse();
    }

    @Test
    void a_heartbeat_is_left_out_while_an_equal_one_is_on_its_way() {
        Packet.Item heartbeat =
                new Packet.Raft(0, new Message(MessageType.HEARTBEAT, 1, 2, 1, new Body.Heartbeat(0, new byte[0])));
        two.receive(one.send(heartbeat));
        one.outbox.add(2, heartbeat);
        assertThat(one.flush()).isEmpty();

        one.receive(two.send(new Packet.Wake(0)));
        assertThat(one.send(heartbeat).items()).contains(heartbeat);

        one.outbox.abandon(2);
        assertThat(one.send(heartbeat).items()).as("nor after its loss").contains(heartbeat);
    }

    @Test
    void a_receipt_for_an_earlier_store_acknowledges_nothing() {
        two.receive(one.send(new Packet.Wake(1)));
        End wiped = new End(7 * Ids.MAX_PROCESSES + 1, 1);
        IntStream.range(0, 5).forEach(i -> wiped.send(new Packet.Wake(2)));

        assertThat(wiped.receive(two.send(new Packet.Wake(0)))).isFalse();
    }

    @Test
    void a_peer_that_waits_for_an_acknowledged_packet_gets_the_later_ones() {
        acquaint();
        one.request(0, 1, new byte[1]);
        two.outbox.receive(one.flush().get(0));
        one.request(0, 2, new byte[1]);
        for (int tick = 0; tick <= 2 * clock.timeout; tick++) {
            exchange();
            one.receive(two.ping());
            clock.tick();
            one.outbox.tick();
        }
        two.receive(one.ping());

        assertThat(two.requests()).map(Packet.Request::number).containsExactly(2L);
    }

    @Test
    void what_a_deaf_peer_never_acknowledges_is_freed() {
        one.send(new Packet.Wake(1));
        for (int tick = 0; tick < 2 * clock.timeout; tick++) {
            clock.tick();
            one.outbox.tick();
        }

        assertThat(one.lost).containsExactly(new Packet.Wake(1));
    }
}
