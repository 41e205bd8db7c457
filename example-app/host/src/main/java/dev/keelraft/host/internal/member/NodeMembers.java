package dev.keelraft.host.internal.member;

import dev.keelraft.model.Entry;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;

/**
 * The addresses with which a {@code RaftNode} starts its group. They carry the node's limit on the voters to the group,
 * so that the limit needs no place in the API of the host.
 */
public final class NodeMembers extends AbstractMap<Long, String> {
    private final Map<Long, String> addresses;
    private final int mostVoters;

    public NodeMembers(Map<Long, String> addresses, int mostVoters) {
        this.addresses = Map.copyOf(addresses);
        this.mostVoters = mostVoters;
    }

    public int mostVoters() {
        return mostVoters;
    }

    @Override
    public Set<Entry<Long, String>> entrySet() {
        return addresses.entrySet();
    }
}
