package dev.keelraft.multiraft.internal.tcp;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.util.Optional;

/** The first bytes of a connection between processes, and their answer. {@code package-info} has the format. */
record Greeting(String cluster, long from, String address, long to, int kind, Book book) {
    /** No HTTP request begins with the first byte. The last two end a line, so that an HTTP server answers at once. */
    static final long MAGIC = 0x89_4B_45_45_4C_47_0D_0AL;

    static final int VERSION = 2;
    static final int PACKETS = 'P';
    static final int CALL = 'C';

    /** A member has answered, and does not accept the connection. */
    static final class Refusal extends ProtocolException {
        private static final long serialVersionUID = 1;

        final String reason;

        Refusal(String reason) {
            super("it refuses the connection: " + reason);
            this.reason = reason;
        }
    }

    String sender() {
        return "process " + from + " at " + address;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeLong(MAGIC);
        out.writeInt(VERSION);
        out.writeUTF(cluster);
        out.writeLong(from);
        out.writeUTF(address);
        out.writeLong(to);
        out.writeByte(kind);
        book.write(from, out);
    }

    /** Sends this greeting on a new connection. Returns the receiver's book, or throws its refusal. */
    Book exchange(Connection connection, InetSocketAddress receiver, Optional<Tls> tls) throws IOException {
        Tls.Exchange<Book> exchange = () -> {
            write(connection.out);
            return readAnswer(connection.in);
        };
        return tls.isPresent() ? tls.get().connect(connection, receiver, exchange) : exchange.run();
    }

    static Greeting read(DataInputStream in) throws IOException {
        require(in.readLong() == MAGIC, "the sender is not a member: its first bytes are not a greeting");
        int version = in.readInt();
        require(version == VERSION, "the sender has protocol version " + version + ", and the receiver has " + VERSION);
        String cluster = in.readUTF();
        long from = in.readLong();
        String address = Book.readAddress(from, in);
        long to = in.readLong();
        int kind = in.readUnsignedByte();
        require(kind == PACKETS || kind == CALL, "invalid kind of connection: " + kind);
        return new Greeting(cluster, from, address, to, kind, Book.read(in));
    }

    static void accept(long receiver, Book book, DataOutputStream out) throws IOException {
        out.writeLong(MAGIC);
        out.writeUTF("");
        book.write(receiver, out);
    }

    static void refuse(String reason, DataOutputStream out) throws IOException {
        out.writeLong(MAGIC);
        out.writeUTF(reason);
        out.flush();
    }

    /** Returns the receiver's book, or throws its refusal. */
    static Book readAnswer(DataInputStream in) throws IOException {
        require(in.readLong() == MAGIC, "the program there is not a member: check the address");
        String reason = in.readUTF();
        if (!reason.isEmpty()) {
            throw new Refusal(reason);
        }
        return Book.read(in);
    }

    static void require(boolean holds, String problem) throws ProtocolException {
        if (!holds) {
            throw new ProtocolException(problem);
        }
    }
}
