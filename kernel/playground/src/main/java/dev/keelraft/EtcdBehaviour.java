package dev.keelraft;

import java.util.EnumSet;
import java.util.function.Consumer;

/** Lets nodes behave like those of etcd's raft library, in one of the points where Keel deliberately differs. */
public final class EtcdBehaviour {
    private EtcdBehaviour() {}

    /**
     * Returns the setting that turns a difference off.
     *
     * @param difference the name of a constant of {@link Deviation}, in upper or lower case
     * @throws IllegalArgumentException if there is no such difference
     */
    public static Consumer<RaftConfig.Builder> without(String difference) {
        EnumSet<Deviation> others = EnumSet.allOf(Deviation.class);
        if (!others.removeIf(each -> each.name().equalsIgnoreCase(difference))) {
            throw new IllegalArgumentException(
                    "unknown difference '" + difference + "'; etcd-differences.md has their names");
        }
        return config -> config.deviations(others);
    }
}
