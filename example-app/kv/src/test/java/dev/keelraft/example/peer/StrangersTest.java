package dev.keelraft.example.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.example.peer.PeerCounters.Drop;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A caller that is no member. */
@LongRun
class StrangersTest {
    private long nanos = -5;

    @Test
    void it_is_heard_only_while_the_members_have_no_leader() {
        Strangers strangers = new Strangers(() -> nanos);
        assertThat(strangers.mayBeHeard(MessageType.APPEND)).isTrue();

        strangers.memberHasSent(MessageType.HEARTBEAT);
        nanos += Strangers.SILENCE.toNanos() - 1;
        assertThat(strangers.mayBeHeard(MessageType.APPEND)).isFalse();
        strangers.memberHasSent(MessageType.PRE_VOTE);
        nanos++;

        assertThat(strangers.mayBeHeard(MessageType.APPEND)).isTrue();
        assertThat(strangers.mayBeHeard(MessageType.PROPOSE)).isFalse();
    }

    @Test
    void it_cannot_propose() throws Exception {
        try (TestNet net = new TestNet()) {
            Peer member = TestNet.peer(TestNet.A, TestNet.freePort());
            Recorder host = new Recorder();
            AtomicInteger proposals = new AtomicInteger();
            host.proposing = (data, timeout) -> {
                proposals.incrementAndGet();
                return new CompletableFuture<>();
            };
            PeerTransport known = net.start(member, List.of(), host);
            PeerTransport stranger = net.start(TestNet.peer(42, TestNet.freePort()), List.of(member), new Recorder());
            Await.that("the stranger is connected", () -> stranger.isReachable(TestNet.A));

            assertThatThrownBy(() -> stranger.propose(PeerTransport.GROUP, TestNet.A, new byte[1], Await.PATIENCE)
                            .join())
                    .hasMessageContaining("the caller is not a member");
            Entry entry = new Entry(0, 0, EntryType.NORMAL, new byte[1]);
            stranger.send(
                    PeerTransport.GROUP,
                    new Message(MessageType.PROPOSE, 42, TestNet.A, 0, new Body.Propose(List.of(entry))));

            Await.that("the message is dropped", () -> known.counters().dropped(Drop.STRANGER) == 1);
            assertThat(proposals).hasValue(0);
        }
    }
}
