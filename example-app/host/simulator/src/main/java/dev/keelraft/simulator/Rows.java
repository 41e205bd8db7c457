package dev.keelraft.simulator;

import java.nio.ByteBuffer;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The rows for a commit, which tell when the store looks at them. That is the one moment within a commit at which the
 * simulator can see the files.
 */
final class Rows extends AbstractMap<Integer, byte[]> {
    /**
     * The row in which the simulator keeps how many commands a store has. The rows of the host get the next higher
     * numbers.
     */
    static final int COUNT = 0;

    private final Map<Integer, byte[]> rows;
    private final Runnable looked;

    Rows(Map<Integer, byte[]> rows, Runnable looked) {
        this.rows = Collections.unmodifiableMap(rows);
        this.looked = looked;
    }

    /** Returns a new map with the row of the count. */
    static Map<Integer, byte[]> withCount(int count) {
        return new TreeMap<>(
                Map.of(COUNT, ByteBuffer.allocate(Integer.BYTES).putInt(count).array()));
    }

    @Override
    public Set<Map.Entry<Integer, byte[]>> entrySet() {
        looked.run();
        return rows.entrySet();
    }
}
