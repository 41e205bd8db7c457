package dev.keelraft.wal.internal.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.wal.Driver;
import java.util.List;
import net.jqwik.api.Example;

class LayoutTest {
    @Example
    void sequence_numbers_are_sixteen_small_hexadecimal_digits() {
        assertThat(Layout.sequenceOf("00000000000000ff.wal")).isEqualTo(255);
        assertThat(Layout.sequenceOf("7fffffffffffffff.wal")).isEqualTo(Long.MAX_VALUE);
        for (String wrong : List.of(
                "00000000000000FF.wal",
                "ffffffffffffffff.wal",
                "0000000000000000.wal",
                "00000000000000ff.tmp",
                "ff.wal",
                "next.tmp",
                "")) {
            assertThat(Layout.sequenceOf(wrong)).isZero();
        }
        Layout layout = Layout.in(Driver.DATA);
        assertThat(Layout.sequenceOf(layout.segment(77).getFileName().toString()))
                .isEqualTo(77);
    }

    @Example
    void names_that_an_open_may_delete_are_those_of_preparations() {
        Layout layout = Layout.in(Driver.DATA);
        for (String temporary : List.of("next.tmp", "spare-0000000000000001.tmp")) {
            assertThat(layout.isTemporary(temporary)).as(temporary).isTrue();
        }
        for (String other : List.of("spare-1", "1.tmp", "0000000000000001.wal", "next.tmp.wal")) {
            assertThat(layout.isTemporary(other)).as(other).isFalse();
        }
    }
}
