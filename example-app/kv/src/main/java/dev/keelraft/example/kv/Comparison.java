package dev.keelraft.example.kv;

import dev.keelraft.example.etcd.wire.Compare;
import dev.keelraft.example.etcd.wire.Compare.CompareTarget;
import dev.keelraft.example.etcd.wire.KeyValue;
import java.util.Collection;
import java.util.List;
import org.pcollections.TreePMap;

/** Evaluates the comparisons of a transaction. */
final class Comparison {
    private Comparison() {}

    /** Returns whether all comparisons hold. */
    static boolean allHold(List<Compare> compares, TreePMap<Key, KeyValue> keys) {
        for (Compare compare : compares) {
            if (!holds(compare, keys)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether a comparison holds for every key of its range. A range without keys counts as one key that was
     * never written, whose numbers are 0. A comparison with the value of such a key never holds, not even with an empty
     * value.
     */
    private static boolean holds(Compare compare, TreePMap<Key, KeyValue> keys) {
        Collection<KeyValue> found = new KeyRange(compare.getKey(), compare.getRangeEnd()).of(keys);
        if (found.isEmpty()) {
            return compare.getTarget() != CompareTarget.VALUE && holds(compare, KeyValue.getDefaultInstance());
        }
        for (KeyValue pair : found) {
            if (!holds(compare, pair)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether a comparison holds for one pair. As in etcd, an unknown kind of comparison always holds, and an
     * unknown target counts as equal.
     */
    private static boolean holds(Compare compare, KeyValue pair) {
        int order = order(compare, pair);
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case UNRECOGNIZED -> true;
        };
    }

    /**
     * Compares the target that the request names. If the request has no value for it, compares with 0 or an empty
     * value.
     */
    private static int order(Compare compare, KeyValue pair) {
        return switch (compare.getTarget()) {
            case VERSION -> Long.compare(pair.getVersion(), compare.getVersion());
            case CREATE -> Long.compare(pair.getCreateRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(pair.getModRevision(), compare.getModRevision());
            case VALUE -> KeyRange.ORDER.compare(pair.getValue(), compare.getValue());
            case LEASE -> Long.compare(pair.getLease(), compare.getLease());
            case UNRECOGNIZED -> 0;
        };
    }
}
