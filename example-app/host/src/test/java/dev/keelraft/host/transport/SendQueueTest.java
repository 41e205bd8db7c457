package dev.keelraft.host.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.transport.SendQueue.Offer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SendQueueTest {
    private static final int LARGE = SendQueue.LARGE_BYTES;

    private final SendQueue<Item> queue = new SendQueue<>(10_000, 100L * LARGE);
    private final List<Item> taken = new ArrayList<>();

    private record Item(long group, long number) {}

    private static Offer offer(SendQueue<Item> to, long group, long number, int bytes) {
        return to.offer(new Item(group, number), group, bytes + 24);
    }

    private void takeAll() throws InterruptedException {
        int before;
        do {
            before = taken.size();
            queue.take(taken, 0);
        } while (taken.size() > before);
    }

    private List<Long> numbers() {
        return taken.stream().map(Item::number).toList();
    }

    @Test
    void small_items_overtake_large_items_of_other_groups_only() throws InterruptedException {
        offer(queue, 1, 1, LARGE);
        offer(queue, 1, 2, 0);
        offer(queue, 2, 3, 0);
        offer(queue, 2, 4, LARGE);
        offer(queue, 3, 5, 0);
        takeAll();
        assertThat(numbers()).containsExactly(3L, 5L, 1L, 2L, 4L);
    }

    @Test
    void a_large_item_is_overtaken_by_a_bounded_number() throws InterruptedException {
        offer(queue, 1, 1, LARGE);
        for (int i = 0; i < 200; i++) {
            offer(queue, 2, 2, 1000);
        }
        takeAll();
        assertThat(numbers().indexOf(1L)).isEqualTo(SendQueue.BATCH_BYTES / 1024);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void the_items_of_a_group_keep_their_order(long seed) throws InterruptedException {
        Random random = new Random(seed);
        Map<Long, Long> last = new HashMap<>();
        int offered = 0;
        for (int i = 1; i <= 20_000; i++) {
            boolean large = random.nextInt(20) == 0;
            if (offer(queue, random.nextInt(4), i, large ? LARGE : random.nextInt(100))
                    .isTaken()) {
                offered++;
            }
            if (random.nextInt(50) == 0) {
                queue.take(taken, 0);
            }
        }
        takeAll();
        assertThat(taken).hasSize(offered);
        for (Item item : taken) {
            long number = item.number();
            Long before = last.put(item.group(), number);
            assertThat(number).as("seed " + seed).isGreaterThan(before == null ? 0 : before);
        }
    }

    @Test
    void a_full_queue_says_so_once_until_half_of_it_is_empty() throws InterruptedException {
        SendQueue<Item> small = new SendQueue<>(4, 1000);
        for (int i = 0; i < 4; i++) {
            assertThat(offer(small, 1, i, 0)).matches(Offer::isTaken);
        }
        assertThat(offer(small, 1, 5, 0)).isEqualTo(Offer.FULL_FIRST);
        assertThat(offer(small, 1, 5, 0)).isEqualTo(Offer.FULL);
        small.take(taken, 0);
        assertThat(taken).hasSize(4);
        assertThat(offer(small, 1, 6, 5000)).as("longer than the queue, alone").matches(Offer::isTaken);
        assertThat(offer(small, 1, 7, 0)).isEqualTo(Offer.FULL_FIRST);
    }

    @Test
    void large_items_leave_room_for_small_ones() {
        int taken = 0;
        while (offer(queue, 1, 1, LARGE).isTaken()) {
            taken++;
        }
        assertThat(taken).isBetween(80, 90);
        assertThat(offer(queue, 2, 1, 100)).matches(Offer::isTaken);
    }

    @Test
    void a_closed_queue_takes_nothing_and_wakes_the_thread_that_waits() throws InterruptedException {
        offer(queue, 1, 1, 0);
        Thread closer = new Thread(queue::close);
        closer.start();
        while (queue.take(taken, 60_000)) {
            taken.clear();
        }
        closer.join();
        assertThat(offer(queue, 1, 1, 0)).isEqualTo(Offer.CLOSED);
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, LARGE})
    void a_group_that_fills_the_queue_neither_holds_up_nor_shuts_out_another(int bytes) throws InterruptedException {
        for (int i = 0; i < 200; i++) {
            offer(queue, 1, 1, bytes);
        }
        offer(queue, 2, 2, 10_000);
        takeAll();

        assertThat(numbers().indexOf(2L)).isBetween(0, 8);
    }

    @Test
    void groups_with_large_items_take_turns() throws InterruptedException {
        List.of(1L, 1L, 1L, 2L, 2L).forEach(group -> offer(queue, group, group, LARGE));
        takeAll();

        assertThat(numbers()).containsExactly(1L, 2L, 1L, 2L, 1L);
    }
}
