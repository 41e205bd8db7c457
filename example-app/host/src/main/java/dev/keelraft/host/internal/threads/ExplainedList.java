package dev.keelraft.host.internal.threads;

import java.util.AbstractList;
import java.util.List;

/**
 * An immutable list that also carries the text of {@code Health.reason}. A record has no fields but its components, and
 * a further component would break the record patterns in released programs.
 */
public final class ExplainedList<T> extends AbstractList<T> {
    private final List<T> elements;
    private final String reason;

    public ExplainedList(List<T> elements, String reason) {
        this.elements = List.copyOf(elements);
        this.reason = reason;
    }

    public String reason() {
        return reason;
    }

    @Override
    public T get(int index) {
        return elements.get(index);
    }

    @Override
    public int size() {
        return elements.size();
    }
}
