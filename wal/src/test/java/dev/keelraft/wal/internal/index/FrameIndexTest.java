package dev.keelraft.wal.internal.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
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
                    frames.add(first, count, 1, i, i + 7);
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
    void moves_between_appends_and_releases_keep_the_frame_of_each_entry() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            FrameIndex frames = new FrameIndex(1);
            long[] expected = new long[2000];
            int from = 1;
            int end = 1;
            for (int lsn = 1; lsn < 200; lsn++) {
                int kind = from == end ? 0 : random.nextInt(12);
                int first = kind < 4 ? end : from + random.nextInt(end - from);
                int count = 1 + random.nextInt(9);
                if (kind < 5) {
                    frames.add(first, count, 1, lsn, lsn);
                    end = first + count;
                    Arrays.fill(expected, first, end, lsn);
                } else if (kind == 5) {
                    frames.removeThrough(first);
                    from = first + 1;
                } else {
                    frames.move(first, Math.min(count, end - first), lsn, lsn);
                    Arrays.fill(expected, first, Math.min(first + count, end), lsn);
                }
                assertThat(IntStream.range(from, end)
                                .mapToLong(index -> frames.lsn(frames.rowOf(index)))
                                .toArray())
                        .as("seed %s", seed)
                        .isEqualTo(Arrays.copyOfRange(expected, from, end));
            }
        }
    }

    @Example
    void a_replay_of_copies_shifts_each_row_only_a_few_times() {
        int rows = 5000;
        FrameIndex frames = new FrameIndex(1);
        frames.resetToMissing(1, rows + 1);
        for (int index = rows + 1; index <= 2 * rows; index++) {
            frames.add(index, 1, 1, index, 1);
        }
        long shifted = 0;
        for (int index = 1; index <= rows; index++) {
            shifted += frames.move(index, 1, 2 * rows + index, 1);
        }
        for (int index = 1; index <= 2 * rows; index += 2) {
            shifted += frames.move(index, 2, 3 * rows + index, 1);
        }
        assertThat(frames.positions()).hasSize(rows).isSorted();
        assertThat(shifted).isLessThan(10L * rows);
    }

    @Example
    void the_row_of_an_index_that_no_frame_holds_is_not_asked_for() {
        FrameIndex frames = new FrameIndex(5);
        frames.add(5, 3, 1, 100, 10);
        assertThatThrownBy(() -> frames.rowOf(4)).isInstanceOf(AssertionError.class);
        assertThatThrownBy(() -> frames.rowOf(8)).isInstanceOf(AssertionError.class);
    }

    @Example
    void a_frame_index_finds_the_entries_before_each_position_with_all_bits() {
        long large = (5L << 32) - 7;
        FrameIndex frames = new FrameIndex(large);
        for (int row = 0; row < 20; row++) {
            frames.add(large + 2L * row, 2, 1, large + 8L * row, 8);
        }
        frames.removeThrough(large + 2);
        for (int row = 0; row <= 20; row++) {
            assertThat(frames.endIndexBefore(large + 8L * row)).isEqualTo(large + Math.max(3, 2 * row));
        }
    }
}
