package dev.keelraft;

import static dev.keelraft.TestNode.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/**
 * Tests calls that a host must not make: the call throws at once, names the rule, and changes nothing, so that the
 * correct call still works.
 */
class RawNodeMisuseTest {
    private final MemoryStorage storage = new MemoryStorage();

    /** Returns a leader that is alone in its group, so that its own Readys show everything that it does. */
    private RawNode leader(boolean async) {
        storage.setHardState(new HardState(1, 0, 0));
        RaftConfig config = RaftConfig.builder(1, new Random(1))
                .preVote(false)
                .asyncStorageWrites(async)
                .build();
        RawNode node = RawNode.restart(config, storage, new Applied(0, ConfState.of(List.of(1L))));
        node.campaign();
        settle(node, async);
        assertThat(node.status().applied()).isEqualTo(1);
        return node;
    }

    private void settle(RawNode node, boolean async) {
        while (node.hasReady()) {
            Ready ready = node.ready();
            store(ready);
            if (async) {
                node.persisted(ready);
                if (!ready.committedEntries().isEmpty()) {
                    node.applied(ready);
                }
            } else {
                node.advance(ready);
            }
        }
    }

    private void store(Ready ready) {
        storage.append(ready.snapshot(), ready.hardState(), ready.entries());
    }

    /** Checks that the call throws, names the rule, and does not change the node. */
    private static void assertMisuse(RawNode node, ThrowingCallable call, String rule) {
        Status before = node.status();
        boolean hadReady = node.hasReady();
        assertThatThrownBy(call).isInstanceOf(IllegalStateException.class).hasMessageContaining(rule);
        assertThat(node.status()).isEqualTo(before);
        assertThat(node.hasReady()).isEqualTo(hadReady);
    }

    @Nested
    @DisplayName("one Ready at a time")
    class Sync {
        private final RawNode node = leader(false);

        @Test
        void a_second_ready_before_the_advance_of_the_first_is_refused() {
            node.propose(bytes("x"));
            Ready ready = node.ready();
            assertThat(node.hasReady()).as("hasReady says the same").isFalse();
            node.propose(bytes("y"));
            assertThat(node.hasReady()).isFalse();
            assertMisuse(node, node::ready, "the previous Ready is not advanced yet");
            store(ready);
            node.advance(ready);
            assertThat(node.ready().entries()).containsExactly(Entry.normal(2, 3, bytes("y")));
        }

        @Test
        void a_ready_of_another_node_or_an_old_one_or_none_is_not_advanced() {
            Ready old = node.ready();
            node.advance(old);
            assertMisuse(node, () -> node.advance(old), "each Ready once, in order; no Ready is out");
            node.propose(bytes("x"));
            Ready out = node.ready();
            assertMisuse(node, () -> node.advance(old), "must get each Ready once, in order");
            Ready foreign = new RawNodeMisuseTest().leader(false).ready();
            assertMisuse(node, () -> node.advance(foreign), "must get each Ready once, in order");
            store(out);
            node.advance(out);
            assertThat(node.status().hardState().commit()).isEqualTo(2);
            assertMisuse(node, () -> node.advance(out), "each Ready once, in order; no Ready is out");
        }

        @Test
        void the_calls_of_asynchronous_writes_are_refused() {
            node.propose(bytes("x"));
            Ready ready = node.ready();
            assertMisuse(node, () -> node.persisted(ready), "call advance, not persisted");
            assertMisuse(node, () -> node.applied(ready), "call advance, not applied");
            store(ready);
            node.advance(ready);
            assertThat(node.status().hardState().commit()).isEqualTo(2);
        }
    }

    @Nested
    @DisplayName("asynchronous storage writes")
    class Async {
        private final RawNode node = leader(true);

        private Ready proposeAndTake(String text) {
            node.propose(bytes(text));
            Ready ready = node.ready();
            store(ready);
            return ready;
        }

        @Test
        void advance_is_refused() {
            Ready ready = proposeAndTake("x");
            assertMisuse(node, () -> node.advance(ready), "call persisted and applied, not advance");
            node.persisted(ready);
            assertThat(node.status().hardState().commit()).isEqualTo(2);
        }

