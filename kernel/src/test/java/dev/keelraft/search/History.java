package dev.keelraft.search;

import dev.keelraft.model.ConfState;
import dev.keelraft.search.Violation.Rule;
import java.util.List;
import java.util.function.Predicate;

/**
 * The rules for a whole group (paper, figure 3), and what they must remember.
 *
 * @param wonTerms a bit for each term that has had a leader
 * @param committed the log that any member has committed, as in {@link View}
 * @param committedIn for each of its entries, the term of the member that committed it first
 */
record History(long wonTerms, String committed, String committedIn) {
    /** Returns the history of a new group: bootstrapping commits an entry for each founder. */
    static History of(int founders) {
        return new History(0, "1".repeat(founders), "1".repeat(founders));
    }

    /**
     * Returns the history after a step of one member.
     *
     * @param all the members after the step, in the order of their ids
     * @throws Violation if the step breaks a rule
     */
    History after(View before, View now, List<View> all) {
        boolean wins = now.leads() && !(before.leads() && before.term() == now.term());
        History next = wins ? afterElection(before, now) : this;
        for (int index = 1; index <= now.commit(); index++) {
            if (index > committed.length()) {
                next = next.afterCommit(index, before, now, all);
            } else if (!View.has(now.log(), index, committed.charAt(index - 1))) {
                throw Rule.STATE_MACHINE_SAFETY.broken("member " + now.id() + " commits index " + index + " of the log "
                        + now.log() + ", but " + committed + " is committed");
            }
        }
        for (View member : all) {
            if (member.leads()) {
                next.checkComplete(member);
            }
        }
        return next;
    }

    /** Returns the history after a rescue: the rescued log is committed, and nothing else. */
    History afterRescue(View rescued) {
        String terms =
                String.valueOf(View.digit(rescued.term())).repeat(rescued.log().length());
        return new History(wonTerms, rescued.log(), terms);
    }

    private History afterElection(View before, View winner) {
        long term = 1L << winner.term();
        if ((wonTerms & term) != 0) {
            throw Rule.ELECTION_SAFETY.broken("term " + winner.term() + " is won twice");
        }
        if (!before.isVoter() && !winner.isVoter()) {
            throw Rule.ONLY_VOTERS_WIN.broken("member " + winner.id() + " wins, and knows that it is not a voter");
        }
        return new History(wonTerms | term, committed, committedIn);
    }

    private History afterCommit(int index, View before, View now, List<View> all) {
        char term = now.log().charAt(index - 1);
        Predicate<Long> hasEntry = id -> View.has(all.get(id.intValue() - 1).durableLog(), index, term);
        // The step may have changed the configuration, before or after the commit.
        if (!isQuorum(before.members(), hasEntry) && !isQuorum(now.members(), hasEntry)) {
            throw Rule.DURABLE_COMMITS.broken("index " + index + " is committed, but not durable on a quorum");
        }
        return new History(wonTerms, committed + term, committedIn + View.digit(now.term()));
    }

    /** Does not use the kernel's quorums, since these are under test. */
    private static boolean isQuorum(ConfState members, Predicate<Long> agrees) {
        return isMajority(members.voters(), agrees)
                && (!members.isJoint() || isMajority(members.votersOutgoing(), agrees));
    }

    private static boolean isMajority(List<Long> voters, Predicate<Long> agrees) {
        return 2 * voters.stream().filter(agrees).count() > voters.size();
    }

    private void checkComplete(View leader) {
        for (int index = 1; index <= committed.length(); index++) {
            if (View.digit(leader.term()) >= committedIn.charAt(index - 1)
                    && !View.has(leader.log(), index, committed.charAt(index - 1))) {
                throw Rule.LEADER_COMPLETENESS.broken("member " + leader.id() + " leads with the log " + leader.log()
                        + ", but " + committed + " is committed");
            }
        }
    }
}
