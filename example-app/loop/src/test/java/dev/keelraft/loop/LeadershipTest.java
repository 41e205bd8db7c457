package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.MessageType;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeadershipTest {
    private final Group group = new Group();
    private final List<Leadership> begun = new ArrayList<>();
    private final List<String> notices = new ArrayList<>();

    LeadershipTest() {
        group.options = (id, builder) -> builder.forwarding().onLeadership(leadership -> {
            begun.add(leadership);
            notices.add(id + " begins with " + group.member(id).machine.commands);
            var _ = leadership
                    .ended()
                    .thenRun(() -> notices.add(id + " ends with " + group.member(id).machine.commands));
        });
    }

    @Test
    void the_notice_comes_when_the_state_has_all_earlier_commands() {
        group.compaction = new Compaction() {};
        group.start(1L).write(200, 5);

        group.restart(1);
        group.tick(25);

        assertThat(notices).containsExactly("1 begins with 0", "1 ends with 200", "1 begins with 200");
    }

    @Test
    void a_leader_without_a_committed_entry_gets_no_notice() {
        group.start(1L, 2L, 3L);
        group.isLost = (_, packet) -> Group.has(packet, MessageType.APPEND);

        group.call(1, node -> node.transferLeadership(2));
        group.tick(2);

        assertThat(group.call(2, RawNode::leader)).isEqualTo(2);
        assertThat(notices).containsExactly("1 begins with 0", "1 ends with 0");
    }

    @Test
    void the_end_comes_before_any_command_of_the_next_leader() {
        group.settings = config -> config.checkQuorum(false);
        group.start(1L, 2L, 3L);
        group.isolate(1);
        group.tick(40);
        assertThat(group.settled(begun.getLast().propose(new byte[1])).kind()).isEqualTo(Kind.OK);
        assertThat(begun.getFirst().ended()).isNotDone();

        group.heal();
        group.tick(3);

        assertThat(notices).endsWith("1 ends with 0");
        assertThat(begun.getLast().term()).isGreaterThan(begun.getFirst().term());
    }

    @Test
    void a_command_of_a_former_term_is_neither_forwarded_nor_applied_in_a_later_one() {
        group.start(1L, 2L, 3L);
        Leadership first = begun.getFirst();
        group.call(1, node -> node.transferLeadership(2));
        assertThat(group.settled(first.propose(new byte[1])).kind()).isEqualTo(Kind.INVALID);

        group.call(2, node -> node.transferLeadership(1));

        assertThat(group.call(1, RawNode::leader)).isOne();
        assertThat(group.settled(first.propose(new byte[1])))
                .hasToString("INVALID: the leadership of term " + first.term() + " has ended");
        assertThat(group.settled(begun.getLast().propose(new byte[1])).result())
                .asString()
                .isEqualTo("1");
    }

    @Test
    void a_callback_that_throws_costs_only_its_notice_and_nobody_can_cancel_the_end() {
        group.options = (_, builder) -> builder.onLeadership(leadership -> {
            begun.add(leadership);
            leadership.ended().cancel(true);
            leadership.propose(new byte[1]).join();
        });

        group.start(1L).write(1, 5);

        assertThat(group.warnings).singleElement().asString().contains("onLeadership", "thenCompose");
        assertThat(begun.getFirst().ended()).isNotDone();
        group.stop(1);
        assertThat(begun.getFirst().ended()).isCompleted();
    }
}
