package dev.keelraft.host.internal.state;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.internal.protocol.PeerHeartbeat;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * An entry for a {@link MachineState}: a command, with or without the session of a client, the beginning or the end of
 * such a session, or a split. It has its own copy of the bytes, which becomes the data of the entry.
 */
/*
 * Each entry begins with u8 kind, and the name that its process has given it: u64 session, sequence, acknowledgedBelow.
 *
 *   kind               what follows
 *   1 command          the command
 *   2 registration     u64 appliedIndex, member, incarnation; the address. A DigestProbe has this form too
 *   3 client command   u64 session, number; the command
 *   4 new client       nothing; its session is the index. Only in stored logs, and from 0.12.0
 *   5 split            u64 new group; what to take
 *   6 rise             u32 version; u64 for each member. It has no session. The rise of the host's format has
 *                      the highest version, and then u32 format: a reader without formats asks for newer code there
 *   7 one of many      u64 session, number, acknowledgedBelow; the command
 *   8 drawn client     u32 most sessions
 *   9 end of client    u64 session
 *  10 batch            see Batch
 *  11 with the time    see TimedEntry. It has no name of its own
 *  12 planned rise     see PlannedRise
 *  13 engine           u64 engine; see SqlFacts. It has no session
 *  14 refusal          u64 index of a command that the group has refused. It has no session
 */
public final class Proposal implements Command {
    static final byte COMMAND = 1;
    static final byte REGISTRATION = 2;
    static final byte CLIENT_COMMAND = 3;
    static final byte NEW_CLIENT = 4;
    static final byte SPLIT = 5;
    static final byte RISE = 6;
    static final byte ONE_OF_MANY = 7;
    static final byte DRAWN_CLIENT = 8;
    static final byte END_OF_CLIENT = 9;
    static final byte BATCH = 10;
    static final byte TIMED = 11;
    static final byte PLANNED_RISE = 12;
    static final byte ENGINE = 13;
    static final byte REFUSAL = 14;

    /** No group has this id, so a split with it only tells the time. */
    static final long NO_GROUP = PeerHeartbeat.GROUP;

    /** The version in a rise of the format. */
    static final int OF_FORMAT = Integer.MAX_VALUE;

    static final int NAME_BYTES = 1 + 3 * Long.BYTES;
    private static final int REGISTRATION_BYTES = 3 * Long.BYTES;
    private static final int CLIENT_BYTES = 2 * Long.BYTES;

    private final byte[] data;
    private final long client;
    private boolean isEncoded;

    @SuppressWarnings("ByteBufferBackingArray") // Each buffer is allocated for this entry alone.
    private Proposal(ByteBuffer data, long client) {
        this.data = data.array();
        this.client = client;
    }

    /** Returns an entry without its name, at the place of what follows the name. */
    private static ByteBuffer entry(byte kind, int bytes) {
        return ByteBuffer.allocate(NAME_BYTES + bytes).put(kind).position(NAME_BYTES);
    }

    public static Proposal of(byte[] command) {
        return new Proposal(entry(COMMAND, command.length).put(command), 0);
    }

    public static Proposal of(long client, long number, byte[] command) {
        return new Proposal(
                entry(CLIENT_COMMAND, CLIENT_BYTES + command.length)
                        .putLong(client)
                        .putLong(number)
                        .put(command),
                client);
    }

    public static Proposal oneOfMany(CommandName name, byte[] command) {
        ByteBuffer data = entry(ONE_OF_MANY, CLIENT_BYTES + Long.BYTES + command.length);
        return new Proposal(put(name, data).put(command), name.session());
    }

    /** The limit is in the entry, because members with different settings must remove the same sessions. */
    public static Proposal drawnClient(int maxSessions) {
        return new Proposal(entry(DRAWN_CLIENT, Integer.BYTES).putInt(maxSessions), 0);
    }

    public static Proposal endOfClient(long client) {
        return new Proposal(entry(END_OF_CLIENT, Long.BYTES).putLong(client), client);
    }

    public static Proposal split(long newGroup, byte[] part) {
        return new Proposal(
                entry(SPLIT, Long.BYTES + part.length).putLong(newGroup).put(part), 0);
    }

    /** Returns an entry whose only effect is that all members tell their state machines the time, in any format. */
    public static Proposal timeAlone() {
        return split(NO_GROUP, new byte[0]);
    }

