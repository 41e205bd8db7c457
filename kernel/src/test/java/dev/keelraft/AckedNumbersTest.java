package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfState;
import dev.keelraft.quorum.MajorityConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AckedNumbersTest {
    @ParameterizedTest
    @ValueSource(ints = {8, 9, 17, 100})
    void a_large_quorum_looks_up_each_answer_once(int size) {
        List<Long> ids = new SplittableRandom(size).longs(size).boxed().toList();
        AckedNumbers numbers = new AckedNumbers(1);
        numbers.ask(size);
        for (int i = 0; i < size; i++) {
            assertThat(numbers.applyAsLong(ids.get(i))).isZero();
            numbers.answer(ids.get(i), i + 1);
        }
        for (int i = 0; i < size; i++) {
            assertThat(numbers.applyAsLong(ids.get(i))).isEqualTo(i + 1);
        }

        List<Long> asked = new ArrayList<>();
        long confirmed = MajorityConfig.of(ConfState.of(ids).voters()).committedIndex(voter -> {
            asked.add(voter);
            return numbers.applyAsLong(voter);
        });

        assertThat(confirmed).isEqualTo((size + 1) / 2);
        assertThat(asked).containsExactlyInAnyOrderElementsOf(ids);
    }
}
