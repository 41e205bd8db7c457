package dev.keelraft.confchange;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.MemoryStorage;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests what a history keeps of the configuration changes of a log. */
class ChangeHistoryTest {
    private final ChangeHistory history = new ChangeHistory();

    /** Notes changes of a term, from index 1 on, each of which adds one voter. */
    private void add(long term, Long... voters) {
        RaftConfig config = RaftConfig.builder(voters[0], new Random(1)).build();
        RawNode founder = RawNode.bootstrap(config, new MemoryStorage(), List.of(voters));
        for (Entry entry : founder.ready().entries()) {
            history.add(new Entry(term, entry.index(), entry.type(), entry.data()));
        }
    }

    private boolean names(long voter) {
        return history.explains(0, ConfState.EMPTY, Long.MAX_VALUE, ConfState.of(List.of(voter)));
    }

    @Test
    void an_index_that_is_already_noted_is_ignored() {
        add(1, 5L);
        add(1, 6L, 7L);
        assertThat(List.of(names(5), names(6), names(7))).containsExactly(true, false, true);
    }

    @Test
    void only_the_retained_changes_explain_a_member() {
        add(1, 5L, 6L, 7L);
        history.retain(1, 2);
        assertThat(List.of(names(5), names(6), names(7))).containsExactly(false, true, false);
    }

    @Test
    void a_bootstrap_may_be_the_whole_history() {
        add(1, 5L, 6L, 7L);
        assertThat(history.bootstrapIndex()).isEqualTo(3);
    }

    @Test
    void a_voter_that_a_later_term_adds_is_no_first_voter() {
        add(1, 5L, 6L);
        add(2, 5L, 6L, 7L);
        assertThat(history.firstVoters()).isEqualTo(ConfState.of(List.of(5L, 6L)));
    }
}
