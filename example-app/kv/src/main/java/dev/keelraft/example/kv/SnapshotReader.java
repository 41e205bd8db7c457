package dev.keelraft.example.kv;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import dev.keelraft.example.kv.SnapshotFormatException.Reason;
import dev.keelraft.example.kv.wire.MemberAttributes;
import dev.keelraft.example.kv.wire.SnapshotChange;
import dev.keelraft.example.kv.wire.SnapshotHeader;
import dev.keelraft.example.kv.wire.SnapshotLease;
import dev.keelraft.example.kv.wire.SnapshotResult;
import dev.keelraft.example.kv.wire.SnapshotSession;
import dev.keelraft.example.kv.wire.SnapshotTrailer;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/** Reads one snapshot. {@link SnapshotFormat} describes the format. */
final class SnapshotReader {
    private static final int BUFFER_BYTES = 64 << 10;

    private final CRC32C crc = new CRC32C();
    private final CheckedInputStream in;

    /** The buffer for short records. */
    private final byte[] shortRecord = new byte[BUFFER_BYTES];

    private byte kind;
    private byte[] record = shortRecord;
    private int recordBytes;

    private SnapshotHeader header = SnapshotHeader.getDefaultInstance();
    private int version;
    private TreePMap<Long, Lease> leases = TreePMap.empty();

    /** Becomes a persistent map at once, which is faster than key by key. */
    private final TreeMap<Key, KeyValue> keys = new TreeMap<>();

    private long keyBytes;
    private TreePMap<Long, MemberAttributes> members = TreePMap.empty(Session.ORDER);
    private SessionTable sessions = SessionTable.EMPTY;
    private long results;

    /** The session to which the next results belong, or null before the first session. */
    private @Nullable Session session;

    private final LongUnaryOperator roomForPast;

    /** Null until the state is complete. */
    private @Nullable PastReader past;

    SnapshotReader(InputStream stream, LongUnaryOperator roomForPast) {
        this.roomForPast = roomForPast;
        in = new CheckedInputStream(new BufferedInputStream(stream, BUFFER_BYTES), crc);
    }

    Loaded read() throws IOException {
        readPrefix();
        readHeader();
        while (nextRecord() != SnapshotFormat.TRAILER) {
            if (past != null && kind != SnapshotFormat.CHANGE) {
                throw malformed("a record of kind " + kind + " after the history");
            }
            switch (kind) {
                case SnapshotFormat.CHANGE -> addChange(parse(SnapshotChange.parser()));
                case SnapshotFormat.LEASE -> addLease(parse(SnapshotLease.parser()));
                case SnapshotFormat.KEY -> addKey(parse(KeyValue.parser()));
                case SnapshotFormat.MEMBER -> addMember(parse(MemberAttributes.parser()));
                case SnapshotFormat.SESSION -> addSession(parse(SnapshotSession.parser()));
                case SnapshotFormat.RESULT -> addResult(parse(SnapshotResult.parser()));
                default -> throw malformed("unexpected record of kind " + kind);
            }
        }
        endSession();
        SnapshotTrailer trailer = parse(SnapshotTrailer.parser());
        checkTrailer(trailer);
        checkEnd();
        return new Loaded(
                new Position(header.getClusterId(), header.getIndex(), header.getTerm(), header.getConfState()),
                new KeyValueState(
                        new KeyValueStore(
                                TreePMap.fromSortedMap(keys),
                                leases,
                                header.getRevision(),
                                keyBytes,
                                header.getCompacted()),
                        members,
                        new SessionTable(sessions.sessions(), header.getEvictedAt(), sessions.bytes()),
                        TreePSet.from(
                                header.getAlarmsList().stream().map(Alarm::of).toList())),
                past().finish(trailer));
    }

    private PastReader past() {
        if (past == null) {
            past = new PastReader(keys, header.getRevision(), roomForPast.applyAsLong(keyBytes));
        }
        return past;
    }

