package dev.keelraft.example.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.chaos.Operation.Kind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each rule finds what it is for. */
class HistoryTest {
    private static final String KEY = History.PREFIX + 1;

    private final List<Event> events =
            new ArrayList<>(List.of(new Event(2, KEY, "a"), new Event(3, KEY, ""), new Event(4, KEY, "b")));
    private final List<Operation> operations = new ArrayList<>(List.of(
            new Operation(Kind.PUT, KEY, "a", 0, true, 0, 2, 10, 20),
            new Operation(Kind.READ, KEY, "a", 0, false, 2, 2, 21, 22),
            new Operation(Kind.DELETE, KEY, "", 0, true, 0, 3, 30, 40),
            new Operation(Kind.SWAP, KEY, "c", 2, false, 0, 3, 41, 42),
            new Operation(Kind.SWAP, KEY, "b", 0, true, 0, 4, 50, 60),
            new Operation(Kind.PUT, KEY, "lost", 0, false, 0, 0, 50, Operation.NEVER),
            new Operation(Kind.SERIALIZABLE_READ, KEY, "a", 0, false, 2, 2, 70, 80)));

    private void finds(String words) {
        assertThat(History.violations(events, operations)).anyMatch(line -> line.contains(words));
    }

    @Test
    void a_correct_history_passes() {
        assertThat(History.violations(events, operations)).isEmpty();
    }

    @Test
    void an_acknowledged_write_that_is_lost() {
        operations.add(new Operation(Kind.PUT, KEY, "d", 0, true, 0, 5, 70, 80));
        finds("wrong answer");
    }

    @Test
    void a_write_that_happened_twice() {
        events.add(new Event(5, KEY, "a"));
        finds("written twice");
    }

    @Test
    void a_write_of_nobody() {
        events.add(new Event(5, KEY, "z"));
        finds("nobody has written");
    }

    @Test
    void a_missed_revision_and_a_wrong_order() {
        events.remove(1);
        finds("revision 4 after 2");
        events.add(new Event(3, KEY, ""));
        finds("revision 3 after 4");
    }

    @Test
    void an_old_read() {
        operations.add(new Operation(Kind.READ, KEY, "a", 0, false, 2, 2, 61, 62));
        finds("too old");
    }

    @Test
    void an_unanswered_write_that_took_effect_before_it_was_sent() {
        events.add(new Event(5, KEY, "late"));
        events.add(new Event(6, KEY, "next"));
        operations.add(new Operation(Kind.PUT, KEY, "next", 0, true, 0, 6, 90, 91));
        operations.add(new Operation(Kind.PUT, KEY, "late", 0, false, 0, 0, 92, Operation.NEVER));
        finds("too old");
    }

    @Test
    void a_swap_of_a_key_that_had_changed() {
        events.add(new Event(5, KEY, "e"));
        operations.add(new Operation(Kind.SWAP, KEY, "e", 2, true, 0, 5, 90, 91));
        finds("wrong answer");
    }
}
