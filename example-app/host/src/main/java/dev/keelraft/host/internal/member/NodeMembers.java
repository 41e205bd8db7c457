package dev.keelraft.host.internal.member;

import dev.keelraft.model.Entry;
import java.util.AbstractMap;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The addresses with which a {@code RaftNode} starts its group. They carry the list of the initial members to the
 * group, so that the list needs no place in the API of the host.
 *
 * <p>If all initial members are empty, they bootstrap a cluster, and cannot know of one that they do not reach. So a
 * leader never lets them become a minority of the voters. Then no minority that loses its disks can make a second
 * cluster.
 */
public final class NodeMembers extends AbstractMap<Long, String> {
    private final Map<Long, String> addresses;
    private final Set<String> initial;

    public NodeMembers(Map<Long, String> addresses, Collection<String> initial) {
        this.addresses = Map.copyOf(addresses);
        this.initial = Set.copyOf(initial);
    }

    /** Returns an address in the form in which two addresses are compared. */
    public static String normal(String address) {
        return address.strip().toLowerCase(Locale.ROOT);
    }

    /** Returns how many more of these addresses are not in the list than are in it. */
    public long surplusOfOthers(Stream<String> voters) {
        return voters.mapToLong(address -> initial.contains(normal(address)) ? -1 : 1)
                .sum();
    }

    @Override
    public Set<Entry<Long, String>> entrySet() {
        return addresses.entrySet();
    }
}
