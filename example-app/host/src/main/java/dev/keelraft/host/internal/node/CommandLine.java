package dev.keelraft.host.internal.node;

import dev.keelraft.host.internal.net.Address;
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
     * may be the stale name of another one. So it counts only for a bootstrap, or for a wildcard while it is free.
     */
    String addressIn(Round round) {
        boolean isWildcard = InitialMembers.isWildcard(address);
        if (!isWildcard
                && (initial.containsValue(address)
                        || round.memberAt(address, this).isPresent())) {
            return address;
        }
        boolean mayBootstrap =
                round.query().member() == 0 && round.replies().values().stream().noneMatch(Standing::exists);
        return initial.values().stream()
                .filter(listed -> !listed.equals(address) && round.isOwnAddress(listed))
                .filter(listed -> mayBootstrap || standsFor(listed) || (isWildcard && isFree(listed, round)))
                .findFirst()
                .orElse(isWildcard ? "" : address);
    }

    /* An IP address stands for no other: the operator may have given it to move the member. */
    private boolean standsFor(String listed) {
        return !isGuess(listed) && (InitialMembers.isWildcard(address) || address.startsWith("localhost:"));
    }

    /** Returns whether an address that leads to this process may do so only through a stale name or a forwarded port. */
    boolean isGuess(String listed) {
        if (listed.equals(address)) {
            return false;
        }
        List<Address> both = Address.ofList(List.of(listed, address));
        return both.stream()
                .anyMatch(each -> each.port() != both.get(0).port()
                        || (each.hasName() && !each.host().equals("localhost")));
    }

    /*
     * A guess neither moves a member, nor replaces one. An initial member needs none, and the replies may have its
     * address only from the order of a changed list.
     */
    private boolean isFree(String listed, Round round) {
        return round.latestOf(this)
                .map(latest -> latest.member(round.query().member())
                        .map(self -> self.id() >= EmptyStart.FIRST_DRAWN
                                && self.address().equals(listed))
                        .orElse(round.memberAt(listed, this).isEmpty()))
                .orElse(false);
    }

    /** Says what a process with a wildcard waits for, while it has no address. */
    String explainWildcard(Round round) {
        return "no other machine can reach it at " + address
                + ", and the list does not show its address for certain. Give it its name or IP address, and pass the wildcard to listen"
                + initial.values().stream()
                        .filter(round::isOwnAddress)
                        .flatMap(listed -> round.memberAt(listed, this).stream())
                        .map(member -> ". At present, " + Admission.explainAlias(member))
                        .findFirst()
                        .orElse("");
    }
}
