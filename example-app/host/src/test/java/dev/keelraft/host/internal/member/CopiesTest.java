package dev.keelraft.host.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Greeting;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CopiesTest {
    private static final Greeting OWN = Greeting.of(ClusterIdentity.NONE, 10);
    private static final Greeting FIRST = Greeting.of(ClusterIdentity.NONE, 21);
    private static final Greeting SECOND = Greeting.of(ClusterIdentity.NONE, 22);

    private final CompletableFuture<Boolean> probed = new CompletableFuture<>();
    private final Copies copies = new VirtualHosts().withLog(1, wal -> {
        NoTransport transport = new NoTransport() {
            @Override
            public CompletableFuture<Boolean> probe(long member, String address) {
                return probed;
            }
        };
        MovedMembers moved = new MovedMembers(transport, 1);
        moved.stored(Map.of(2L, "two:1"));
        return new Copies(
                wal,
                new Greetings.Parts(
                        transport, moved, new LostMembers(Set.of(), more -> {}), new KnownGroups(wal, Runnable::run)));
    });

    private void probeWhileSecondCalls(Greeting answer) throws IOException {
        assertThatThrownBy(() -> copies.checkOther(2, FIRST, SECOND, true)).hasMessageContaining("still connected");
        copies.probe(false);
        copies.checkOther(2, FIRST, answer, false);
        assertThatThrownBy(() -> copies.checkOther(2, FIRST, SECOND, true)).hasMessageContaining("still connected");
        probed.complete(true);
    }

    @Test
    void a_restart_whose_old_connection_is_still_open_is_no_copy() throws IOException {
        probeWhileSecondCalls(SECOND);

        assertThat(copies.found()).isZero();
        copies.refuseKnown(OWN, 2, SECOND);
    }

    @Test
    void a_copy_stays_refused_when_its_original_has_gone() throws IOException {
        probeWhileSecondCalls(FIRST);
        copies.clear(2);

        assertThat(copies.found()).isEqualTo(SECOND.process());
        assertThatThrownBy(() -> copies.refuseKnown(OWN, 2, SECOND))
                .hasMessageContaining("two processes run as member 2");
    }

    @Test
    void a_process_that_has_closed_its_log_and_still_answers_is_no_original() throws IOException {
        probeWhileSecondCalls(new Greeting(ClusterIdentity.NONE, FIRST.process(), 0, true, "", List.of(), 0));
        assertThat(copies.found()).isZero();
    }
}
