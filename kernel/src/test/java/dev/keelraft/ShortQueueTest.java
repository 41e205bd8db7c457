package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class ShortQueueTest {
    /** A positive number adds so many elements, a negative one takes so many, and 0 takes all. */
    @Property(tries = 200)
    void it_behaves_like_a_list(@ForAll List<@IntRange(min = -4, max = 4) Integer> calls) {
        ShortQueue<Integer> queue = new ShortQueue<>();
        List<Integer> model = new ArrayList<>();
        int next = 0;
        for (int call : calls) {
            for (int i = 0; i < call; i++) {
                queue.add(next);
                model.add(next++);
            }
            if (call <= 0) {
                List<Integer> first = call == 0 ? model : model.subList(0, Math.min(-call, model.size()));
                assertThat(call == 0 ? queue.takeAll() : queue.take(first.size()))
                        .isEqualTo(first);
                first.clear();
            }
            assertThat(queue.size()).isEqualTo(model.size());
            assertThat(queue.peek()).isEqualTo(model.isEmpty() ? null : model.get(0));
        }
    }
}
