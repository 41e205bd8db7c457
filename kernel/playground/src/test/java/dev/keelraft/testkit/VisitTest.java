package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what visitors can do. */
class VisitTest {
    private static long hash(Visit visit, long until) {
        visit.session().advance(until);
        return visit.session().cluster().trace().hash();
    }

    @Test
    void what_is_done_in_the_past_leads_to_the_same_group_as_if_it_was_done_then() {
        Visit straight = new Visit(Stories.group(3), false);
        assertThat(straight.act(1_500, "kill:1")).isFalse();
        assertThat(straight.act(2_000, "write:2")).isFalse();

        Visit back = new Visit(Stories.group(3), false);
        back.act(1_500, "kill:1");
        back.act(4_000, "power:2");
        assertThat(back.act(2_000, "write:2")).as("all records begin anew").isTrue();

        assertThat(back.done()).isEqualTo("1500.kill:1,2000.write:2");
        assertThat(hash(back, 9_000)).isEqualTo(hash(straight, 9_000));
    }

    @Test
    void an_address_repeats_what_was_done() {
        Visit first = new Visit(Stories.group(4), false);
        first.act(1_400, "isolate:1");
        first.act(3_700, "change:+:-2");
        Visit second = new Visit(Stories.group(4), false);
        second.repeat(first.done());
        assertThat(second.done()).isEqualTo(first.done());
        assertThat(hash(second, 9_000)).isEqualTo(hash(first, 9_000));
    }

    @Test
    void a_visitor_ends_the_story_and_is_told_so_once() {
        Visit visit = new Visit(Stories.named("figure-8"), false);
        visit.repeat("700.write:1,800.read");
        visit.session().advance(5_000);
        assertThat(visit.session().isTold()).isFalse();
        assertThat(visit.session().records()).doesNotContain("(b)").containsOnlyOnce("has ended the story");
    }

    @ParameterizedTest
    @CsvSource({"group-5, false, false", "lost-write, true, true"})
    void after_the_last_step_an_action_ends_only_a_story_that_waits_for_its_broken_rule(
            String name, boolean likeEtcd, boolean isEnded) {
        Session session = new Session(Stories.named(name), likeEtcd);
        while (!session.isTold()) {
            session.advance(session.now() + 10);
        }
        session.visit("read");
        assertThat(session.records().contains("has ended the story")).isEqualTo(isEnded);
    }

    @Test
    void each_log_keeps_what_a_visitor_writes() {
        Visit visit = new Visit(Stories.group(5), false);
        for (int i = 0; i < 50; i++) {
            visit.act(2_000 + 100 * i, "write");
        }
        visit.session().advance(9_000);
        assertThat(visit.session().cluster().memberList())
                .allMatch(member -> member.survivingLog().firstIndex() == 1)
                .allMatch(member -> member.survivingLog().lastIndex() == 57);
    }

    @Test
    void an_unknown_action_is_refused() {
        Session session = new Session(Stories.group(3), false);
        assertThatThrownBy(() -> session.visit("explode:1")).hasMessage("unknown action: explode:1");
        assertThatThrownBy(() -> session.visit("cut:1")).hasMessage("missing argument: cut:1");
        assertThatThrownBy(() -> session.visit("kill:9")).hasMessage("no member 9");
        assertThat(session.violation()).as("the group has done nothing wrong").isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        2000.kill:1,2010.change:+                  | no member leads, and only a leader can change | 1 2 3
        2000.isolate:1,2010.change:+               | the change of the members is lost             | 1 2 3
        2000.change:+                              | the change of the members is committed        | 1 2 3 4
        2000.kill:1,2010.transfer:2                | no member leads, and only a leader can hand   | 1 2 3
        2000.change:-3,2700.start:3                | 3 was removed from the group                  | 1 2
        2000.kill:1,2010.write                     | a client sends x=2 to 2                       | 1 2 3
        2000.stall:2,2010.campaign:1               | 1 cannot campaign: already leads              | 1 2 3
        """)
    void each_action_says_what_has_become_of_it_and_leaves_no_stray_member(String actions, String event, String shown) {
        Visit visit = new Visit(Stories.group(3), false);
        visit.repeat(actions);
        visit.session().advance(12_000);

        assertThat(visit.session().records()).contains(event);
        assertThat(visit.session().cluster().members().keySet())
                .map(String::valueOf)
                .containsExactly(shown.split(" ", -1));
    }

    /** The simulator's rules must hold for whatever visitors do, or the page would blame the kernel. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void no_visitor_breaks_a_rule(long seed) {
        Dice dice = new Dice(seed);
        Visit visit = new Visit(Stories.group(dice.between(3, 7)).withSeed(seed), false);
        long time = dice.between(100, 3_000);
        for (int i = 0; i < 25; i++) {
            visit.session().advance(time);
            visit.act(time, drawn(dice, visit.session().cluster()));
            time += dice.of(List.of(10, 100, 400, 1_500, 4_000));
        }
        visit.session().advance(time);
        assertThat(visit.session().violation()).as(visit.done()).isEmpty();
    }

    private static String drawn(Dice dice, SimulatedCluster cluster) {
        List<Long> ids = new ArrayList<>(cluster.members().keySet());
        long one = dice.of(ids);
        long other = dice.of(ids);
        String action = dice.of(List.of(
                "kill",
                "power",
                "start",
                "start",
                "start",
                "stall",
                "recover",
                "recover",
                "isolate",
                "reconnect",
                "reconnect",
                "write",
                "read",
                "transfer",
                "campaign",
                "cut",
                "join",
                "heal",
                "change:+",
                "change:-"));
        return switch (action) {
            case "cut", "join" -> one == other ? "write" : action + ":" + one + ":" + other;
            case "heal", "change:+" -> action;
            case "change:-" -> action + one;
            default -> action + ":" + one;
        };
    }
}
