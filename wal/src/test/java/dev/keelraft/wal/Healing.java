package dev.keelraft.wal;

import dev.keelraft.model.Entry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;

/** Reads a damaged log, and plays the member that has all its entries. */
final class Healing {
    private Healing() {}

    record Lost(long group, long index) {}

    /** Returns the entries that cannot be read. Fails if a read returns a wrong entry, or if anything else has changed. */
    static List<Lost> lostIn(Wal wal, Map<Long, LogState> whole) {
        List<Lost> lost = new ArrayList<>();
        Map<Long, LogState> found = new HashMap<>();
        for (long group : wal.groups()) {
            found.put(group, LogState.of(wal, group, index -> {
                lost.add(new Lost(group, index));
                return entriesOf(Objects.requireNonNull(whole.get(group)), index, index)
                        .getFirst();
            }));
        }
        found.values().removeIf(LogState.EMPTY::equals);
        if (!found.equals(whole)) {
            throw new AssertionError("found " + found + "\ninstead of " + whole);
        }
        return lost;
    }

    static List<Lost> eachOf(List<UnreadableEntries> unreadable) {
        return unreadable.stream()
                .flatMap(range -> LongStream.rangeClosed(range.firstIndex(), range.lastIndex())
                        .mapToObj(index -> new Lost(range.group(), index)))
                .toList();
    }

    static List<Entry> entriesOf(LogState state, long firstIndex, long lastIndex) {
        return state.entries()
                .subList((int) (firstIndex - state.startIndex() - 1), (int) (lastIndex - state.startIndex()));
    }
}
