package dev.keelraft.wal.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import net.jqwik.api.Example;

class TermRunsTest {
    @Example
    void runs_of_terms_answer_like_a_list() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            TermRuns runs = new TermRuns(1);
            long[] terms = new long[400];
            int from = 1;
            int end = 1;
            for (int i = 0; i < 120; i++) {
                switch (random.nextInt(4)) {
                    case 0, 1 -> {
                        terms[end] = (end > from ? terms[end - 1] : 1) + (random.nextInt(3) == 0 ? 1 : 0);
                        runs.add(terms[end], 1);
                        end++;
                    }
                    case 2 -> {
                        end = from + random.nextInt(end - from + 1);
                        runs.truncateFrom(end);
                    }
                    default -> {
                        int through = from - 1 + random.nextInt(Math.max(1, (end - from + 2) / 3));
                        runs.removeThrough(through);
                        from = Math.max(from, through + 1);
                        end = Math.max(end, from);
                    }
                }
                for (int index = 0; index < end + 2; index++) {
                    long expected = index >= from && index < end ? terms[index] : TermRuns.UNKNOWN;
                    assertThat(runs.term(index))
                            .as("seed %s, index %s", seed, index)
                            .isEqualTo(expected);
                }
            }
        }
    }

    @Example
    void runs_may_begin_below_what_was_covered() {
        TermRuns runs = new TermRuns(11);
        runs.truncateFrom(8);
        runs.add(3, 1);
        assertThat(runs.term(8)).isEqualTo(3);
        assertThat(runs.term(7)).isEqualTo(TermRuns.UNKNOWN);
        runs.removeThrough(5);
        assertThat(runs.term(8)).isEqualTo(3);
        runs.removeThrough(20);
        runs.add(4, 1);
        assertThat(runs.term(21)).isEqualTo(4);
    }
}