    /** Encodes the entry that gives the group an engine. */
    public static byte[] encodeEngine(long engine) {
        return entry(ENGINE, Long.BYTES).putLong(engine).array();
    }

    /** Encodes the entry by which a later member notices that it has executed a command that the group has refused. */
    public static byte[] encodeRefusal(long command) {
        return entry(REFUSAL, Long.BYTES).putLong(command).array();
    }

    /** Returns whether the entries of a kind can reach a state machine. */
    static boolean isForMachine(byte kind) {
        return kind != REGISTRATION && kind != ENGINE && kind != REFUSAL;
    }

    /** Returns the command that opens the session of a process. */
    public static Proposal registration(Self self, long appliedIndex) {
        byte[] address = self.address().getBytes(StandardCharsets.UTF_8);
        ByteBuffer data = entry(REGISTRATION, REGISTRATION_BYTES + address.length)
                .putLong(appliedIndex)
                .putLong(self.member())
                .putLong(self.incarnation())
                .put(address);
        return new Proposal(data, 0);
    }

    /**
     * Encodes the entry that raises the version of the state machine. It has no effect if a member was added meanwhile.
     *
     * @param asked the members, which all know the version
     * @param known the ids that the state knows now; some may be of former members
     */
    public static byte[] encodeRise(int version, List<GroupMember> asked, Set<Long> known) {
        return rise(version, asked, known, 0).array();
    }

    /** As {@link #encodeRise}, for the format of the host. */
    public static byte[] encodeFormatRise(int format, List<GroupMember> asked, Set<Long> known) {
        return rise(OF_FORMAT, asked, known, Integer.BYTES).putInt(format).array();
    }

    /** Returns the format that an entry without a time raises the group to; 0 if it is another entry. */
    static int formatIn(byte[] data) {
        ByteBuffer in = ByteBuffer.wrap(data);
        return data[0] == RISE && in.getInt(NAME_BYTES) == OF_FORMAT ? in.getInt(data.length - Integer.BYTES) : 0;
    }

    private static ByteBuffer rise(int version, List<GroupMember> asked, Set<Long> known, int moreBytes) {
        Set<Long> ids = new TreeSet<>(known);
        asked.forEach(each -> ids.add(each.id()));
        ByteBuffer data =
                entry(RISE, Integer.BYTES + ids.size() * Long.BYTES + moreBytes).putInt(version);
        ids.forEach(data::putLong);
        return data;
    }

    static byte[] bytesOf(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    static ByteBuffer put(CommandName name, ByteBuffer out) {
        return out.putLong(name.session()).putLong(name.sequence()).putLong(name.acknowledgedBelow());
    }

    /* A log may have the array after the first call. */
    @Override
    public byte[] encode(CommandName name) {
        byte[] named = isEncoded ? data.clone() : data;
        isEncoded = true;
        put(name, ByteBuffer.wrap(named).position(1));
        return named;
    }

    @Override
    public long client() {
        return client;
    }

    @Override
    public int bytesInBatch() {
        return Batch.itemBytes(data[0], data.length - NAME_BYTES);
    }

    @Override
    public void addTo(Batch batch) {
        batch.add(data[0], data, NAME_BYTES);
    }

    /** Returns whether some data is an entry of one of these kinds, without a time. */
    static boolean isWellFormed(byte[] data) {
        return data.length >= NAME_BYTES
                && switch (data[0]) {
                    case BATCH -> Batch.isWellFormed(data);
                    case PLANNED_RISE -> PlannedRise.isWellFormed(data);
                    default -> fits(data[0], data.length - NAME_BYTES);
                };
    }

    /** Returns whether so many bytes may follow the name of a kind. */
    static boolean fits(byte kind, int rest) {
        return switch (kind) {
            case COMMAND -> true;
            case CLIENT_COMMAND -> rest >= CLIENT_BYTES;
            case NEW_CLIENT -> rest == 0;
            case ONE_OF_MANY -> rest >= CLIENT_BYTES + Long.BYTES;
            case DRAWN_CLIENT -> rest == Integer.BYTES;
            case END_OF_CLIENT, ENGINE, REFUSAL -> rest == Long.BYTES;
            case SPLIT -> rest >= Long.BYTES;
            case REGISTRATION -> rest >= REGISTRATION_BYTES;
            case RISE -> rest >= Integer.BYTES;
            default -> false;
        };
    }
}
