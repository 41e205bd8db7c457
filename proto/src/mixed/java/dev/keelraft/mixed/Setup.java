package dev.keelraft.mixed;

import dev.keelraft.mixed.EtcdProgram.Version;
import java.util.ArrayList;
import java.util.List;

/** The group of a test: two members with one library and one with the other. */
record Setup(Version version, int etcdMembers, int keelMembers, long seed) {
    /** Returns the groups that a build tests; with {@code keel.mixed.seeds} all, each with so many seeds. */
    static List<Setup> all() {
        int seeds = Integer.getInteger("keel.mixed.seeds", 0);
        long first = Long.getLong("keel.mixed.seed", 1);
        if (seeds == 0) {
            return List.of(new Setup(Version.V3_7, 2, 1, first), new Setup(Version.V3_5, 1, 2, first));
        }
        List<Setup> all = new ArrayList<>();
        for (Version version : Version.values()) {
            for (long seed = first; seed < first + seeds; seed++) {
                all.add(new Setup(version, 2, 1, seed));
                all.add(new Setup(version, 1, 2, seed));
            }
        }
        return List.copyOf(all);
    }

    @Override
    public String toString() {
        return etcdMembers + " x " + version + ", " + keelMembers + " x Keel, seed " + seed;
    }
}