    private void addChange(SnapshotChange change) throws SnapshotFormatException {
        if (version != SnapshotFormat.VERSION_WITH_LONG_PAST) {
            throw malformed("unexpected record of kind " + kind);
        }
        past().add(change.getRevision(), change);
    }

    private void readPrefix() throws IOException {
        if (!Arrays.equals(in.readNBytes(SnapshotFormat.MAGIC.length), SnapshotFormat.MAGIC)) {
            throw new SnapshotFormatException(Reason.NOT_A_SNAPSHOT, "the first bytes are not those of a snapshot");
        }
        version = readInt();
        if (version < SnapshotFormat.VERSION || version > SnapshotFormat.VERSION_WITH_LONG_PAST) {
            throw new SnapshotFormatException(
                    Reason.UNKNOWN_VERSION,
                    "unknown version of the format: " + Integer.toUnsignedString(version) + " instead of "
                            + SnapshotFormat.VERSION + " to " + SnapshotFormat.VERSION_WITH_LONG_PAST);
        }
    }

    private void readHeader() throws IOException {
        if (nextRecord() != SnapshotFormat.HEADER) {
            throw malformed("the first record is not a header, its kind is " + kind);
        }
        header = parse(SnapshotHeader.parser());
        if (header.getIndex() < 0
                || header.getTerm() < 0
                || header.getRevision() < KeyValueStore.EMPTY.revision()
                || header.getCompacted() < 0
                || header.getCompacted() > header.getRevision()
                || header.getConfState().size() > Position.MAX_CONF_STATE_BYTES) {
            throw malformed("invalid header: index " + header.getIndex() + ", term " + header.getTerm() + ", revision "
                    + header.getRevision() + ", configuration of "
                    + header.getConfState().size() + " bytes");
        }
    }

    private void addLease(SnapshotLease lease) throws SnapshotFormatException {
        if (version < SnapshotFormat.VERSION_WITH_LEASES || !keys.isEmpty() || !members.isEmpty() || session != null) {
            throw malformed("a lease in the wrong place");
        }
        if (!leases.isEmpty() && leases.lastKey() >= lease.getId()) {
            throw malformed("the leases are not in ascending order");
        }
        Session commands = Lease.NO_COMMANDS.acknowledge(lease.getAcknowledgedBelow());
        for (SnapshotResult result : lease.getResultsList()) {
            commands = commands.keep(result.getSequence(), result.getResult(), 0);
        }
        Lease whole = Lease.of(lease.getId(), lease.getGrant(), lease.getTtl(), lease.getRenewals(), commands);
        leases = leases.plus(lease.getId(), whole);
        keyBytes += whole.bytes();
    }

    private void addKey(KeyValue pair) throws SnapshotFormatException {
        if (!members.isEmpty() || session != null) {
            throw malformed("a key after the members");
        }
        Key key = Key.of(pair.getKey());
        if (pair.getKey().isEmpty() || (!keys.isEmpty() && keys.lastKey().compareTo(key) >= 0)) {
            throw malformed("the keys are not in ascending order");
        }
        if (pair.getVersion() < 1
                || pair.getCreateRevision() <= KeyValueStore.EMPTY.revision()
                || pair.getCreateRevision() > pair.getModRevision()
                || pair.getModRevision() > header.getRevision()) {
            throw malformed("invalid key at revision " + header.getRevision() + ": created at "
                    + pair.getCreateRevision() + ", modified at " + pair.getModRevision() + ", version "
                    + pair.getVersion());
        }
        if (pair.getLease() != 0) {
            Lease lease = leases.get(pair.getLease());
            if (lease == null) {
                throw malformed("a key with an unknown lease");
            }
            leases = leases.plus(lease.id(), lease.with(key));
            keyBytes += Lease.KEY_BYTES;
        }
        keys.put(key, KeyValueStore.inPieces(pair));
        keyBytes += KeyValueStore.bytesOf(pair);
    }

    private void addMember(MemberAttributes member) throws SnapshotFormatException {
        if (session != null) {
            throw malformed("a member after the sessions");
        }
        if (!members.isEmpty() && Session.ORDER.compare(members.lastKey(), member.getId()) >= 0) {
            throw malformed("the members are not in ascending order");
        }
        members = members.plus(member.getId(), member);
    }

