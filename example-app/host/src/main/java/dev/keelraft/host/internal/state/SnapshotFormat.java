package dev.keelraft.host.internal.state;

import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.NodeId;
import dev.keelraft.proto.ConfStateCodec;
import dev.keelraft.proto.DecodeLimits;
import dev.keelraft.proto.MalformedMessageException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The bytes of the snapshots and checkpoints of a {@link MachineState}. */
/*
 * A snapshot:                                             A checkpoint:
 *   "KEELHOST", format 1 to 3      12 bytes                 "KEELDISK", format 1           12 bytes
 *   from format 2: the version     4                        the place
 *   in 3: host's format, extra     4, 8                     what is known of members
 *   the place                                               number of the directory        8
 *   what is known of members
 *   sessions of processes          see SessionTable
 *   sessions of clients            see SessionTable
 *   state of the application       the rest
 *
 * The place: cluster, group, index, term (8 each); the members: length (4), then as in messages.
 * What is known of members: count (4), then id (8), incarnation (8), address.
 * Format 2 is written only when the version of the state machine has risen, and 3 when the group has batches.
 *
 * From the host's format 6 on, what is known of members begins with rows of the id 0, whose incarnations count down to 0.
 * Their addresses together are the MemberHistory, the CommandTime, and from format 8 on the SqlFacts, in Base64.
 */
final class SnapshotFormat {
    private static final long SNAPSHOT = 0x4b45454c_484f5354L; // "KEELHOST"
    private static final long CHECKPOINT = 0x4b45454c_4449534bL; // "KEELDISK"
    private static final int FIRST = 1;
    private static final int WITH_VERSION = 2;
    private static final int WITH_BATCHES = 3;
    private static final int HEAD_BYTES = 2 * Long.BYTES + 3 * Integer.BYTES;
    private static final int MAX_MEMBERS_BYTES = 1 << 20;
    private static final int MAX_ROW_CHARS = 0xffff;

    private SnapshotFormat() {}

    static IOException endsEarly(EOFException cause) {
        return new IOException("the snapshot ends too early", cause);
    }

    /** Returns a writer of the host's data as they are now, and then of a state machine. */
    static SnapshotWriter writerOf(HostData data, SnapshotWriter machine, SnapshotPoint point) {
        SnapshotWriter sessions = data.sessions().snapshot();
        SnapshotWriter clients = data.clients().snapshot();
        Map<Long, MemberInfo> known = new TreeMap<>(data.members());
        int version = data.version();
        return new SnapshotWriter() {
            @Override
            public void writeTo(OutputStream stream) throws IOException {
                DataOutputStream out = new DataOutputStream(stream);
                out.writeLong(SNAPSHOT);
                if (data.hasBatches()) {
                    out.writeInt(WITH_BATCHES);
                    out.writeInt(version);
                    out.writeInt(data.format());
                    out.writeLong(data.extraIndexes());
                } else if (version == HostData.FIRST_VERSION) {
                    out.writeInt(FIRST);
                } else {
                    out.writeInt(WITH_VERSION);
                    out.writeInt(version);
                }
                write(point, out);
                write(data.hasHistory() ? historyOf(data) : "", known, out);
                out.flush();
                sessions.writeTo(stream);
                clients.writeTo(stream);
                machine.writeTo(stream);
            }

            @Override
            public void release() {
                machine.release();
            }
        };
    }

    private static String historyOf(HostData data) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        data.history().write(out);
        CommandTime.write(data.time(), out);
        if (data.hasFacts()) {
            data.facts().write(out);
        }
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    static SnapshotWriter writerOf(Checkpoint checkpoint, SnapshotPoint point) {
        return stream -> {
            DataOutputStream out = new DataOutputStream(stream);
            out.writeLong(CHECKPOINT);
            out.writeInt(FIRST);
            write(point, out);
            write(checkpoint.members(), out);
            out.writeLong(checkpoint.directory());
            out.flush();
        };
    }

    /** Reads a snapshot up to the state of the application. */
    static HostData readHostData(DataInputStream in, SnapshotPoint point) throws IOException {
        long magic = in.readLong();
        if (magic == CHECKPOINT) {
            throw new IOException(
                    "the state of this group is in a store on the disk: start it with groupOnDisk or joinOnDisk");
        }
        if (magic != SNAPSHOT) {
            throw new IOException("the file is not a snapshot of a Keel host");
        }
        int own = readFormat(in, "snapshot", WITH_BATCHES);
        int version = own >= WITH_VERSION ? in.readInt() : HostData.FIRST_VERSION;
        int format = own >= WITH_BATCHES ? in.readInt() : ReplicatedState.UNGATED_FORMAT;
        long extraIndexes = own >= WITH_BATCHES ? in.readLong() : 0;
        checkPoint(in, point);
        StringBuilder text = new StringBuilder();
        Map<Long, MemberInfo> known = readKnown(in, format >= ReplicatedState.HISTORY_FORMAT, text);
        DataInputStream rows = new DataInputStream(Base64.getDecoder()
                .wrap(new ByteArrayInputStream(text.toString().getBytes(StandardCharsets.US_ASCII))));
        MemberHistory history = text.isEmpty() ? MemberHistory.NONE : MemberHistory.read(rows);
        Optional<Instant> time = text.isEmpty() ? Optional.empty() : CommandTime.read(rows);
        SqlFacts facts = format >= ReplicatedState.FACTS_FORMAT ? SqlFacts.read(rows) : SqlFacts.NONE;
        SessionTable sessions = SessionTable.read(in, SessionTable.MAX_PROCESSES);
        SessionTable clients = SessionTable.read(in, SessionTable.MAX_CLIENTS);
        return new HostData(sessions, clients, known, version, format, extraIndexes, history, time, facts);
    }

