package dev.keelraft.wal;

import dev.keelraft.model.HardState;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The content of a log's directory, as far as it can be read.
 *
 * @param directory the directory {@code raft} of the log
 * @param verdict whether the log is usable, and what an open would do
 * @param identity which member the log belongs to; empty if this cannot be read
 * @param mark the content of {@code MARK}; empty if it cannot be read
 * @param segments the segment files from old to new, including files that cannot be read
 * @param groups the groups at the end of the log, or at the end of its good part, in ascending order of their ids
 * @param snapshots the snapshots that the groups refer to, from old to new
 * @param owner the process that opened the log last
 * @param inUse whether a process was writing the log during the reading. If so, the log was read up to the position
 *     that was durable when the reading began, and the report says nothing about the data after that position
 * @param others all other files in the directory
 */
public record WalReport(
        Path directory,
        WalVerdict verdict,
        Optional<Identity> identity,
        Optional<Marked> mark,
        List<SegmentFile> segments,
        List<GroupLog> groups,
        List<SavedState> snapshots,
        Optional<LastOwner> owner,
        boolean inUse,
        List<OtherFile> others) {

    /**
     * The member that the log belongs to, and the versions of the log.
     *
     * @param member the member and its cluster
     * @param incarnation a random number that was drawn when the log was created
     * @param log a random id that was drawn when the log was created; every file of the log repeats it
     * @param created when the log was created
     * @param major the major version of the format
     * @param minor the minor version of the format
     * @param mustRejoin whether a repair has dropped durable bytes: see {@link WalMustRejoin}
     * @param damagedCopy which of the two copies of {@code IDENTITY} cannot be read, 1 or 2; 0 if both can be read
     */
    public record Identity(
            WalIdentity member,
            UUID incarnation,
            UUID log,
            Instant created,
            int major,
            int minor,
            boolean mustRejoin,
            int damagedCopy) {}

    /**
     * The content of {@code MARK}, as it was written last.
     *
     * @param bootCount how often the log was opened
     * @param durablePosition the position up to which the log was durable
     * @param lastBatch the number of the last durable frame
     * @param firstSegment the number of the first segment that belongs to the log; older segments are released
     * @param lastSegment the number of the last segment
     * @param closed whether the log was closed
     * @param slotUnreadable whether one of the two slots cannot be read. The cause is a crash or damage on the disk
     */
    public record Marked(
            long bootCount,
            long durablePosition,
            long lastBatch,
            long firstSegment,
            long lastSegment,
            boolean closed,
            boolean slotUnreadable) {}

    /**
     * A segment file of the log.
     *
     * @param name the name of the file in the directory {@code wal}
     * @param number the number of the segment
     * @param bytes the length of the file; -1 if it cannot be opened
     * @param position the position of the first byte of the file in the log; -1 if the header cannot be read
     * @param endPosition the position where the good part of the log in this file ends; -1 if no part of it is good
     * @param bootCount the number of the open during which the segment was started; -1 if the header cannot be read
     */
    public record SegmentFile(String name, long number, long bytes, long position, long endPosition, long bootCount) {}

    /**
     * The log of a group.
     *
     * @param group the id of the group
     * @param hardState the newest hard state of the group
     * @param firstIndex the index of the first entry; if there is no entry yet, the index that the first one will have
     * @param lastIndex the index of the last entry, or {@code firstIndex - 1} if there is no entry
     * @param lastTerm the term at {@code lastIndex}
     */
    public record GroupLog(long group, HardState hardState, long firstIndex, long lastIndex, long lastTerm) {}

    /**
     * A snapshot that a group refers to.
     *
     * @param group the id of the group
     * @param index the index up to which the snapshot holds the state of the group
     * @param term the term at that index
     * @param file the file with the state
     * @param content whether the file is whole
     */
    public record SavedState(long group, long index, long term, SnapshotFile file, Content content) {}

    /** The condition of a snapshot file. */
    public enum Content {
        /** The file exists, with the length and the checksum that the log has stored. */
        WHOLE,
        /** The file exists, but its length or its checksum differs from the log. */
        DAMAGED,
        /** The file does not exist. */
        MISSING,
        /** The file was not read, because a newer snapshot is whole, or the running member no longer needs the file. */
        NOT_READ,
        /** The file cannot be read. */
        UNREADABLE
    }

    /**
     * The process that opened the log last.
     *
     * @param pid the process id
     * @param since when the process opened the log, by the clock of that process
     * @param alive whether the process is running, as far as this process can see. It can see into its own containers,
     *     but not out of its own container, and not into other machines
     */
    public record LastOwner(long pid, Instant since, boolean alive) {}

    /**
     * A file that does not belong to the log.
     *
     * @param name the path of the file below the directory of the log
     * @param bytes the length of the file; -1 for a directory
     * @param meaning the kind of the file
     */
    public record OtherFile(String name, long bytes, Meaning meaning) {}

    /** The kinds of files that do not belong to the log. */
    public enum Meaning {
        /** A segment that was released, or a summary that no segment needs. The next open deletes it. */
        RELEASED_SEGMENT,
        /** A file in preparation, or what a crash has left of one. The next open deletes or replaces it. */
        IN_PREPARATION,
        /** A file in the snapshot directory that the log does not refer to. The host may delete it. */
        UNREFERENCED_SNAPSHOT,
        /** The copies of what repairs have cut off. */
        QUARANTINE,
        /** A file that the log does not know. */
        UNKNOWN
    }

    /**
     * Copies the lists.
     *
     * @param directory see above
     * @param verdict see above
     * @param identity see above
     * @param mark see above
     * @param segments see above
     * @param groups see above
     * @param snapshots see above
     * @param owner see above
     * @param inUse see above
     * @param others see above
     */
    public WalReport {
        segments = List.copyOf(segments);
        groups = List.copyOf(groups);
        snapshots = List.copyOf(snapshots);
        others = List.copyOf(others);
    }
}
