package dev.keelraft.testkit;

import java.util.Locale;

/**
 * A failure, or an action of an operator. All numbers are valid for every group: members are selected modulo the size
 * of the group.
 *
 * @param at the start, in milliseconds of virtual time
 * @param kind the kind of the fault
 * @param member selects a member, by its place from 0
 * @param other selects a second member, or a variant of the fault
 * @param amount the strength, from 0 to 999
 * @param millis the duration
 */
public record Fault(long at, Kind kind, int member, int other, int amount, long millis) implements Comparable<Fault> {
    /** Refuses a negative start or duration. */
    public Fault {
        if (at < 0 || millis < 0) {
            throw new IllegalArgumentException("invalid fault: " + kind + " at " + at + " for " + millis
                    + " ms; its start or its duration is negative");
        }
    }

    /** The kinds of faults. */
    public enum Kind {
        /** Messages are lost, everywhere or on one link. */
        LOSS,
        /** Messages arrive twice. */
        DUPLICATION,
        /** Messages are delayed, and overtake each other. */
        DELAY,
        /** Old messages arrive again, even after the receiver has restarted. */
        REPLAY,
        /** The network is split into two parts. */
        PARTITION,
        /** One member is cut off from all others. */
        ISOLATION,
        /** A member can receive but not send, or the other way round. */
        ONE_WAY,
        /** Two members cannot reach each other; all others reach both. */
        CUT_LINK,
        /** A process is killed; what it has written stays. */
        CRASH,
        /** A machine loses power; what was not synced may be gone. */
        POWER_LOSS,
        /** A machine loses power at one of the next persist points: before a write, before its sync, or just after. */
        POWER_LOSS_WHILE_WRITING,
        /** All machines lose power. */
        POWER_LOSS_OF_ALL,
        /** A process is paused, and continues later. */
        PAUSE,
        /** A disk is slow. */
        SLOW_DISK,
        /** A disk completes no operation for a while. */
        STALLED_DISK,
        /** A clock runs too fast or too slow. */
        CLOCK,
        /** A disk is lost permanently; the member is replaced by one with another id, or with another incarnation. */
        WIPE,
        /** A disk is restored from an old copy; the member returns with another incarnation. */
        BACKUP,
        /** The leader is asked to transfer leadership. */
        TRANSFER,
        /** A host tells its node to campaign. */
        CAMPAIGN,
        /** A host tells its node to forget its leader. */
        FORGET_LEADER,
        /** A new member is added. */
        ADD_MEMBER,
        /** A learner becomes a voter. */
        PROMOTE,
        /** A voter becomes a learner. */
        DEMOTE,
        /** A member is removed. */
        REMOVE,
        /** The leader is removed. */
        REMOVE_LEADER,
        /** Several changes at once, through a joint configuration. */
        JOINT_CHANGE,
        /** Snapshots are saved and the log is compacted after very few entries. */
        COMPACTION,
        /** A disk operation fails, and with it the log: the process fails and restarts. */
        DISK_ERROR,
        /** A disk is full for a while. */
        DISK_FULL,
        /**
         * For a while, faults of the other kinds wait for the moments at which they do the most harm: a first start, an
         * election, a change of the voters, the return of a member. Only the kinds that the options allow occur.
         */
        AIMED;

        /** Returns whether the fault hits one member, not the network or the group. */
        boolean isOfOne() {
            return switch (this) {
                case ISOLATION,
                        ONE_WAY,
                        CRASH,
                        POWER_LOSS,
                        POWER_LOSS_WHILE_WRITING,
                        PAUSE,
                        SLOW_DISK,
                        STALLED_DISK,
                        CLOCK,
                        WIPE,
                        BACKUP,
                        CAMPAIGN,
                        FORGET_LEADER,
                        DISK_ERROR,
                        DISK_FULL -> true;
                default -> false;
            };
        }

        /** Returns whether the fault has a duration. */
        boolean lasts() {
            return switch (this) {
                case REPLAY,
                        POWER_LOSS_WHILE_WRITING,
                        WIPE,
                        BACKUP,
                        TRANSFER,
                        CAMPAIGN,
                        FORGET_LEADER,
                        ADD_MEMBER,
                        PROMOTE,
                        DEMOTE,
                        REMOVE,
                        REMOVE_LEADER,
                        JOINT_CHANGE,
                        DISK_ERROR -> false;
                default -> true;
            };
        }

        /** Returns whether {@link Coverage#hardFaults} counts this kind. */
        boolean isHard() {
            return switch (this) {
                case PARTITION,
                        ISOLATION,
                        ONE_WAY,
                        CUT_LINK,
                        CRASH,
                        POWER_LOSS,
                        POWER_LOSS_WHILE_WRITING,
                        POWER_LOSS_OF_ALL,
                        PAUSE,
                        STALLED_DISK,
                        CLOCK,
                        WIPE,
                        BACKUP,
                        DISK_ERROR -> true;
                default -> false;
            };
        }
    }

    @Override
    public int compareTo(Fault other) {
        return Long.compare(at, other.at);
    }

    /** Returns the text that {@link #parse} reads: {@code 1200:CRASH:2:0:17:800}. */
    @Override
    public String toString() {
        return at + ":" + kind + ":" + member + ":" + other + ":" + amount + ":" + millis;
    }

    /**
     * Parses the text that {@link #toString} returns.
     *
     * @throws IllegalArgumentException if the text is not a fault
     */
    public static Fault parse(String text) {
        String[] parts = text.trim().split(":", -1);
        if (parts.length != 6) {
            throw new IllegalArgumentException(
                    "invalid fault: " + text + "; expected at:KIND:member:other:amount:millis");
        }
        return new Fault(
                Long.parseLong(parts[0]),
                Kind.valueOf(parts[1].toUpperCase(Locale.ROOT)),
                Integer.parseInt(parts[2]),
                Integer.parseInt(parts[3]),
                Integer.parseInt(parts[4]),
                Long.parseLong(parts[5]));
    }
}
