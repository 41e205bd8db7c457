package dev.keelraft.wal.internal.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Random;
import net.jqwik.api.Example;

class FrameIndexTest {
    @Example
    void the_index_of_frames_answers_like_a_list() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            FrameIndex frames = new FrameIndex(1);
            int[] lsn = new int[1000];
            int from = 1;
            int end = 1;
            for (int i = 1; i < 150; i++) {
                if (random.nextInt(5) > 0) {
                    int first = random.nextInt(4) == 0 ? from + random.nextInt(end - from + 1) : end;
                    int count = 1 + random.nextInt(5);
                    frames.add(first, count, i, i + 7);
                    for (int index = first; index < first + count; index++) {
                        lsn[index] = i;
                    }
                    end = first + count;
                } else {
                    int through = from - 1 + random.nextInt(Math.max(1, (end - from + 2) / 2));
                    frames.removeThrough(through);
                    from = Math.max(from, through + 1);
                    end = Math.max(end, from);
                }
                assertThat(frames.firstIndexBefore(Long.MAX_VALUE, 0)).isEqualTo(from < end ? from : Long.MAX_VALUE);
                for (int index = from; index < end; index++) {
                    int row = frames.rowOf(index);
                    assertThat(frames.lsn(row))
                            .as("seed %s, index %s", seed, index)
                            .isEqualTo(lsn[index]);
                    assertThat(frames.bytes(row)).isEqualTo(lsn[index] + 7);
                    assertThat(frames.firstIndex(row)).isLessThanOrEqualTo(index);
                    assertThat(frames.endIndex(row)).isGreaterThan(index);
                }
            }
        }
    }

    @Example
    void the_row_of_an_index_that_no_frame_holds_is_not_asked_for() {
        FrameIndex frames = new FrameIndex(5);
        frames.add(5, 3, 100, 10);
        assertThatThrownBy(() -> frames.rowOf(4)).isInstanceOf(AssertionError.class);
        assertThatThrownBy(() -> frames.rowOf(8)).isInstanceOf(AssertionError.class);
    }

    @Example
    void a_frame_index_finds_the_entries_before_each_position_with_all_bits() {
        long large = (5L << 32) - 7;
        FrameIndex frames = new FrameIndex(large);
        for (int row = 0; row < 20; row++) {
            frames.add(large + 2L * row, 2, large + 8L * row, 8);
        }
        frames.removeThrough(large + 2);
        for (int row = 0; row <= 20; row++) {
            assertThat(frames.endIndexBefore(large + 8L * row)).isEqualTo(large + Math.max(3, 2 * row));
        }
    }
}
