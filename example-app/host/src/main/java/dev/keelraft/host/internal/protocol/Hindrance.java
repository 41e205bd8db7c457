package dev.keelraft.host.internal.protocol;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.internal.threads.Ids;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why a leader does not change the members, or does not transfer its leadership. It reaches a follower in the term and
 * the index of a refusal, which are 0 otherwise.
 */
public record Hindrance(Reason reason, long member) {
    /** What is wrong with the member. */
    public enum Reason {
        SILENT(1, "does not answer for this group; check its address, and that it has started the group"),
        BEHIND(2, "has not caught up"),
        NO_STATE(3, "has lost its store, and does not have the state again yet"),
        BAD_DISK(4, "has a disk that is full or does not respond"),
        STOPPED(5, "has stopped this group; its log says why"),
        OLD_CODE(6, "runs code that does not know the version or the format of this group; upgrade it"),
        LOST(7, "was given up in a rescue; a new member needs a new id"),
        JUST_REMOVED(8, "was removed a moment ago"),
        DIFFERS(9, "has a state that differs from that of the majority; replace it"),
        TOO_MANY_VOTERS(
                10,
                "would be one voter too many: a cluster may have twice as many voters as initial members. Restart all"
                        + " processes with clusterExists, or with a longer list"),
        REMOVED(
                11,
                "was removed, and a node never gets its id back. Restart its process, which then joins under a new id"),
        OTHER_ENGINE(12, "has another SQLite or time zone than the group; its log says which");

        private final int number;
        private final String text;

        Reason(int number, String text) {
            this.number = number;
            this.text = text;
        }
    }

    /** Returns the answer to a change of the members. */
    public ProposalResult refusal(long leader) {
        ProposalResult.Outcome outcome = reason == Reason.LOST || reason == Reason.REMOVED
                ? ProposalResult.Outcome.CONF_CHANGE_INVALID
                : ProposalResult.Outcome.CONF_CHANGE_PENDING;
        return new ProposalResult(outcome, reason.number, member, leader);
    }

    /** Returns the hindrance in a refusal; empty if it names none, as that of the kernel. */
    public static Optional<Hindrance> in(ProposalResult refusal) {
        return Stream.of(Reason.values())
                .filter(reason -> reason.number == refusal.term())
                .findFirst()
                .map(reason -> new Hindrance(reason, refusal.index()));
    }

    @Override
    public String toString() {
        return "member " + Ids.text(member) + " " + reason.text;
    }
}
