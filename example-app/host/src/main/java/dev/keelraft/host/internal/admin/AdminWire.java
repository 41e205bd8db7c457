package dev.keelraft.host.internal.admin;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The bytes between keel-tool and the admin port. A connection carries one request. */
/*
 * Both directions begin with MAGIC. The request is a list of words. The reply is a sequence of parts, each with a tag:
 *
 *   CHALLENGE a text for a tool that cannot answer, the path of the AdminToken, and a random text. The tool sends its proof
 *             as a text
 *   WAITING   nothing; sent each second
 *   DATA      u32 length, and so many bytes of a backup
 *   ROWS      u32 count, and for each row a list of words: names and values in turn. The last part
 *   FAILED    a text, and its code as another text. The last part
 *
 * A list is a u32 count, and that many texts of DataOutput.writeUTF.
 */
public final class AdminWire {
    /** "KOP1". */
    public static final int MAGIC = 0x4b4f5031;

    public static final byte WAITING = 1;
    public static final byte DATA = 2;
    public static final byte ROWS = 3;
    public static final byte FAILED = 4;
    public static final byte CHALLENGE = 5;

    /** The failure of a request that only the leader takes. */
    public static final String NOT_LEADER_CODE = "NOT_LEADER";

    /** The failure of a request for which the port has no capacity. */
    public static final String BUSY = "the admin port has too many requests already";

    private static final int WORDS_MAX = 256;

    private AdminWire() {}

    /** Returns the code of a failure: the name of its {@link RequestFailure}, {@link #NOT_LEADER_CODE}, or an empty text. */
    static String codeOf(Throwable failure) {
        if (failure instanceof RequestFailedException failed) {
            return failed.failure().name();
        }
        return failure instanceof NotLeaderException ? NOT_LEADER_CODE : "";
    }

    static final class NotLeaderException extends IllegalStateException {
        private static final long serialVersionUID = 1;

        NotLeaderException() {
            super("this member does not lead");
        }
    }

    public static void write(List<String> words, DataOutputStream out) throws IOException {
        out.writeInt(words.size());
        for (String word : words) {
            out.writeUTF(word);
        }
    }

    /**
     * Reads a list.
     *
     * @throws ProtocolException if its words have more than {@code maxBytes}, before they take that memory
     */
    public static List<String> read(DataInputStream in, int maxBytes) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > WORDS_MAX) {
            throw new ProtocolException("invalid number of words: " + count);
        }
        List<String> words = new ArrayList<>();
        int left = maxBytes;
        while (words.size() < count) {
            int length = in.readUnsignedShort();
            left -= length;
            if (left < 0) {
                throw new ProtocolException("the request has more than " + maxBytes + " bytes");
            }
            byte[] word = ByteBuffer.allocate(Short.BYTES + length)
                    .putShort((short) length)
                    .array();
            in.readFully(word, Short.BYTES, length);
            words.add(new DataInputStream(new ByteArrayInputStream(word)).readUTF());
        }
        return words;
    }
}
