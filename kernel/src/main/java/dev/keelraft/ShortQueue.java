package dev.keelraft;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A queue that nearly always has two elements or fewer. It needs no array then, which saves memory in hosts with many nodes.
 * It is no faster than {@link ArrayDeque}.
 */
final class ShortQueue<E> {
    private @Nullable E first;
    private @Nullable E second;

    /** The other elements; null until there are three. */
    private @Nullable ArrayDeque<E> rest;

    boolean isEmpty() {
        return first == null;
    }

    int size() {
        if (second == null) {
            return first == null ? 0 : 1;
        }
        return rest == null ? 2 : 2 + rest.size();
    }

    void add(E added) {
        if (first == null) {
            first = added;
        } else if (second == null) {
            second = added;
        } else {
            if (rest == null) {
                rest = new ArrayDeque<>(2);
            }
            rest.add(added);
        }
    }

    /** Returns the first element, or null. */
    @Nullable
    E peek() {
        return first;
    }

    /** Removes and returns the first element, which must exist. */
    E remove() {
        E removed = Objects.requireNonNull(first);
        first = second;
        second = rest == null ? null : rest.poll();
        return removed;
    }

    /** Removes the first elements, and returns them as an immutable list. */
    List<E> take(int count) {
        @SuppressWarnings("unchecked") // The array does not leave this method.
        E[] taken = (E[]) new Object[count];
        for (int i = 0; i < count; i++) {
            taken[i] = remove();
        }
        return List.of(taken);
    }

    /** Removes all elements, and returns them as an immutable list. */
    List<E> takeAll() {
        if (first == null) {
            return List.of();
        }
        if (rest != null && !rest.isEmpty()) {
            return take(size());
        }
        List<E> taken = second == null ? List.of(first) : List.of(first, second);
        first = null;
        second = null;
        return taken;
    }
}
