package dev.keelraft.host.internal.state;

import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.internal.state.DiskStates.Owner;
import dev.keelraft.model.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The {@link HostData} and the place in the log, as rows in the store of the user. A commit writes the head, and one
 * row for each session that has changed.
 */
/*
 * Row 0, the head:                                        Each other row is empty, or see SessionRows.
 *   format 1 to 4                          4 bytes
 *   the place, what is known of members    see SnapshotFormat
 *   member, incarnation                    8 each
 *   version of the state machine           4
 *   from format 2: host's format, extra    4, 8
 *   from format 3: the MemberHistory, the CommandTime
 *   in format 4: the SqlFacts
 *   last removal of a process, a client    8 each
 *   sum of the CRC-32C of all other rows   8
 *   CRC-32C of the bytes so far            4
 *
 * The sum shows a store that has lost rows, or has rows of different commits.
 * Format 2 is written only when the group has batches, 3 from the host's format 6 on, and 4 from its format 8 on.
 */
final class HostRows {
    private static final int FIRST = 1;
    private static final int WITH_BATCHES = 2;
    private static final int WITH_HISTORY = 3;
    private static final int WITH_FACTS = 4;
    private static final int HEAD = 0;

    private final Owner owner;
    private final HostData data;
    private final SessionRows sessions;
    private Snapshot place = Snapshot.NONE;
    private boolean areStored;

    /** Describes data of which the store has nothing yet. */
    HostRows(Owner owner, HostData data) {
        this.owner = owner;
        this.data = data;
        this.sessions = new SessionRows(List.of(data.sessions(), data.clients()), HEAD + 1);
    }

    Owner owner() {
        return owner;
    }

    /** Returns the data. Its tables and its members are those that the replica changes. */
    HostData data() {
        return data;
    }

    /** Returns the place of the last commit. */
    Snapshot place() {
        return place;
    }

    boolean areStored() {
        return areStored;
    }

    /** Returns the rows that bring the store from its last commit to this one. */
    Map<Integer, byte[]> changes(Snapshot now, HostData present) throws IOException {
        Map<Integer, byte[]> changed = new TreeMap<>();
        sessions.addChanges(now.index(), changed);
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(head);
        out.writeInt(formatOf(present));
        SnapshotFormat.write(AppliedState.pointOf(owner.cluster(), owner.group(), now), out);
        SnapshotFormat.write(data.members(), out);
        out.writeLong(owner.member());
        out.writeLong(owner.incarnation());
        out.writeInt(present.version());
        if (present.hasBatches()) {
            out.writeInt(present.format());
            out.writeLong(present.extraIndexes());
        }
        if (present.hasHistory()) {
            present.history().write(out);
            CommandTime.write(present.time(), out);
        }
        if (present.hasFacts()) {
            present.facts().write(out);
        }
        out.writeLong(data.sessions().removedAt());
        out.writeLong(data.clients().removedAt());
        out.writeLong(sessions.sum());
        out.writeInt(SessionRows.crcOf(head.toByteArray(), head.size()));
        changed.put(HEAD, head.toByteArray());
        place = now;
        areStored = true;
        return changed;
    }

    private static int formatOf(HostData data) {
        if (data.hasHistory()) {
            return data.hasFacts() ? WITH_FACTS : WITH_HISTORY;
        }
        return data.hasBatches() ? WITH_BATCHES : FIRST;
    }

    /** Reads the rows of a store that has some. */
    static HostRows read(Map<Integer, byte[]> stored) throws IOException {
        TreeMap<Integer, byte[]> others = new TreeMap<>(stored);
        // Some stores return an empty value as null.
        others.replaceAll((number, row) -> row == null ? new byte[0] : row);
        byte[] head = others.remove(HEAD);
        int length = head == null ? 0 : head.length - Integer.BYTES;
        if (head == null
                || length <= 0
                || SessionRows.crcOf(head, length) != ByteBuffer.wrap(head).getInt(length)) {
            throw damaged();
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(head));
        int own = SnapshotFormat.readFormat(in, "head of the host's rows", WITH_FACTS);
        boolean hasBatches = own >= WITH_BATCHES;
        SnapshotPoint point = SnapshotFormat.readPoint(in);
        Map<Long, MemberInfo> members = SnapshotFormat.readKnown(in);
        Owner owner = new Owner(point.cluster(), point.group(), in.readLong(), in.readLong());
        HostData empty = HostData.empty();
        HostData data = new HostData(
                empty.sessions(),
                empty.clients(),
                members,
                in.readInt(),
                hasBatches ? in.readInt() : empty.format(),
                hasBatches ? in.readLong() : 0,
                own >= WITH_HISTORY ? MemberHistory.read(in) : MemberHistory.NONE,
                own >= WITH_HISTORY ? CommandTime.read(in) : Optional.empty(),
                own >= WITH_FACTS ? SqlFacts.read(in) : SqlFacts.NONE);
        data.sessions().removedAt(in.readLong());
        data.clients().removedAt(in.readLong());
        if (in.readLong() != SessionRows.sumOf(others.values())) {
            throw damaged();
        }
        HostRows rows = new HostRows(owner, data);
        rows.sessions.read(others);
        rows.place = point.index() == 0
                ? Snapshot.NONE
                : new Snapshot(point.index(), point.term(), point.confState(), new byte[0]);
        rows.areStored = true;
        return rows;
    }

    private static IOException damaged() {
        return new IOException("DiskStateMachine.hostRows does not return the rows of one commit:"
                + " some are missing, changed, or older than the others");
    }
}
