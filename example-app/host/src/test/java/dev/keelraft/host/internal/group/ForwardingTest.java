package dev.keelraft.host.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.internal.member.Greetings;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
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

    @Test
    @SuppressWarnings("NullAway") // Forwarding a proposal stores nothing.
    void no_command_goes_to_a_process_that_has_taken_the_connection_of_the_leader(@TempDir Path directory) {
        GroupParts parts = new GroupParts(directory);
        Forwarding forwarding = new Forwarding(parts.context, parts.view, null);
        parts.context.host().greetings().heard(8, Greeting.of(ClusterIdentity.NONE, 1));
        parts.view.heard(new Message(
                MessageType.HEARTBEAT, 8, GroupParts.SELF, GroupParts.TERM, new Body.Heartbeat(0, new byte[0])));
        parts.follow(8);
        assertThat(forwarding.canPropose()).isTrue();

        parts.context.host().greetings().heard(8, Greeting.of(ClusterIdentity.NONE, 2));

        assertThat(forwarding.canPropose()).isFalse();
        List<Writes.Attempt> attempts = new ArrayList<>();
        forwarding.propose(new byte[1], attempts::add);
        assertThat(attempts).containsExactly(Writes.Attempt.NOT_ACCEPTED);
    }

    @Test
    @SuppressWarnings("NullAway") // Forwarding a proposal stores nothing.
    void no_command_waits_in_the_transport_for_a_connection(@TempDir Path directory) {
        GroupParts parts = new GroupParts(directory);
        parts.follow(8);
        parts.unreachable.add(8L);
        List<Writes.Attempt> attempts = new ArrayList<>();

        new Forwarding(parts.context, parts.view, null).propose(new byte[1], attempts::add);

        assertThat(attempts).containsExactly(Writes.Attempt.NOT_ACCEPTED);
    }

    @Test
    void another_process_waits_for_a_proposal_in_progress_but_not_forever(@TempDir Path directory) {
        GroupParts parts = new GroupParts(directory);
        parts.follow(8);
        Greetings greetings = parts.context.host().greetings();
        greetings.heard(8, Greeting.NONE);
        Supplier<Long> waitsOfReplacement = () -> {
            long before = waitsOfThisThread();
            greetings.heard(8, Greeting.of(ClusterIdentity.NONE, 2));
            return waitsOfThisThread() - before;
        };
        List<Long> waits = new ArrayList<>();

        LeaderCalls.propose(
                parts.context,
                parts.view,
                new byte[1],
                Duration.ZERO,
                call -> waits.add(CompletableFuture.supplyAsync(waitsOfReplacement, task -> new Thread(task).start())
                        .join()));

        assertThat(waits.get(0)).isPositive();
        assertThat(LeaderCalls.canPropose(parts.context, parts.view)).isFalse();
    }

    private static long waitsOfThisThread() {
        return ManagementFactory.getThreadMXBean()
                .getThreadInfo(Thread.currentThread().getId())
                .getWaitedCount();
    }
}
