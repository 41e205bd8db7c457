package dev.keelraft.host.internal.node;

import java.util.SortedMap;

/**
 * What a process was started with.
 *
 * @param cluster the id of a new cluster
 * @param initial see {@link InitialMembers#of}
 * @param clusterExists whether the operator has forbidden a bootstrap
 */
public record CommandLine(long cluster, String address, SortedMap<Long, String> initial, boolean clusterExists) {
    /** Returns the list in the form in which two processes compare it. */
    String list() {
        return initial.values().toString();
    }

    /**
     * Returns the limit on the voters. If all initial members are empty, they bootstrap a cluster, and cannot know of
     * one that they do not reach. With this limit, a minority is too small for that.
     */
    int maxVoters() {
        return clusterExists ? Integer.MAX_VALUE : 2 * initial.size();
    }
}
