package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static dev.keelraft.host.fixtures.VirtualHosts.address;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.client.Service;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a host and its client port keep nothing of a deleted group. */
class DeletedGroupsTest {
    private static final long DELETED = 4711;
    private static final long OTHER_PROCESS = 815;

    enum Before {
        RUNS,
        QUIESCENT,
        HAS_FAILED,
        HAS_RETURNED,
        WAITS_FOR_FOUNDERS
    }

    private final VirtualHosts hosts = new VirtualHosts(1, options -> options.snapshotLogBytes(1 << 10));
    private final RaftHost host = hosts.start(1);
    private final Service service = new Service(1, 1 << 20);
    private final Map<Long, String> alone = Map.of(1L, address(1));

    @ParameterizedTest
    @EnumSource
    void nothing_stays_of_a_deleted_group(Before before) throws IOException {
        // These groups keep the segments of the log.
        for (long group = 1; group <= (before == Before.QUIESCENT ? 20 : 1); group++) {
            hosts.answer(host.group(group, Diary::new, alone).propose(Diary.bytes("stays")));
        }
        WeakReference<?> state = prepare(before);

        hosts.answer(host.delete(DELETED));
        hosts.network.run(15 * ELECTION_MILLIS);

        System.gc();
        assertThat(state.get()).isNull();
        assertThat(mapsWith(Set.of(DELETED, OTHER_PROCESS))).isEmpty();
        assertThat(reachable(host).keySet())
                .filteredOn(RaftConfig.class::isInstance)
                .hasSize(1);
    }

    private WeakReference<?> prepare(Before before) throws IOException {
        Fragile state = new Fragile();
        if (before == Before.HAS_RETURNED) {
            hosts.answer(host.group(DELETED, Diary::new, alone).propose(Diary.bytes("first")));
            hosts.answer(host.delete(DELETED));
        }
        Map<Long, String> two = Map.of(1L, address(1), OTHER_PROCESS, address(OTHER_PROCESS));
        RaftGroup<Fragile> group = switch (before) {
            case HAS_RETURNED -> host.join(DELETED, () -> state, two);
            case WAITS_FOR_FOUNDERS -> host.group(DELETED, () -> state, two);
            case RUNS, QUIESCENT, HAS_FAILED -> host.group(DELETED, () -> state, alone);
        };
        service.serve(group, (any, query) -> query);
        if (before != Before.HAS_RETURNED && before != Before.WAITS_FOR_FOUNDERS) {
            hosts.answer(group.propose(new byte[4 << 10]));
            hosts.answer(group.addLearner(OTHER_PROCESS, address(OTHER_PROCESS)));
        }
        hosts.network.run(3 * ELECTION_MILLIS);
        if (before == Before.HAS_FAILED) {
            hosts.thrown(group.propose(new byte[1]));
        }
        return new WeakReference<>(state);
    }

    /** Has no state, and throws on a command of one byte. */
    private static final class Fragile implements StateMachine {
        @Override
        public byte[] apply(long index, byte[] command) {
            if (command.length == 1) {
                throw new IllegalStateException("as the test wants");
            }
            return new byte[0];
        }

        @Override
        public SnapshotWriter snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    /** Returns the fields with a map or a set that has one of these ids. */
    private List<String> mapsWith(Set<Long> ids) {
        List<String> found = new ArrayList<>();
        reachable(List.of(host, service)).forEach((object, field) -> {
            Object keys = object instanceof Map<?, ?> map ? map.keySet() : object;
            if (keys instanceof Set<?> set && set.stream().anyMatch(ids::contains)) {
                found.add(field);
            }
        });
        return found;
    }

    /** Returns the objects that the classes of keel-host refer to, each with a field that leads to it. */
    private static IdentityHashMap<Object, String> reachable(Object root) {
        IdentityHashMap<Object, String> seen = new IdentityHashMap<>();
        visit(root, "", seen);
        return seen;
    }

    private static void visit(@Nullable Object object, String field, IdentityHashMap<Object, String> seen) {
        if (object == null || seen.putIfAbsent(object, field) != null) {
            return;
        }
        if (object instanceof Map<?, ?> map) {
            map.values().forEach(value -> visit(value, field, seen));
        } else if (object instanceof Collection<?> all) {
            all.forEach(each -> visit(each, field, seen));
        } else if (object.getClass().getName().matches("dev\\.keelraft\\.host\\.(internal\\..*|RaftHost)")) {
            for (Field own : object.getClass().getDeclaredFields()) {
                if (!Modifier.isStatic(own.getModifiers()) && own.trySetAccessible()) {
                    visit(valueOf(own, object), own.toString(), seen);
                }
            }
        }
    }

    private static @Nullable Object valueOf(Field field, Object object) {
        try {
            return field.get(object);
        } catch (IllegalAccessException e) {
            throw new LinkageError(field + " was made accessible", e);
        }
    }
}
