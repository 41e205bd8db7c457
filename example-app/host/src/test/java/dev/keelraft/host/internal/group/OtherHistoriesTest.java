package dev.keelraft.host.internal.group;

import static dev.keelraft.host.internal.group.GroupParts.APPLIED;
import static dev.keelraft.host.internal.group.GroupParts.SELF;
import static dev.keelraft.host.internal.group.GroupParts.TERM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Which messages of a later term reach the kernel of the only voter. */
@ExtendWith(QuietHosts.class)
class OtherHistoriesTest {
    private static final long DEMOTED = 8;
    private static final long REMOVED = 9;

    @Test
    void the_only_voter_hears_the_term_of_a_learner_that_has_missed_its_demotion(@TempDir Path directory) {
        GroupParts parts = new GroupParts(directory);
        parts.configure(ConfState.of(List.of(SELF), List.of(DEMOTED)));
        parts.follow(SELF);
        OtherHistories histories = new OtherHistories(parts.context, parts.view);

        assertThat(histories.admits(voteRequest(DEMOTED, false))).isTrue();
        assertThat(histories.admits(voteRequest(DEMOTED, true))).isFalse();
        assertThat(histories.admits(voteRequest(REMOVED, false))).isFalse();
    }

    private static Message voteRequest(long from, boolean isTransfer) {
        return new Message(
                MessageType.VOTE, from, SELF, TERM + 1, new Body.Vote(APPLIED - 1, TERM, isTransfer, 0, 0, 0));
    }
}
