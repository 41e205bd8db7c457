package dev.keelraft.host.internal.admin;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The bytes between keel-tool and the admin port. A connection carries one request. */
/*
 * Both directions begin with MAGIC. The request is a list of words. The reply is a sequence of parts, each with a tag:
 *
 *   WAITING   nothing; sent each second
 *   DATA      u32 length, and so many bytes of a backup
 *   ROWS      u32 count, and for each row a list of words: names and values in turn. The last part
 *   FAILED    a text. The last part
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

    /** The failure of a request that only the leader takes. */
    public static final String NOT_LEADER = "this member does not lead";

    private static final int WORDS_MAX = 256;
    private static final Pattern ADDRESS = Pattern.compile("(?:\\[([0-9a-fA-F:.%\\w]+)]|([^\\s:/\\[\\]]+)):(\\d{1,5})");

    private AdminWire() {}

    /** Reads {@code host:port} or {@code [IPv6 address]:port}, and looks the name up. */
    public static InetSocketAddress address(String text) {
        Matcher parts = ADDRESS.matcher(text.strip());
        if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
            throw new IllegalArgumentException("invalid address \"" + text
                    + "\": expected host:port or [IPv6 address]:port, such as 127.0.0.1:7200");
        }
        return new InetSocketAddress(
                Objects.requireNonNullElse(parts.group(1), parts.group(2)), Integer.parseInt(parts.group(3)));
    }

    public static void write(List<String> words, DataOutputStream out) throws IOException {
        out.writeInt(words.size());
        for (String word : words) {
            out.writeUTF(word);
        }
    }

    public static List<String> read(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > WORDS_MAX) {
            throw new IOException("invalid number of words: " + count);
        }
        List<String> words = new ArrayList<>();
        while (words.size() < count) {
            words.add(in.readUTF());
        }
        return words;
    }
}
