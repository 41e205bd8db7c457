package dev.keelraft.search;

import static dev.keelraft.search.Budget.upTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.search.Input.Kind;
import dev.keelraft.search.Violation.Rule;
import dev.keelraft.testsupport.LongRun;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Searches each start. {@code -Dkeel.search.deep} selects the nightly bounds. */
class SearchTest {
    private static final Start SMALL = Start.named("small")
            .founders(3)
            .opening(group -> group.elect(1, "123").play(1, Kind.PROPOSAL))
            .bounds(3, upTo(1, Kind.TIMEOUT).at("2"), upTo(1, Kind.POWER_LOSS).at("3"))
            .finds(11, Rule.LEADER_COMPLETENESS);

    @LongRun
    @ParameterizedTest(name = "{0}")
    @MethodSource("dev.keelraft.search.Starts#all")
    void no_order_of_inputs_within_the_bounds_breaks_a_rule(Start start) {
        Search.Result result = new Search(start.asConfigured()).run();
        if (result.violation().isPresent()) {
            throw new AssertionError(start + ": " + result.violation().get());
        }
        System.out.println(start + " closes with " + result.states() + " states");
    }

    /** The walks use no fingerprints, and skip no states. */
    @LongRun
    @Test
    void random_walks_reach_nothing_that_the_search_has_missed() {
        Search search = new Search(SMALL);
        assertThat(search.run().violation()).isEmpty();
        Set<List<View>> reached = search.reached();
        for (long seed = 1; seed <= 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Group group = new Group(SMALL);
            int timeout = random.nextInt(10);
            int powerLoss = random.nextInt(10, 60);
            for (int step = 0; step < 100; step++) {
                List<Message> messages = group.network().stream().distinct().toList();
                if (step == timeout) {
                    group.play(2, Kind.TIMEOUT);
                } else if (step == powerLoss) {
                    group.play(3, Kind.POWER_LOSS);
                } else {
                    group.play(Input.of(messages.get(random.nextInt(messages.size()))));
                }
                List<View> views = List.of(group.view(1), group.view(2), group.view(3));
                assertThat(reached.contains(views))
                        .as("seed %d reaches %s", seed, views)
                        .isTrue();
            }
        }
    }

    @Test
    void a_state_does_not_stand_for_one_with_more_messages() {
        MemberStates steps = new MemberStates(SMALL);
        GroupState before = GroupState.afterOpening(SMALL, steps);
        Message request = new Message(MessageType.PRE_VOTE, 2, 3, 3, new Body.Vote(4, 2, false, 0, 0, 0));
        GroupState after = before.after(steps.number(Input.of(request)));
        assertThat(after.key()).isEqualTo(before.key());
        assertThat(after.hasMessagesOf(before)).isTrue();
        assertThat(before.hasMessagesOf(after)).isFalse();
    }

    @Test
    void a_trace_that_new_nodes_do_not_repeat_is_an_error_of_the_search() {
        List<Input> trace = List.of(new Input(2, Kind.TIMEOUT));
        assertThatThrownBy(() -> new Group(SMALL).repeat(trace, Rule.ELECTION_SAFETY.broken("term 2 is won twice")))
                .hasMessageContainingAll("new nodes do not repeat", "2: timeout");
    }
}