        @Test
        void readys_are_persisted_in_their_order_each_once() {
            Ready first = proposeAndTake("x");
            Ready second = proposeAndTake("y");
            assertMisuse(node, () -> node.persisted(second), "persisted must get each Ready once, in order");
            node.persisted(first);
            assertMisuse(node, () -> node.persisted(first), "persisted must get each Ready once, in order");
            node.persisted(second);
            assertThat(node.status().hardState().commit()).isEqualTo(3);
            assertMisuse(node, () -> node.persisted(second), "no Ready is out");
        }

        @Test
        void readys_with_committed_entries_are_applied_in_their_order_each_once() {
            Ready without = proposeAndTake("x");
            node.persisted(without);
            node.applied(without);
            assertThat(node.status().applied()).isEqualTo(1);
            Ready first = proposeAndTake("y");
            assertThat(first.committedEntries()).hasSize(1);
            node.persisted(first);
            Ready second = proposeAndTake("z");
            assertThat(second.committedEntries()).hasSize(1);
            assertMisuse(node, () -> node.applied(second), "applied must get each Ready once, in order");
            node.applied(first);
            assertMisuse(node, () -> node.applied(first), "applied must get each Ready once, in order");
            // The host may apply the Ready before the Ready is persisted.
            node.applied(second);
            assertThat(node.status().applied()).isEqualTo(3);
            assertMisuse(node, () -> node.applied(second), "no Ready is out");
        }

