package dev.keelraft.host.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a follower concludes about a proposal that it has sent to the leader. */
class ForwardingTest {
    @Test
    @SuppressWarnings("NullAway") // Forwarding a proposal stores nothing.
    void a_proposal_whose_call_fails_may_have_reached_the_log(@TempDir Path directory) {
        GroupParts parts = new GroupParts(directory);
        parts.follow(8);
        List<Writes.Attempt> attempts = new ArrayList<>();

        new Forwarding(parts.context, parts.view, null).propose(new byte[1], attempts::add);
        parts.pass(0);

        assertThat(attempts).containsExactly(Writes.Attempt.UNKNOWN);
    }
}
