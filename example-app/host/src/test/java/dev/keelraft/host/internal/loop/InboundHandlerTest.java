package dev.keelraft.host.internal.loop;

import static dev.keelraft.host.internal.disk.SnapshotFilesTest.names;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.SnapshotSink;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.disk.SnapshotFilesTest;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testsupport.Await;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(QuietHosts.class)
class InboundHandlerTest {
    private static final byte[] NO_COMMAND = "no command".getBytes(StandardCharsets.UTF_8);
    private static final byte[] COMMAND = Proposal.of(Store.put("a", 10)).encode(new CommandName(1, 2, 2));

    @TempDir
    private Path sender = Path.of("");

    @TempDir
    private Path receiver = Path.of("");

    /** A member whose threads do not run. */
    private Optional<SingleMember> idle = Optional.empty();

    private Optional<InboundHandler> opened = Optional.empty();
    private Snapshot snapshot = Snapshot.NONE;
    private byte[] bytes = new byte[0];

    @BeforeEach
    void open() throws IOException {
        SingleMember member = new SingleMember(disk(), receiver, new Random(1));
        idle = Optional.of(member);
        opened = Optional.of(member.newInboundHandler(Duration.ofMillis(20)));
        Snapshot point = new Snapshot(1, 1, ConfState.of(List.of(SingleMember.ID)), new byte[0]);
        Stored stored =
                new SnapshotFiles(sender, 1).write(SingleMember.GROUP, point, SnapshotFilesTest.writer(point, 0));
        snapshot = stored.snapshot();
        bytes = Files.readAllBytes(sender.resolve(stored.file().name()));
    }

    private Inbox inbox() {
        return idle.orElseThrow().inbox();
    }

    private InboundHandler inbound() {
        return opened.orElseThrow();
    }

    private static Throwable failureOf(CompletableFuture<?> future) {
        assertThat(future).isCompletedExceptionally();
        Throwable thrown = catchThrowable(future::join);
        assertThat(thrown).isInstanceOf(CompletionException.class);
        return Objects.requireNonNull(thrown.getCause());
    }

    private static Message heartbeat() {
        return new Message(MessageType.HEARTBEAT, 9, SingleMember.ID, 1, new Body.Heartbeat(0, new byte[0]));
    }

    private SnapshotSink receive() throws IOException {
        return receive(inbound());
    }

    private SnapshotSink receive(InboundHandler by) throws IOException {
        return by.receiveSnapshot(
                SingleMember.GROUP,
                new Message(MessageType.INSTALL_SNAPSHOT, 9, SingleMember.ID, 1, new Body.InstallSnapshot(snapshot)),
                bytes.length);
    }

