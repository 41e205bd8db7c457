package dev.keelraft.host.internal.member;

import dev.keelraft.model.Entry;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;

/**
 * The addresses with which a {@code RaftNode} starts its group. They carry the node's limit on the voters to the group,
 * so that the limit needs no place in the API of the host.
 *
 * <p>If all initial members are empty, they bootstrap a cluster, and cannot know of one that they do not reach. So a
 * group has at most twice as many voters as initial members: then a minority is too small to bootstrap. The limit does
 * not depend on which members these are, so it never keeps a lost member from being replaced.
 */
public final class NodeMembers extends AbstractMap<Long, String> {
    private final Map<Long, String> addresses;
    private final int mostVoters;

    public NodeMembers(Map<Long, String> addresses, int initialMembers) {
        this.addresses = Map.copyOf(addresses);
        this.mostVoters = 2 * initialMembers;
    }

    public int mostVoters() {
        return mostVoters;
    }

    @Override
    public Set<Entry<Long, String>> entrySet() {
        return addresses.entrySet();
    }
}
