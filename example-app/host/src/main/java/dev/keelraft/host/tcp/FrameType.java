package dev.keelraft.host.tcp;

/**
 * The first byte of each frame. The bytes of {@link #HELLO} and {@link #REFUSED} are the same in all versions of the
 * protocol; the others belong to the version on which the two processes have agreed.
 */
final class FrameType {
    /** The first frame in each direction: {@link Hello}. */
    static final byte HELLO = 1;
    /** Instead of a {@link #HELLO}: one byte for the {@link RefusedException.Kind}, and a text. */
    static final byte REFUSED = 2;
    /** The member with the smaller id has chosen this connection; see {@link Link}. Empty. */
    static final byte START = 3;
    /** The connection is idle, and the process is alive. Empty. */
    static final byte ALIVE = 4;
    /** A message: {@link Frame.OfMessage}. */
    static final byte MESSAGE = 5;
    /** Asks for a proposal: {@link Frame.OfProposal}. */
    static final byte PROPOSE = 6;
    /** The result of a proposal: {@link Frame.OfResult}. */
    static final byte RESULT = 7;
    /** The text of a failed proposal: {@link Frame.OfFailure}. */
    static final byte FAILURE = 8;

    /** Sender of a snapshot: what it is; see {@link SnapshotOffer}. */
    static final byte SNAPSHOT = 9;
    /** Receiver of a snapshot: 8 bytes, the position in the file from which it wants the bytes. */
    static final byte CONTINUE_AT = 10;
    /** Sender of a snapshot: the next bytes of the file. */
    static final byte CHUNK = 11;
    /** Receiver of a snapshot: the host has accepted the snapshot. Empty. */
    static final byte ACCEPTED = 12;
    /** Receiver of a snapshot: the host has refused the snapshot. A text. */
    static final byte REJECTED = 13;
    /** Receiver of a snapshot: too many others are being received. Empty. */
    static final byte BUSY = 14;
    /** Sender of a snapshot: the result has arrived, and the receiver may forget the transfer. Empty. */
    static final byte END = 15;

    /** From a client to a member: a {@link dev.keelraft.host.internal.client.Request}. */
    static final byte REQUEST = 16;

    /** From a member to a client: an {@link dev.keelraft.host.internal.client.Answer}. */
    static final byte ANSWER = 17;

    /** The query of a starting process, or the reply to it. */
    static final byte QUERY = 18;

    /** A greeting that has changed. Only for a process whose {@link #HELLO} had a greeting. */
    static final byte GREETING = 19;

    private FrameType() {}
}