    /** Returns the {@link HostData#extraIndexes} of a snapshot, and leaves a stream that supports marks where it is. */
    static long peekExtraIndexes(DataInputStream in) throws IOException {
        in.mark(HEAD_BYTES);
        ByteBuffer head = ByteBuffer.wrap(in.readNBytes(HEAD_BYTES));
        in.reset();
        return head.limit() == HEAD_BYTES && head.getLong() == SNAPSHOT && head.getInt() == WITH_BATCHES
                ? head.getLong(HEAD_BYTES - Long.BYTES)
                : 0;
    }

    /** Reads a checkpoint; empty if the file is something else. */
    static Optional<Checkpoint> readCheckpoint(DataInputStream in, SnapshotPoint point) throws IOException {
        if (in.readLong() != CHECKPOINT) {
            return Optional.empty();
        }
        readFormat(in, "checkpoint", FIRST);
        checkPoint(in, point);
        Map<Long, MemberInfo> known = readKnown(in);
        return Optional.of(new Checkpoint(in.readLong(), known));
    }

    /** Returns the number of the directory that a checkpoint names; empty if the file is something else. */
    static Optional<Long> directoryIn(DataInputStream in) throws IOException {
        byte[] magic = in.readNBytes(Long.BYTES);
        if (magic.length < Long.BYTES || ByteBuffer.wrap(magic).getLong() != CHECKPOINT) {
            return Optional.empty();
        }
        readFormat(in, "checkpoint", FIRST);
        readPoint(in);
        readKnown(in);
        return Optional.of(in.readLong());
    }

    static int readFormat(DataInputStream in, String what, int newest) throws IOException {
        int format = in.readInt();
        if (format < FIRST || format > newest) {
            throw new IOException(
                    "the " + what + " has the format " + format + ", and this version of Keel knows " + newest);
        }
        return format;
    }

    static void write(SnapshotPoint point, DataOutputStream out) throws IOException {
        out.writeLong(point.cluster());
        out.writeLong(point.group());
        out.writeLong(point.index());
        out.writeLong(point.term());
        byte[] members = ConfStateCodec.encode(point.confState());
        out.writeInt(members.length);
        out.write(members);
    }

    private static void checkPoint(DataInputStream in, SnapshotPoint point) throws IOException {
        SnapshotPoint found = readPoint(in);
        if (!found.equals(point)) {
            throw new IOException(
                    "the file holds the snapshot at " + found + ", instead of the expected one at " + point);
        }
    }

    static SnapshotPoint readPoint(DataInputStream in) throws IOException {
        return new SnapshotPoint(in.readLong(), in.readLong(), in.readLong(), in.readLong(), readMembers(in));
    }

    private static ConfState readMembers(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > MAX_MEMBERS_BYTES) {
            throw new IOException("the list of members has " + length + " bytes");
        }
        try {
            return ConfStateCodec.decode(in.readNBytes(length), DecodeLimits.DEFAULT);
        } catch (MalformedMessageException e) {
            throw new IOException("the list of members cannot be read", e);
        }
    }

    static void write(Map<Long, MemberInfo> known, DataOutputStream out) throws IOException {
        write("", known, out);
    }

    private static void write(String history, Map<Long, MemberInfo> known, DataOutputStream out) throws IOException {
        out.writeInt((history.length() + MAX_ROW_CHARS - 1) / MAX_ROW_CHARS + known.size());
        for (int from = 0; from < history.length(); from += MAX_ROW_CHARS) {
            out.writeLong(NodeId.NONE);
            out.writeLong((history.length() - from - 1) / MAX_ROW_CHARS);
            out.writeUTF(history.substring(from, Math.min(from + MAX_ROW_CHARS, history.length())));
        }
        for (Map.Entry<Long, MemberInfo> each : known.entrySet()) {
            out.writeLong(each.getKey());
            out.writeLong(each.getValue().incarnation());
            out.writeUTF(each.getValue().address());
        }
    }

    static Map<Long, MemberInfo> readKnown(DataInputStream in) throws IOException {
        return readKnown(in, false, new StringBuilder());
    }

    /* A known member can have the id 0 too. A stored snapshot of format 6 can lack the rows of the history. */
    private static Map<Long, MemberInfo> readKnown(DataInputStream in, boolean mayHaveHistory, StringBuilder history)
            throws IOException {
        Map<Long, MemberInfo> known = new TreeMap<>();
        boolean isInHistory = mayHaveHistory;
        for (int left = in.readInt(); left > 0; left--) {
            long id = in.readLong();
            long incarnation = in.readLong();
            if (isInHistory && id == NodeId.NONE) {
                history.append(in.readUTF());
                isInHistory = incarnation > 0;
            } else {
                known.put(id, new MemberInfo(in.readUTF(), incarnation));
            }
        }
        return known;
    }
}
