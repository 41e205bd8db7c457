package dev.keelraft.testkit.internal;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A change of a directory; it happens completely or not at all, also if an earlier change is lost. */
public record Change(@Nullable String removed, @Nullable String added, Node node) {
    void applyTo(Map<String, Node> names) {
        if (removed != null && names.get(removed) == node) {
            names.remove(removed);
        }
        if (added != null) {
            names.put(added, node);
            node.called(added);
        }
    }
}
