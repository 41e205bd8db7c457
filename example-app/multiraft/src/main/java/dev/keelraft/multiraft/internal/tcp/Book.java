package dev.keelraft.multiraft.internal.tcp;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What each end of a connection tells the other: the addresses that it vouches for, and its {@link Peers#proof}. */
record Book(Map<Long, String> addresses, Map<Long, Long> proof) {
    private static final Pattern PAIR = Pattern.compile("(\\p{XDigit}{1,16})\\.(\\p{XDigit}{1,16})\\.proof:0");

    /** Each pair of the proof has the form of an address of the writer. */
    void write(long writer, DataOutputStream out) throws IOException {
        out.writeShort(proof.size() + addresses.size());
        for (Map.Entry<Long, Long> pair : proof.entrySet()) {
            out.writeLong(writer);
            out.writeUTF("%x.%x.proof:0".formatted(pair.getKey(), pair.getValue()));
        }
        for (Map.Entry<Long, String> entry : addresses.entrySet()) {
            out.writeLong(entry.getKey());
            out.writeUTF(entry.getValue());
        }
        out.flush();
    }

    static Book read(DataInputStream in) throws IOException {
        Book book = new Book(new HashMap<>(), new HashMap<>());
        for (int count = in.readUnsignedShort(); count > 0; count--) {
            long process = in.readLong();
            String address = readAddress(process, in);
            Matcher pair = PAIR.matcher(address);
            if (pair.matches()) {
                book.proof.put(Long.parseUnsignedLong(pair.group(1), 16), Long.parseUnsignedLong(pair.group(2), 16));
            } else {
                book.addresses.put(process, address);
            }
        }
        return book;
    }

    static String readAddress(long process, DataInputStream in) throws IOException {
        try {
            return Addresses.check(process, in.readUTF());
        } catch (IllegalArgumentException e) {
            throw new ProtocolException(e.getMessage());
        }
    }
}
