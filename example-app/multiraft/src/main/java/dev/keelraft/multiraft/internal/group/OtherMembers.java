package dev.keelraft.multiraft.internal.group;

import dev.keelraft.multiraft.internal.model.Ids;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;

/** What a member knows about the other members of its group, beyond the kernel's progress. */
public final class OtherMembers {
    private long[] ids = {};

    /** Where the last append to each one has ended. */
    private long[] sentIndexes = ids;

    /** They will never answer, or not before their process restarts. */
    private List<Long> deleted = List.of();

    /** They have sent nothing since this member's election, or since their restart. They may have been deleted. */
    private List<Long> unheard = List.of();

    /** They wait for their share of the catch-up budget. */
    private List<Long> heldBack = List.of();

    /** Returns the ids. Do not change the array. */
    public long[] ids() {
        return ids;
    }

    public boolean has(long member) {
        for (long id : ids) {
            if (id == member) {
                return true;
            }
        }
        return false;
    }

    void adopt(long[] next) {
        ids = next;
        sentIndexes = new long[next.length];
        if (hasUnheard()) {
            unheard = those(this::isUnheard); // A former member never answers.
        }
    }

    private List<Long> those(LongPredicate condition) {
        return Arrays.stream(ids).filter(condition).boxed().toList();
    }

    public boolean isDeleted(long member) {
        return !deleted.isEmpty() && deleted.contains(member);
    }

    void noteDeleted(long member) {
        deleted = those(each -> each == member || isDeleted(each));
        noteSign(member);
    }

    /** Notes that a process has restarted, so that a member which had only stopped runs again. */
    public void noteRestart(int process) {
        if (!deleted.isEmpty()) {
            deleted = those(each -> isDeleted(each) && Ids.process(each) != process);
        }
    }

    public boolean isUnheard(long member) {
        return unheard.contains(member);
    }

    public boolean hasUnheard() {
        return !unheard.isEmpty();
    }

    /** Notes that a leader does not know whether these members still exist. */
    public void doubt(LongPredicate isDoubtful) {
        unheard = those(isDoubtful.or(this::isUnheard));
    }

    void noteSign(long member) {
        if (hasUnheard() && isUnheard(member)) {
            unheard = those(each -> each != member && isUnheard(each));
        }
    }

    public boolean isHeldBack(long member) {
        return !heldBack.isEmpty() && heldBack.contains(member);
    }

    void noteWindow(long member, long bytes) {

        heldBack = those(each -> each == member ? bytes == 0 : isHeldBack(each));
    }

    void noteSent(long member, long index) {
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] == member) {
                sentIndexes[i] = index;
            }
        }
    }

    long sentIndex(long member) {
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] == member) {
                return sentIndexes[i];
            }
        }
        return 0;
    }
}
