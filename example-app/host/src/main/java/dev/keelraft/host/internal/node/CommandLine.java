package dev.keelraft.host.internal.node;

import dev.keelraft.host.GroupMember;
import java.util.List;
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

    /**
     * Returns the address that this process tells the others; empty if it has none. A name that leads to this process
     * may be the stale name of another one, so the list counts only for a bootstrap, and in place of a wildcard.
     */
    String addressIn(Round round) {
        boolean isWildcard = InitialMembers.isWildcard(address);
        boolean mayBootstrap =
                round.query().member() == 0 && round.replies().values().stream().noneMatch(Standing::exists);
        return initial.values().stream()
                .filter(round::isOwnAddress)
                .filter(listed -> mayBootstrap ? !initial.containsValue(address) : isWildcard && isFree(listed, round))
                .findFirst()
                .orElse(isWildcard ? "" : address);
    }

    /* The address of an absent member is free only for a new one, and if each other address leads to its own member. */
    private boolean isFree(String listed, Round round) {
        long self = round.query().member();
        List<GroupMember> members = round.replies().values().stream()
                .flatMap(reply -> reply.members().stream())
                .toList();
        if (members.stream()
                .noneMatch(member -> member.id() != self && member.address().equals(listed))) {
            return !members.isEmpty();
        }
        return members.stream()
                        .noneMatch(member ->
                                member.id() == self && !member.address().equals(listed))
                && initial.values().stream()
                        .filter(other -> !other.equals(listed))
                        .allMatch(round::leadsToItsMember);
    }
}