        @Test
        void a_ready_is_not_applied_past_a_configuration_change_that_is_not_settled() {
            node.proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_LEARNER, 2)));
            settleUpToChange();
            Ready ready = node.ready();
            store(ready);
            node.persisted(ready);
            assertMisuse(node, () -> node.applied(ready), "call applyConfChange or rejectConfChange first");
            node.applyConfChange(ready.committedEntries().get(0));
            node.applied(ready);
            assertThat(node.status().confState()).isEqualTo(ConfState.of(List.of(1L), List.of(2L)));
        }

        private void settleUpToChange() {
            Ready ready = node.ready();
            store(ready);
            node.persisted(ready);
        }
    }

    @Nested
    @DisplayName("configuration changes")
    class ConfChanges {
        private final RawNode node = leader(false);

        /** Returns a Ready with a committed configuration change and then an ordinary entry. */
        private Ready committedChange() {
            node.proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_LEARNER, 2)));
            node.propose(bytes("x"));
            Ready ready = node.ready();
            store(ready);
            node.advance(ready);
            Ready committed = node.ready();
            store(committed);
            assertThat(committed.committedEntries()).extracting(Entry::index).containsExactly(2L, 3L);
            return committed;
        }

        @Test
        void a_ready_is_not_advanced_past_a_change_that_was_neither_applied_nor_rejected() {
            Ready ready = committedChange();
            assertMisuse(
                    node,
                    () -> node.advance(ready),
                    "the configuration change at index 2 is not settled yet: call applyConfChange or rejectConfChange"
                            + " first");
            node.applyConfChange(ready.committedEntries().get(0));
            node.advance(ready);
            assertThat(node.status().applied()).isEqualTo(3);
        }

        @Test
        void a_rejected_change_is_not_made_and_settled() {
            Ready ready = committedChange();
            node.rejectConfChange(ready.committedEntries().get(0));
            node.advance(ready);
            assertThat(node.status().applied()).isEqualTo(3);
            assertThat(node.status().confState()).isEqualTo(ConfState.of(List.of(1L)));
        }

        @Test
        void a_change_is_settled_once() {
            Ready ready = committedChange();
            Entry change = ready.committedEntries().get(0);
            node.applyConfChange(change);
            assertMisuse(node, () -> node.applyConfChange(change), "is already settled");
            assertMisuse(node, () -> node.rejectConfChange(change), "is already settled");
            node.advance(ready);
            assertMisuse(node, () -> node.applyConfChange(change), "is already settled");
        }

        @Test
        void a_change_that_was_not_handed_out_is_not_made() {
            ConfChange change = ConfChange.of(new Change(ChangeType.REMOVE, 1));
            node.proposeConfChange(change);
            Entry appended = new Entry(2, 2, change.entryType(), change.encode());
            assertMisuse(node, () -> node.applyConfChange(appended), "was not given to the host");
            assertMisuse(node, () -> node.rejectConfChange(appended), "was not given to the host");
        }

        @Test
        void an_entry_of_the_application_is_no_change() {
            Ready ready = committedChange();
            Entry data = ready.committedEntries().get(1);
            assertThatThrownBy(() -> node.applyConfChange(data))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("not a configuration change");
            assertThatThrownBy(() -> node.rejectConfChange(data)).isInstanceOf(IllegalArgumentException.class);
            // The node also refuses a change that the host made up.
            Entry made = new Entry(2, 3, EntryType.CONF_CHANGE_V2, new byte[0]);
            assertMisuse(node, () -> node.applyConfChange(made), "was not given to the host");
        }

        /** Otherwise the node would continue without the change, and count the votes of an outdated group. */
        @Test
        void a_change_is_not_skipped() {
            // One Ready has two changes: a node that was down during the changes finds them both.
            storage.append(List.of(addVoter(2), addVoter(3)));
            storage.setHardState(new HardState(2, 1, 3));
            RaftConfig config = RaftConfig.builder(1, new Random(1)).build();
            RawNode back = RawNode.restart(config, storage, new Applied(1, ConfState.of(List.of(1L))));
            Ready ready = back.ready();
            assertMisuse(back, () -> back.applyConfChange(addVoter(3)), "or the one at index 2 must be settled first");
            assertMisuse(back, () -> back.rejectConfChange(addVoter(3)), "or the one at index 2 must be settled first");
            assertMisuse(back, () -> back.advance(ready), "the configuration change at index 2 is not settled yet");
            back.applyConfChange(addVoter(2));
            assertMisuse(back, () -> back.advance(ready), "the configuration change at index 3 is not settled yet");
            back.applyConfChange(addVoter(3));
            back.advance(ready);
            assertThat(back.status().confState()).isEqualTo(ConfState.of(List.of(1L, 2L, 3L)));
        }

        private static Entry addVoter(long id) {
            ConfChange change = ConfChange.of(new Change(ChangeType.ADD_VOTER, id));
            return new Entry(2, id, change.entryType(), change.encode());
        }
    }

    @Nested
    @DisplayName("a concurrent call")
    class Reentrant {
        private final List<Throwable> refusals = new ArrayList<>();
        private final List<Consumer<RawNode>> calls = new ArrayList<>(RawNodeCalls.ALL.values());
        private boolean armed;

        /**
         * A storage that calls the node while the node asks the storage, as a host might do by accident, with a
         * listener or from another thread.
         */
        private final DelegatingStorage calling = new DelegatingStorage() {
            @Override
            public long term(long index) {
                if (armed) {
                    armed = false;
                    for (Consumer<RawNode> call : calls) {
                        try {
                            call.accept(node);
                        } catch (IllegalStateException e) {
                            refusals.add(e);
                        }
                    }
                }
                return super.term(index);
            }
        };

        private RawNode node = leader(false);

        @Test
        void is_refused_and_the_outer_call_goes_on() {
            calling.memory.setHardState(new HardState(1, 0, 0));
            RaftConfig config = RaftConfig.builder(1, new Random(1)).build();
            node = RawNode.restart(config, calling, new Applied(0, ConfState.of(List.of(1L, 2L))));
            Status before = node.status();
            armed = true;
            Message vote = new Message(MessageType.VOTE, 2, 1, 1, new Body.Vote(0, 0, false));
            assertThat(node.step(vote)).isEqualTo(StepResult.HANDLED);
            assertThat(refusals)
                    .hasSameSizeAs(calls)
                    .allSatisfy(refusal -> assertThat(refusal)
                            .hasMessage("concurrent call: only one thread at a time may use a node"));
            assertThat(node.status().hardState()).isEqualTo(new HardState(1, 2, 0));
            assertThat(node.status().softState()).isEqualTo(before.softState());
            assertThat(node.ready().messagesAfterPersist())
                    .containsExactly(new Message(MessageType.VOTE_RESPONSE, 1, 2, 1, new Body.VoteResponse(false)));
        }
    }
}
