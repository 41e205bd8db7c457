package dev.keelraft.host.internal.state;

import dev.keelraft.model.ConfState;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * What the changes of the members have done, and the present members do not show. Without it, a removed member looks
 * like one that was never added, and a demoted voter like one that still waits for its vote. Immutable.
 *
 * <p>Snapshots and stores have it from {@link ReplicatedState#HISTORY_FORMAT} on. Of earlier changes, a member knows
 * only those that it has replayed, so the history must never decide what an entry does.
 *
 * @param removed the former members
 * @param demoted the learners that were voters, were demoted as learners, or have replaced such a learner in one change
 * @param awaitsNotice see {@link AppliedState#awaitsNotice}
 */
public record MemberHistory(Set<Long> removed, Set<Long> demoted, boolean awaitsNotice) {
    public static final MemberHistory NONE = new MemberHistory(Set.of(), Set.of(), false);

    /** Returns the history after a change. A voter that leaves a joint configuration counts from its beginning. */
    MemberHistory after(ConfState before, ConfState now) {
        Set<Long> gone = membersOf(before);
        gone.addAll(removed);
        gone.removeAll(membersOf(now));
        boolean isInherited = !membersOf(now).containsAll(demoted);
        Set<Long> withoutVote = membersOf(now);
        withoutVote.removeAll(now.voters());
        withoutVote.removeIf(id -> membersOf(before).contains(id)
                ? !demoted.contains(id) && !before.voters().contains(id)
                : !isInherited);
        boolean hasVoterLeft = !now.isJoint()
                && !(now.voters().containsAll(before.voters()) && now.voters().containsAll(before.votersOutgoing()));
        MemberHistory next = new MemberHistory(Set.copyOf(gone), Set.copyOf(withoutVote), awaitsNotice || hasVoterLeft);
        return next.equals(this) ? this : next;
    }

    /** Returns the history after the demotion of a learner, which the members before and after do not show. */
    MemberHistory withDemoted(long learner) {
        Set<Long> withoutVote = new TreeSet<>(demoted);
        withoutVote.add(learner);
        return new MemberHistory(removed, Set.copyOf(withoutVote), awaitsNotice);
    }

    private static Set<Long> membersOf(ConfState members) {
        Set<Long> all = new TreeSet<>(members.voters());
        all.addAll(members.learners());
        all.addAll(members.learnersNext());
        return all;
    }

    MemberHistory afterNotice() {
        return new MemberHistory(removed, demoted, false);
    }

    /** Returns the history of a restored group. Its founders may have any ids. */
    MemberHistory restoredWith(Set<Long> founders) {
        Set<Long> gone = new TreeSet<>(removed);
        gone.removeAll(founders);
        return new MemberHistory(Set.copyOf(gone), Set.of(), false);
    }

    /* Twice a count (4 bytes) and its ids in ascending order (8 each), then one byte. */
    void write(DataOutputStream out) throws IOException {
        for (Set<Long> ids : List.of(removed, demoted)) {
            out.writeInt(ids.size());
            for (long id : new TreeSet<>(ids)) {
                out.writeLong(id);
            }
        }
        out.writeBoolean(awaitsNotice);
    }

    static MemberHistory read(DataInputStream in) throws IOException {
        return new MemberHistory(readIds(in), readIds(in), in.readBoolean());
    }

    private static Set<Long> readIds(DataInputStream in) throws IOException {
        Set<Long> ids = new TreeSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            ids.add(in.readLong());
        }
        return Set.copyOf(ids);
    }
}
