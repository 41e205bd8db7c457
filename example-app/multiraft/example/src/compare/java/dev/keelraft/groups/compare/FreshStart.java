package dev.keelraft.groups.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What new processes have done under their first load.
 *
 * @param parts one turn for each of the {@link #PARTS}
 */
record FreshStart(List<Turn> parts) {
    /** A part of the load, in sixths of its length. */
    record Part(int from, int to) {
        String title(Duration whole) {
            double sixth = whole.toMillis() / 6e3;
            return Figures.of(from * sixth) + " to " + Figures.of(to * sixth) + " s";
        }
    }

    static final Part WHOLE = new Part(0, 6);
    static final List<Part> PARTS = List.of(new Part(0, 1), new Part(1, 3), new Part(3, 6));

    /** The processes must have had no load. */
    static FreshStart measure(Cluster cluster, Row row, int seed, Duration length) throws IOException {
        List<Turn> parts = new ArrayList<>();
        for (Part part : PARTS) {
            cluster.awaitLeaders(false);
            cluster.plan(row, seed);
            Usage before = Usage.of(cluster.pids());
            List<long[]> answers =
                    cluster.load(row, length.multipliedBy(part.to - part.from).dividedBy(6));
            parts.add(Turn.of(answers, before.untilNow(cluster.pids()), 0));
        }
        return new FreshStart(parts);
    }

    Turn during(Part part) {
        return part.equals(WHOLE) ? parts.stream().reduce(Turn::plus).orElseThrow() : parts.get(PARTS.indexOf(part));
    }
}
