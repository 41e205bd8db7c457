package dev.keelraft;

import static dev.keelraft.TestNode.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.Transition;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node rejects {@code null} at once, and then continues as if the call had not happened. */
@SuppressWarnings("NullAway")
class NullTest {
    /** Methods that a node with asynchronous writes refuses for this reason, whatever the arguments are. */
    private static final List<String> SYNC_ONLY = List.of("advance");

    private static final List<String> ASYNC_ONLY = List.of("persisted", "applied");

    private static RawNode leader(boolean async) {
        TestNode node = TestNode.of(1, 1, config -> config.asyncStorageWrites(async));
        node.raw.campaign();
        settle(node.raw, node.storage, async);
        return node.raw;
    }

    private static void settle(RawNode node, MemoryStorage storage, boolean async) {
        while (node.hasReady()) {
            Ready ready = node.ready();
            storage.append(ready.snapshot(), ready.hardState(), ready.entries());
            if (!async) {
                node.advance(ready);
                continue;
            }
            node.persisted(ready);
            if (!ready.committedEntries().isEmpty()) {
                node.applied(ready);
            }
        }
    }

    /** Tests every parameter of every public method that could be null; the other arguments are valid. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void is_refused_by_every_call_of_a_node_and_changes_nothing(boolean async) throws IllegalAccessException {
        List<String> tried = new ArrayList<>();
        for (Method method : RawNode.class.getDeclaredMethods()) {
            boolean isCall = Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers());
            if (!isCall || (async ? SYNC_ONLY : ASYNC_ONLY).contains(method.getName())) {
                continue;
            }
            for (int place = 0; place < method.getParameterCount(); place++) {
                if (!method.getParameterTypes()[place].isPrimitive()) {
                    assertRefused(leader(async), method, place);
                    tried.add(method.getName() + " " + place);
                }
            }
        }
        assertThat(tried)
                .contains("step 0", "propose 0", "proposeConfChange 0", "readIndex 1", "applyConfChange 0")
                .contains(async ? "persisted 0" : "advance 0");
    }

    private static void assertRefused(RawNode node, Method method, int place) throws IllegalAccessException {
        Map<Class<?>, Object> valid = Map.ofEntries(
                Map.entry(byte[].class, bytes("r")),
                Map.entry(ReadPolicy.class, ReadPolicy.LINEARIZABLE),
                Map.entry(long[].class, new long[0]),
                Map.entry(long.class, 0L),
                Map.entry(int.class, 0));
        Object[] arguments =
                Arrays.stream(method.getParameterTypes()).map(valid::get).toArray();
        arguments[place] = null;
        String before = NodeText.of(node);
        try {
            method.invoke(node, arguments);
            throw new AssertionError(method + " takes null");
        } catch (InvocationTargetException e) {
            assertThat(e.getCause()).as("%s", method).isInstanceOf(NullPointerException.class);
        }
        assertThat(NodeText.of(node)).as("%s", method).isEqualTo(before);
        assertThat(node.propose(bytes("x")).isAccepted()).isTrue();
    }

    /** While a Ready is unfinished, the node does not take {@code null} for this Ready. */
    @Test
    void is_refused_as_a_ready_whether_one_is_out_or_not() {
        RawNode node = leader(false);
        assertThat(node.readysOut()).isZero();
        assertThatNullPointerException().isThrownBy(() -> node.advance(null));
        node.propose(bytes("x"));
        Ready ready = node.ready();
        assertThatNullPointerException().isThrownBy(() -> node.advance(null));
        node.advance(ready);
        assertThat(node.readysOut()).isZero();
    }

    /** Otherwise the node would find the null later, in the middle of a change. */
    @Test
    void cannot_be_part_of_what_a_node_is_given() {
        ConfState members = TestNode.confState(1);
        List<ThrowingCallable> makers = List.of(
                () -> new Message(null, 1, 2, 1, new Body.TimeoutNow()),
                () -> new Message(MessageType.TIMEOUT_NOW, 1, 2, 1, null),
                () -> new Entry(1, 1, null, new byte[0]),
                () -> new Entry(1, 1, EntryType.NORMAL, null),
                () -> new Snapshot(1, 1, null, new byte[0]),
                () -> new Snapshot(1, 1, members, null),
                () -> new Applied(0, null),
                () -> new Body.InstallSnapshot(null),
                () -> new Body.Heartbeat(0, null),
                () -> new Body.HeartbeatResponse(null),
                () -> new Body.ReadIndex(null),
                () -> new Body.ReadIndexResponse(0, null),
                () -> new Body.Propose(null),
                () -> new Body.Append(0, 0, 0, null),
                () -> new Change(null, 1),
                () -> ConfChange.of(null, List.of(), new byte[0]),
                () -> ConfChange.of(Transition.AUTO, null, new byte[0]),
                () -> ConfChange.of(Transition.AUTO, List.of(), null));
        for (int i = 0; i < makers.size(); i++) {
            assertThatNullPointerException().as("maker %d", i).isThrownBy(makers.get(i));
        }
    }
}
