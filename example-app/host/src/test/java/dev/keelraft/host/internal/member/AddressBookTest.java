package dev.keelraft.host.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressBookTest {
    private static final int LEAVING_TICKS = 3;

    private final List<Map<Long, String>> told = new ArrayList<>();
    private final AddressBook book = new AddressBook(told::add, 1, LEAVING_TICKS);

    @Test
    void the_transport_hears_of_the_members_of_all_groups_and_not_of_this_one() {
        book.update(7, Map.of(1L, "a", 2L, "b"));
        book.update(8, Map.of(1L, "a", 3L, "c"));
        assertThat(told).containsExactly(Map.of(2L, "b"), Map.of(2L, "b", 3L, "c"));
    }

    @Test
    void nothing_is_told_twice() {
        book.update(7, Map.of(2L, "b"));
        book.update(7, Map.of(2L, "b"));
        book.update(8, Map.of(2L, "b"));
        assertThat(told).hasSize(1);
    }

    @Test
    void a_member_without_an_address_keeps_the_one_that_is_known() {
        book.update(7, Map.of(2L, "b"));
        book.update(8, Map.of(2L, ""));
        book.update(8, Map.of(2L, "", 3L, "c"));
        assertThat(told.get(told.size() - 1)).isEqualTo(Map.of(2L, "b", 3L, "c"));
    }

    @Test
    void a_member_that_leaves_its_last_group_can_be_reached_for_a_while() {
        book.update(7, Map.of(2L, "b", 3L, "c"));
        book.update(8, Map.of(2L, "b"));
        book.update(7, Map.of(3L, "c"));
        for (int i = 0; i < 2 * LEAVING_TICKS; i++) {
            book.tick();
        }
        assertThat(told).as("it is still in group 8").hasSize(1);
        book.update(8, Map.of());
        for (int i = 0; i < LEAVING_TICKS - 1; i++) {
            book.tick();
        }
        assertThat(told)
                .as("the leader may have to tell it that it was removed")
                .hasSize(1);
        book.tick();
        assertThat(told.get(1)).isEqualTo(Map.of(3L, "c"));
    }

    @Test
    void a_member_that_comes_back_in_time_stays() {
        book.update(7, Map.of(2L, "b"));
        book.update(7, Map.of());
        book.tick();
        book.update(7, Map.of(2L, "b"));
        for (int i = 0; i < 2 * LEAVING_TICKS; i++) {
            book.tick();
        }
        assertThat(told).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"10, 10, 100", "100, 10, 100", "100, 300, 100", "5000, 10, 3"})
    void a_removed_member_is_forgotten_before_its_absence_becomes_a_warning(
            long tickMillis, int electionTicks, int ticks) {
        assertThat(AddressBook.leavingTicks(Duration.ofMillis(tickMillis), electionTicks))
                .isEqualTo(ticks);
    }
}
