package dev.keelraft.testkit;

import dev.keelraft.model.ConfState;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Questions about a configuration. */
final class Members {
    private Members() {}

    /** Returns whether a configuration contains a member, in any role. */
    static boolean names(ConfState members, long id) {
        return isVoter(members, id)
                || members.learners().contains(id)
                || members.learnersNext().contains(id);
    }

    /** Returns whether a member votes in either half of a configuration. */
    static boolean isVoter(ConfState members, long id) {
        return members.voters().contains(id) || members.votersOutgoing().contains(id);
    }

    /** Returns whether a member has a vote. A member with a new disk does not have the vote of its earlier incarnation. */
    static boolean votesIn(ConfState members, SimulatedMember member) {
        return isVoter(members, member.id()) && namesDisk(members, member);
    }

    /** Returns whether a configuration contains a member with its present disk. */
    static boolean namesDisk(ConfState members, SimulatedMember member) {
        long incarnation = members.incarnation(member.id());
        return names(members, member.id())
                && (incarnation == 0 ? !member.hasHadOtherDisk() : incarnation == member.incarnation());
    }

    /** Returns whether a configuration has another incarnation for a member than its present one. */
    static boolean namesOtherDisk(ConfState members, SimulatedMember member) {
        long incarnation = members.incarnation(member.id());
        return incarnation != 0 && incarnation != member.incarnation();
    }

    /** Returns all members of a configuration, each once. */
    static Set<Long> all(ConfState members) {
        Set<Long> all = new TreeSet<>(members.voters());
        all.addAll(members.votersOutgoing());
        all.addAll(members.learners());
        all.addAll(members.learnersNext());
        return all;
    }

    /** Returns whether some members are a majority of both halves of a configuration. */
    static boolean isQuorum(ConfState members, Set<Long> some) {
        return isMajority(members.voters(), some)
                && (members.votersOutgoing().isEmpty() || isMajority(members.votersOutgoing(), some));
    }

    private static boolean isMajority(List<Long> voters, Set<Long> some) {
        int count = 0;
        for (long voter : voters) {
            count += some.contains(voter) ? 1 : 0;
        }
        return 2 * count > voters.size();
    }
}
