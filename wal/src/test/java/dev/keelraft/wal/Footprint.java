package dev.keelraft.wal;

import dev.keelraft.model.Entry;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * The memory that a log keeps. It is measured by following references, and so does not rely on the log's own counters.
 *
 * @param entryBytes the entries, as {@link WalOptions#cacheBytes} counts them
 * @param otherBytes an estimate of all other objects
 * @param directBytes the capacity of the direct buffers
 */
public record Footprint(long entryBytes, long otherBytes, long directBytes) {
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            boolean isOfLog = type.getName().startsWith("dev.keelraft.") && type.getNestHost() != MemoryFiles.class;
            return Stream.of(type.getDeclaredFields())
                    .filter(field -> isOfLog && !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
                    .toList();
        }
    };

    public static Footprint of(Object root) {
        long entries = 0;
        long others = 0;
        long direct = 0;
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Object> open = new ArrayDeque<>(List.of(root));
        while (!open.isEmpty()) {
            Object next = open.pop();
            if (next instanceof Entry entry) {
                entries += entry.data().length + 64;
            } else if (next instanceof ByteBuffer buffer && buffer.isDirect()) {
                direct += buffer.capacity();
            } else {
                others += 16 + contentBytes(next);
                referencesOf(next).filter(Objects::nonNull).filter(seen::add).forEach(open::push);
            }
        }
        return new Footprint(entries, others, direct);
    }

    private static long contentBytes(Object object) {
        if (object.getClass().isArray()) {
            long width = object instanceof byte[] ? 1 : object instanceof long[] ? 8 : 4;
            return width * java.lang.reflect.Array.getLength(object);
        }
        return object instanceof ByteBuffer buffer
                ? buffer.capacity()
                : 6L * FIELDS.get(object.getClass()).size();
    }

    private static Stream<?> referencesOf(Object object) {
        return switch (object) {
            case Object[] array -> Stream.of(array);
            case Collection<?> collection -> collection.stream();
            case Map<?, ?> map -> Stream.concat(map.keySet().stream(), map.values().stream());
            case AtomicReference<?> reference -> Stream.ofNullable(reference.get());
            default ->
                FIELDS.get(object.getClass()).stream()
                        .filter(field -> !field.getType().isPrimitive())
                        .map(field -> valueOf(field, object));
        };
    }

    private static Object valueOf(Field field, Object object) {
        try {
            return field.get(object);
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }
}
