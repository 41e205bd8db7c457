package dev.keelraft.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.InaccessibleObjectException;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FingerprintTest {
    record Holder(Object value, int counter) {}

    @Test
    void a_field_counts_unless_it_is_ignored() {
        Fingerprint all = new Fingerprint();
        Fingerprint some = new Fingerprint(List.of("search.FingerprintTest$Holder.counter"));
        assertThat(all.of(new Holder("a", 1))).isNotEqualTo(all.of(new Holder("a", 2)));
        assertThat(some.of(new Holder("a", 1)))
                .isEqualTo(some.of(new Holder("a", 2)))
                .isNotEqualTo(some.of(new Holder("b", 1)));
    }

    @Test
    void the_contents_of_arrays_and_collections_count() {
        List<Object> values = List.of(
                new long[] {1, 2},
                new long[] {2, 1},
                new byte[1],
                new byte[2],
                List.of(3L),
                Set.of(4L),
                Map.of(1L, true),
                Map.of(1L, false));
        assertThat(values.stream().map(new Fingerprint()::of)).doesNotHaveDuplicates();
    }

    @Test
    void an_ignored_field_that_does_not_exist_is_refused() {
        assertThatThrownBy(() -> new Fingerprint(List.of("Raft.gone")))
                .hasMessageContaining("Raft.gone does not exist");
    }

    @Test
    void a_value_that_cannot_be_read_is_not_skipped() {
        assertThatThrownBy(() -> new Fingerprint().of(new Holder(new BitSet(), 0)))
                .isInstanceOf(InaccessibleObjectException.class);
    }
}
