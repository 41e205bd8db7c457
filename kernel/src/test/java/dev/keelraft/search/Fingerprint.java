package dev.keelraft.search;

import dev.keelraft.RaftConfig;
import dev.keelraft.model.Entry;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Hashes all that an object refers to, by reflection. Each field counts unless it is listed as ignored, so a new field
 * of the kernel cannot hide states. Null equals empty, because the kernel allocates many objects only at their first use.
 */
final class Fingerprint {
    private static final List<String> IGNORED_IN_KERNEL = List.of(
            // Clocks. Inputs take their place.
            "Raft.timer",
            "LeaderReads.lease",
            "Leader.transferTicks",
            "RawNode.diskStallTicks",
            "tracker.Progress.heardTick",
            "tracker.Progress.snapshotTicks",
            // Counters and caches.
            "RawNode.dropped",
            "RawNode.hasNoReady",
            "RawNode.quietTicks",
            "LeavingVoters.next",
            "EntryDeque.base",
            "EntryDeque.last",
            "EntryDeque.lastFrom",
            "EntryDeque.lastRemoved",
            "EntryDeque.longestPayload",
            // These matter only when a window or a Ready is full.
            "tracker.Progress.inflights",
            "Outbox.promisedIndexes",
            // The host holds the Readys that are out.
            "RawNode.taken",
            "RawNode.persisted",
            "RawNode.takenToApply",
            "RawNode.persistedNotApplied",
            "RawNode.onlyToApply",
            "RawNode.applied",
            "Ready.number",
            "Ready.numberToApply",
            // These are reached by another path.
            "Ready$Context.node",
            "RawNode.log",
            "RawNode.unstable",
            "RawNode.outbox",
            "RaftLog.storage",
            "LeavingVoters.log");

    private final Set<Field> ignored = new HashSet<>();
    private final Map<Class<?>, List<Field>> fields = new HashMap<>();
    private final Set<Object> owners = Collections.newSetFromMap(new IdentityHashMap<>());

    Fingerprint() {
        this(IGNORED_IN_KERNEL);
    }

    /** Takes the fields to ignore, by their names below {@code dev.keelraft}. Each must exist. */
    Fingerprint(List<String> ignoredNames) {
        for (String name : ignoredNames) {
            int dot = name.lastIndexOf('.');
            try {
                ignored.add(Class.forName("dev.keelraft." + name.substring(0, dot))
                        .getDeclaredField(name.substring(dot + 1)));
            } catch (ReflectiveOperationException e) {
                throw new IllegalArgumentException(
                        "the ignored field " + name + " does not exist: rename it in Fingerprint, or remove it there",
                        e);
            }
        }
    }

    long of(@Nullable Object object) {
        if (object == null || object instanceof RaftConfig || object instanceof Start) {
            return 0;
        } else if (object instanceof Long || object instanceof Integer || object instanceof Byte) {
            return ((Number) object).longValue();
        } else if (object instanceof Boolean flag) {
            return flag ? 1 : 0;
        } else if (object instanceof Enum<?> constant) {
            return constant.name().hashCode();
        } else if (fields.containsKey(object.getClass())) {
            return ofFields(object);
        } else if (object.getClass().isArray()) {
            return ofArray(object);
        } else if (object instanceof Collection<?> all) {
            return ofArray(all.toArray());
        } else if (object instanceof Map<?, ?> map) {
            return mix(of(map.keySet()), of(map.values()));
        } else if (object instanceof String text) {
            return ofArray(text.chars().toArray());
        }
        return object instanceof RandomGenerator ? 0 : ofFields(object);
    }

    private long ofArray(Object array) {
        long hash = 0;
        for (int i = 0; i < Array.getLength(array); i++) {
            Object element = array instanceof Object[] objects ? objects[i] : Array.get(array, i);
            // The slot of an entry depends on when its array last grew.
            long position = element instanceof Entry entry && entry.index() > 0 ? entry.index() : i;
            hash += element == null ? 0 : mix(position, of(element));
        }
        return hash;
    }

    private long ofFields(Object object) {
        if (!owners.add(object)) {
            return 0;
        }
        long hash = 0;
        long position = object.getClass().getName().hashCode();
        for (Field field : fields.computeIfAbsent(object.getClass(), this::countedFields)) {
            try {
                long value = of(field.get(object));
                hash += value == 0 ? 0 : mix(position, value);
                position++;
            } catch (IllegalAccessException e) {
                throw new LinkageError(field.toString(), e);
            }
        }
        owners.remove(object);
        return hash;
    }

    /** Throws for a class of the JDK that {@link #of} does not know, since its fields are not accessible. */
    private List<Field> countedFields(Class<?> type) {
        List<Field> counted = new ArrayList<>();
        for (Class<?> level = type; level != null; level = level.getSuperclass()) {
            for (Field field : level.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && !ignored.contains(field)) {
                    field.setAccessible(true);
                    counted.add(field);
                }
            }
        }
        return counted;
    }

    /** Combines two numbers with the finalizer of SplitMix64. */
    private static long mix(long first, long second) {
        long z = (first + 1) * 0x9e3779b97f4a7c15L + second;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }
}