    private void addSession(SnapshotSession next) throws SnapshotFormatException {
        if (session != null && Session.ORDER.compare(session.id(), next.getId()) >= 0) {
            throw malformed("the sessions are not in ascending order");
        }
        endSession();
        if (sessions.sessions().size() == SessionTable.MAX_SESSIONS) {
            throw malformed("more than " + SessionTable.MAX_SESSIONS + " sessions");
        }
        session = new Session(
                next.getId(), next.getAcknowledgedBelow(), next.getLastUsed(), TreePMap.empty(Session.ORDER), 0);
    }

    private void addResult(SnapshotResult next) throws SnapshotFormatException {
        if (session == null) {
            throw malformed("a result without a session");
        }
        if (session.isAcknowledged(next.getSequence())
                || (!session.results().isEmpty()
                        && Session.ORDER.compare(session.results().lastKey(), next.getSequence()) >= 0)) {
            throw malformed("the results of a session are not in ascending order");
        }
        session = session.keep(next.getSequence(), next.getResult(), session.lastUsed());
        results++;
    }

    private void endSession() {
        if (session != null) {
            sessions = sessions.with(session);
        }
    }

    /** Checks the counts, because the other records do not show whether records are missing between them. */
    private void checkTrailer(SnapshotTrailer trailer) throws SnapshotFormatException {
        if (trailer.getKeys() != keys.size()
                || trailer.getLeases() != leases.size()
                || trailer.getMembers() != members.size()
                || trailer.getSessions() != sessions.sessions().size()
                || trailer.getResults() != results) {
            throw malformed("the counts in the trailer differ from the records");
        }
    }

    private void checkEnd() throws IOException {
        int expected = (int) crc.getValue();
        int written = readInt();
        if (written != expected) {
            throw new SnapshotFormatException(
                    Reason.CHECKSUM,
                    "the checksum is " + Integer.toHexString(written) + ", but the bytes have "
                            + Integer.toHexString(expected));
        }
        if (in.read() != -1) {
            throw new SnapshotFormatException(Reason.TRAILING_BYTES, "there are bytes after the end");
        }
    }

    /**
     * Reads the next record, and returns its kind. Allocates memory only as the bytes arrive, because the length can be
     * wrong.
     */
    private byte nextRecord() throws IOException {
        int first = in.read();
        if (first < 0) {
            throw truncated();
        }
        kind = (byte) first;
        recordBytes = readInt();
        if (recordBytes < 0 || recordBytes > SnapshotFormat.MAX_RECORD_BYTES) {
            throw new SnapshotFormatException(
                    Reason.RECORD_TOO_LONG,
                    "a record is too long: " + Integer.toUnsignedString(recordBytes) + " bytes");
        }
        int arrived;
        if (recordBytes <= shortRecord.length) {
            record = shortRecord;
            arrived = in.readNBytes(record, 0, recordBytes);
        } else {
            record = in.readNBytes(recordBytes);
            arrived = record.length;
        }
        if (arrived < recordBytes) {
            throw truncated();
        }
        return kind;
    }

    private int readInt() throws IOException {
        byte[] bytes = in.readNBytes(Integer.BYTES);
        if (bytes.length < Integer.BYTES) {
            throw truncated();
        }
        return ByteBuffer.wrap(bytes).getInt();
    }

    private <M extends MessageLite> M parse(Parser<M> parser) throws SnapshotFormatException {
        try {
            return CommandCodec.parse(parser, record, recordBytes);
        } catch (InvalidProtocolBufferException e) {
            throw new SnapshotFormatException(Reason.MALFORMED, "a record of kind " + kind + " cannot be parsed", e);
        }
    }

    private static SnapshotFormatException truncated() {
        return new SnapshotFormatException(Reason.TRUNCATED, "the stream ends too early");
    }

    private static SnapshotFormatException malformed(String text) {
        return new SnapshotFormatException(Reason.MALFORMED, text);
    }
}
