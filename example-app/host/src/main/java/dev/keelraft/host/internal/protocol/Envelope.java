package dev.keelraft.host.internal.protocol;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The form of all messages that have no disguise of their own. A reader ignores the fields that it does not know, and takes those that
 * are missing for 0. So a later release can add fields, and kinds.
 */
record Envelope(long from, long to, byte kind, long[] fields, List<Long> list) {
    static final byte REPORT_REQUEST = 1;
    static final byte REPORT = 2;
    static final byte MEMBERSHIP_QUESTION = 3;
    static final byte NOT_A_MEMBER = 4;
    static final byte STILL_RECEIVING = 5;
    static final byte LEADERSHIP_CLAIM = 6;
    static final byte APPOINTMENT = 7;
    static final byte FATE = 8;

    private static final short MARK = 0x4b48; // "KH"
    private static final int HEAD_BYTES = Short.BYTES + 2;

    Envelope(long from, long to, byte kind, long... fields) {
        this(from, to, kind, fields, List.of());
    }

    long field(int place) {
        return place < fields.length ? fields[place] : 0;
    }

    /* No message of the kernel is a response of term 0. */
    Message encode() {
        byte[] context = new byte[HEAD_BYTES + (fields.length + list.size()) * Long.BYTES];
        ByteBuffer out = ByteBuffer.wrap(context).putShort(MARK).put(kind).put((byte) fields.length);
        Arrays.stream(fields).forEach(out::putLong);
        list.forEach(out::putLong);
        return new Message(MessageType.HEARTBEAT_RESPONSE, from, to, 0, new Body.HeartbeatResponse(context));
    }

    static HostMessage decode(Message message, byte[] context) {
        ByteBuffer in = ByteBuffer.wrap(context);
        if (context.length < HEAD_BYTES || in.getShort() != MARK) {
            return new HostMessage.Unknown();
        }
        byte kind = in.get();
        long[] fields = new long[Byte.toUnsignedInt(in.get())];
        if (in.remaining() < fields.length * Long.BYTES) {
            return new HostMessage.Unknown();
        }
        Arrays.setAll(fields, any -> in.getLong());
        List<Long> list = new ArrayList<>();
        while (in.remaining() >= Long.BYTES) {
            list.add(in.getLong());
        }
        return new Envelope(message.from(), message.to(), kind, fields, list).open();
    }

    private HostMessage open() {
        return switch (kind) {
            case REPORT_REQUEST -> new ReportRequest(from, to, field(0), list, field(1));
            case REPORT -> Report.of(this);
            case MEMBERSHIP_QUESTION -> new MembershipQuestion(from, to, field(0), field(1), field(2), field(3));
            case NOT_A_MEMBER -> new NotAMember(from, to, field(0));
            case STILL_RECEIVING -> new StillReceiving(from, to, field(0));
            case LEADERSHIP_CLAIM -> new LeadershipClaim(from, to, field(0), (int) field(1), field(2));
            case APPOINTMENT -> new Appointment(from, to, field(0));
            case FATE -> Fate.of(this);
            default -> new HostMessage.Unknown();
        };
    }
}
