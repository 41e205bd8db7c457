package dev.keelraft.host.compare;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Measures how long no write is possible when the leader is frozen, and when it is killed: from the signal until a
 * survivor leads and has answered a command. All libraries have an election timeout of one second here. Each try has a
 * new cluster, with two seconds of load before it.
 */
final class Failovers {
    private static final Row LOAD = new Row(1, 128, 16);

    private Failovers() {}

    static void run(Settings settings) throws IOException {
        settings.environment.put("ELECTION_MILLIS", "1000");
        System.out.println("| library | after kill -9, ms | frozen, ms |\n| --- | --- | --- |");
        for (Library library : settings.libraries()) {
            List<Long> killed = new ArrayList<>();
            List<Long> frozen = new ArrayList<>();
            for (int turn = 0; turn < settings.number("turns"); turn++) {
                try (Cluster cluster = new Cluster(library)) {
                    cluster.start(1, settings);
                    cluster.run(LOAD, 2000);
                    Child first = cluster.members.get(0);
                    frozen.add(cluster.millisWithoutLeader("STOP"));
                    first.signal("CONT");
                    cluster.run(LOAD, 1000);
                    killed.add(cluster.millisWithoutLeader("KILL"));
                }
            }
            System.out.println("| " + library.title + " | " + range(killed) + " | " + range(frozen) + " |");
        }
    }

    private static String range(List<Long> millis) {
        List<Long> sorted = millis.stream().sorted().toList();
        return String.format(
                Locale.ROOT,
                "%,d (%,d to %,d), p95 %,d",
                sorted.get(sorted.size() / 2),
                sorted.get(0),
                sorted.get(sorted.size() - 1),
                sorted.get((sorted.size() * 95 - 1) / 100));
    }
}
