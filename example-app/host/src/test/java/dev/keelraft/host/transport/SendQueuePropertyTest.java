package dev.keelraft.host.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.transport.SendQueue.Offer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class SendQueuePropertyTest {
    private static final Object MESSAGE = new Object();

    /** The steps: 1 to 9 offer a message of this many bytes; 0 polls; -1 closes; -2 opens. */
    @Property(tries = 500)
    void a_queue_keeps_the_order_and_both_bounds_and_says_each_overflow_once(
            @ForAll @Size(max = 60) List<@IntRange(min = -2, max = 9) Integer> steps) {
        SendQueue<Object> queue = new SendQueue<>(4, 20);
        Deque<Object> model = new ArrayDeque<>();
        Deque<Integer> sizes = new ArrayDeque<>();
        boolean open = true;
        boolean overflow = false;
        boolean idle = true;
        for (int step : steps) {
            int sum = sizes.stream().mapToInt(Integer::intValue).sum();
            if (step > 0) {
                Object message = new Object();
                Offer expected;
                if (!open) {
                    expected = Offer.CLOSED;
                } else if (model.size() >= 4 || (!model.isEmpty() && sum + step > 20)) {
                    expected = overflow ? Offer.FULL : Offer.FULL_FIRST;
                    overflow = true;
                } else {
                    expected = idle ? Offer.TAKEN_FIRST : Offer.TAKEN;
                    idle = false;
                    model.add(message);
                    sizes.add(step);
                }
                assertThat(queue.offer(message, 0, step)).isEqualTo(expected);
            } else if (step == 0) {
                assertThat(queue.poll().orElse(null)).isSameAs(model.poll());
                idle = idle || sizes.poll() == null;
                int left = sizes.stream().mapToInt(Integer::intValue).sum();
                overflow = overflow && (sizes.size() > 2 || left > 10);
            } else if (step == -1) {
                assertThat(queue.close()).containsExactlyElementsOf(model);
                model.clear();
                sizes.clear();
                open = false;
                idle = true;
                overflow = false;
            } else {
                queue.open();
                open = true;
            }
        }
        assertThat(queue.close()).containsExactlyElementsOf(model);
    }

    @Example
    void a_message_that_is_longer_than_the_queue_may_have_goes_alone() {
        SendQueue<Object> queue = new SendQueue<>(4, 20);
        assertThat(queue.offer(MESSAGE, 0, 100)).isEqualTo(Offer.TAKEN_FIRST);
        assertThat(queue.offer(MESSAGE, 0, 1)).isEqualTo(Offer.FULL_FIRST);
        assertThat(queue.poll().orElse(null)).isSameAs(MESSAGE);
        assertThat(queue.offer(MESSAGE, 0, 1)).isEqualTo(Offer.TAKEN);
    }
}