    private static MemoryLogDisk disk() {
        return new MemoryLogDisk(new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), new Random(1));
    }

    private SingleMember member() {
        return new SingleMember(disk(), receiver, new Random(1)).start();
    }

    // Proposals

    @Test
    void a_process_that_shares_no_group_with_this_one_is_admitted() {
        assertThat(opened.orElseThrow().admits(9)).isTrue();
    }

    /** A transport of a user may let any process in. */
    @Test
    void a_member_that_a_rescue_has_given_up_is_not_heard() {
        InboundHandler handler = idle.orElseThrow().newInboundHandler(Duration.ofMillis(20), 9L);

        assertThat(handler.received(SingleMember.GROUP, heartbeat())).isFalse();
        assertThatThrownBy(() -> receive(handler)).hasMessageContaining("given up in a rescue");
        assertThat(inbox().poll()).isNull();
    }

    @Test
    void data_that_is_no_command_is_not_proposed() {
        CompletableFuture<ProposalResult> answer =
                inbound().propose(SingleMember.GROUP, NO_COMMAND, SingleMember.PATIENCE);
        assertThat(failureOf(answer))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("not a command");
        assertThat(inbox().poll()).isNull();

        CompletableFuture<ProposalResult> unanswered =
                inbound().propose(SingleMember.GROUP, COMMAND, SingleMember.PATIENCE);
        assertThat(unanswered).isNotDone();
        assertThat(inbox().poll()).isNotNull();
    }

    /**
     * The kernel can forward proposals as messages. The host does not use these, because nothing has checked their
     * data.
     */
    @Test
    void a_proposal_that_arrives_as_a_message_does_not_enter_the_log() {
        Entry entry = new Entry(0, 0, EntryType.NORMAL, NO_COMMAND);
        Message propose = new Message(MessageType.PROPOSE, 9, SingleMember.ID, 0, new Body.Propose(List.of(entry)));
        try (SingleMember member = member()) {
            member.write("a", 10).join();
            member.inbound().received(SingleMember.GROUP, propose);
            member.awaitEndOfTurn();
            member.write("b", 10).join();
            assertThat(member.read().join()).containsOnlyKeys("a", "b");
        }
    }

    @Test
    void a_leader_accepts_the_proposal_of_another_member() {
        try (SingleMember member = member()) {
            member.write("a", 10).join();
            ProposalResult result = member.inbound()
                    .propose(SingleMember.GROUP, COMMAND, SingleMember.PATIENCE)
                    .orTimeout(Await.SECONDS, TimeUnit.SECONDS)
                    .join();
            assertThat(result.outcome()).isEqualTo(ProposalResult.Outcome.ACCEPTED);
        }
    }

    @Test
    void a_proposal_whose_time_is_over_is_not_proposed() {
        try (SingleMember member = member()) {
            member.write("a", 10).join();
            member.awaitEndOfTurn();
            CompletableFuture<ProposalResult> answer =
                    member.inbound().propose(SingleMember.GROUP, COMMAND, Duration.ofSeconds(-1));
            long before = member.status().appliedIndex();
            member.awaitEndOfTurn();
            member.write("b", 10).join();
            member.awaitEndOfTurn();
            assertThat(member.status().appliedIndex()).isEqualTo(before + 1);
            assertThat(failureOf(answer)).isInstanceOf(TimeoutException.class);
        }
    }

    @Test
    void a_full_inbox_refuses() {
        while (inbox().offer(() -> {}, 0)) {
            // until it is full
        }
        assertThat(inbound().received(SingleMember.GROUP, heartbeat())).isFalse();
        assertThat(failureOf(inbound().propose(SingleMember.GROUP, COMMAND, SingleMember.PATIENCE)))
                .hasMessageContaining("overloaded");
        inbox().poll();
        assertThat(inbound().received(SingleMember.GROUP, heartbeat())).isTrue();
    }

    @Test
    void nothing_is_received_for_an_unknown_group() {
        assertThat(inbound().received(3, heartbeat())).isFalse();
        assertThat(failureOf(inbound().propose(3, COMMAND, SingleMember.PATIENCE)))
                .hasMessageContaining("no group 3");
        Message message =
                new Message(MessageType.INSTALL_SNAPSHOT, 9, SingleMember.ID, 1, new Body.InstallSnapshot(snapshot));
        assertThatThrownBy(() -> inbound().receiveSnapshot(3, message, bytes.length))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no group 3");
        assertThat(inbox().poll()).isNull();
    }

    // Snapshots

    @Test
    void a_snapshot_of_an_unknown_directory_is_refused_before_its_first_byte() throws IOException {
        Message message = new Message(
                MessageType.INSTALL_SNAPSHOT, 9, SingleMember.ID, 1, new Body.InstallSnapshot(snapshot), 77);
        assertThatThrownBy(() -> inbound().receiveSnapshot(SingleMember.GROUP, message, bytes.length))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("has not accepted the sender as the leader");
        receive().abort();
    }

    @Test
    void one_snapshot_is_received_at_a_time() throws IOException {
        SnapshotSink first = receive();
        assertThatThrownBy(this::receive).isInstanceOf(IOException.class).hasMessageContaining("another snapshot");
        first.abort();
        receive().abort();
        assertThat(names(receiver)).isEmpty();
    }

    @Test
    void a_refused_snapshot_makes_room_for_the_next() throws IOException {
        Message wrong =
                new Message(MessageType.INSTALL_SNAPSHOT, 9, SingleMember.ID, 1, new Body.InstallSnapshot(snapshot));
        assertThatThrownBy(() -> inbound().receiveSnapshot(SingleMember.GROUP, wrong, bytes.length + 1))
                .isInstanceOf(IOException.class);
        SnapshotSink tooShort = receive();
        assertThatThrownBy(tooShort::finish).isInstanceOf(IOException.class);
        receive().abort();
    }

    @Test
    void an_accepted_snapshot_makes_room_for_the_next() throws IOException {
        try (SingleMember member = member()) {
            for (int i = 0; i < 2; i++) {
                SnapshotSink sink = receive(member.inbound());
                sink.write(ByteBuffer.wrap(bytes));
                sink.finish();
            }
        }
    }

    @Test
    void a_snapshot_that_waits_too_long_for_the_host_s_thread_is_given_up() throws IOException {
        SnapshotSink sink = receive();
        sink.write(ByteBuffer.wrap(bytes));
        assertThatThrownBy(sink::finish).isInstanceOf(IOException.class).hasMessageContaining("too busy");
        assertThat(names(receiver)).isEmpty();
        receive().abort();

        Inbox.Task late = Objects.requireNonNull(inbox().poll());
        late.run();
        assertThat(idle.orElseThrow().log().runNext())
                .as("the log has got something")
                .isFalse();
    }

    @Test
    void a_snapshot_that_arrives_after_the_end_is_given_up_at_once() throws IOException {
        InboundHandler patient = idle.orElseThrow().newInboundHandler(InboundHandler.PATIENCE);
        SnapshotSink sink = receive(patient);
        sink.write(ByteBuffer.wrap(bytes));
        inbox().close();
        assertThatThrownBy(sink::finish).isInstanceOf(IOException.class).hasMessageContaining("too busy");
        assertThat(names(receiver)).isEmpty();
    }
}
