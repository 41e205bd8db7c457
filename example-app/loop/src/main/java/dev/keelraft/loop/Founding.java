package dev.keelraft.loop;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Holds a new founder back until each founder has stored the same founders and their directories. A member that has begun, and
 * names these founders and this directory, proves that too. Before a new group begins, its founders also listen for members of an
 * earlier one: all of them may have lost their directories.
 */
final class Founding {
    private final List<Long> founders;
    private final long self;

    /** The founders that have not confirmed the directories yet. */
    private final Set<Long> awaited = new TreeSet<>();

    private final Set<Long> heard = new TreeSet<>();
    private int listenTicks;

    /** With 0 ticks to listen, the member need not wait at all. */
    Founding(List<Long> founders, long self, int listenTicks) {
        this.founders = founders;
        this.self = self;
        this.listenTicks = listenTicks;
        if (listenTicks > 0) {
            awaited.addAll(founders);
            awaited.remove(self);
        }
    }

    boolean isDone() {
        return awaited.isEmpty() && listenTicks == 0;
    }

    void tick() {
        listenTicks = Math.max(0, listenTicks - 1);
    }

    void note(Packet packet, Directories known) {
        heard.add(packet.from());
        Map<Long, Long> theirs = packet.directories().byMember();
        if (!packet.directories().founders().equals(founders)) {
            return;
        }
        if (packet.hasBegun() && theirs.containsKey(self)) {
            awaited.clear();
            listenTicks = 0;
        } else if (founders.stream()
                .allMatch(id -> theirs.containsKey(id) && !known.contradicts(packet.directories(), id))) {
            awaited.remove(packet.from());
        }
    }

    String describeWait() {
        List<Long> unheard =
                awaited.stream().filter(founder -> !heard.contains(founder)).toList();
        return awaited.isEmpty()
                ? "listens for members of an earlier group, before it begins a new one"
                : "waits for the founders " + (unheard.isEmpty() ? awaited : unheard)
                        + ": a new group needs all of them" + (unheard.isEmpty() ? ", with the same list" : "");
    }
}
