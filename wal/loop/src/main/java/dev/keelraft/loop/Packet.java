package dev.keelraft.loop;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.proto.DecodeLimits;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * What one member sends to another. All numbers are big-endian.
 *
 * <pre>
 * packet   int CRC-32C of the rest, byte version, byte kind, byte hasBegun, long cluster, long from, long to, directories, content
 * content  kind 0: nothing; 1: a message; 2: long bytes, int CRC-32C, long offset, int length, the chunk, a message; 3: long index, long offset
 * </pre>
 *
 * @param hasBegun false while its sender waits for the other founders, or is an empty joiner
 */
record Packet(long from, boolean hasBegun, Directories directories, Content content) {
    private static final byte VERSION = 1;
    private static final int HEADER_BYTES = 31;
    private static final int CHUNK_HEADER_BYTES = 24;

    /** The checksum and the cluster come first, so the length of the packet is limit enough. */
    static final DecodeLimits LIMITS = new DecodeLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);

    sealed interface Content {}

    /** Only carries the directories. */
    record Greeting() implements Content {}

    record Raft(Message message) implements Content {}

    /** A part of the file of a snapshot, whose length and checksum it names. */
    record Chunk(Message message, long fileBytes, int crc32c, long offset, byte[] bytes) implements Content {
        long index() {
            return ((Body.InstallSnapshot) message.body()).snapshot().index();
        }
    }

    /** Says how many bytes of the snapshot with this index have arrived, or that its transfer has ended. */
    record Receipt(long index, long offset) implements Content {
        static final long STORED = Long.MAX_VALUE;
        static final long UNKNOWN = -1;
    }

    @SuppressWarnings("ByteBufferBackingArray") // begin allocates the buffer.
    byte[] encode(long cluster, long to) {
        ByteBuffer out;
        switch (content) {
            case Raft raft -> {
                byte[] message = MessageCodec.encode(raft.message());
                out = begin(1, cluster, to, message.length).put(message);
            }
            case Chunk chunk -> {
                byte[] message = MessageCodec.encode(chunk.message());
                out = begin(2, cluster, to, CHUNK_HEADER_BYTES + chunk.bytes().length + message.length);
                out.putLong(chunk.fileBytes()).putInt(chunk.crc32c()).putLong(chunk.offset());
                out.putInt(chunk.bytes().length).put(chunk.bytes()).put(message);
            }
            case Receipt receipt ->
                out = begin(3, cluster, to, 2 * Long.BYTES)
                        .putLong(receipt.index())
                        .putLong(receipt.offset());
            case null, default -> out = begin(0, cluster, to, 0);
        }
        return seal(out.array());
    }

    private ByteBuffer begin(int kind, long cluster, long to, int contentBytes) {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + directories.encodedBytes() + contentBytes);
        out.putInt(0).put(VERSION).put((byte) kind).put((byte) (hasBegun ? 1 : 0));
        return directories.writeTo(out.putLong(cluster).putLong(from).putLong(to));
    }

    /** Reads a packet for a member, or throws with the reason of its refusal. */
    static Packet decode(byte[] bytes, WalIdentity receiver) throws IOException {
        try {
            ByteBuffer in = unseal(bytes, "it");
            require(in.get() == VERSION, "it has a newer format: upgrade this member");
            byte kind = in.get();
            boolean hasBegun = in.get() != 0;
            WalIdentity sender = new WalIdentity(in.getLong(), in.getLong());
            long to = in.getLong();
            if (sender.clusterId() != receiver.clusterId()) {
                throw new IOException("it is from " + sender + ", and this is " + receiver + ": check the addresses");
            } else if (to != receiver.memberId()) {
                throw new IOException("it is for member " + Long.toUnsignedString(to) + ": check the addresses");
            }
            return new Packet(sender.memberId(), hasBegun, Directories.read(in), readContent(kind, in));
        } catch (BufferUnderflowException
                | IllegalArgumentException
                | NegativeArraySizeException
                | MalformedMessageException e) {
            throw new IOException("it is malformed: " + e, e);
        }
    }

    private static Content readContent(byte kind, ByteBuffer in) throws MalformedMessageException {
        if (kind == 1) {
            return new Raft(MessageCodec.decode(in, LIMITS));
        } else if (kind == 2) {
            long fileBytes = in.getLong();
            int crc32c = in.getInt();
            long offset = in.getLong();
            byte[] bytes = new byte[Math.min(in.getInt(), in.remaining())];
            in.get(bytes);
            return new Chunk(MessageCodec.decode(in, LIMITS), fileBytes, crc32c, offset, bytes);
        }
        return kind == 3 ? new Receipt(in.getLong(), in.getLong()) : new Greeting();
    }

    /** Puts the checksum of the other bytes into the first four. */
    static byte[] seal(byte[] bytes) {
        return ByteBuffer.wrap(bytes).putInt(checksumOf(bytes)).array();
    }

    /** Returns what follows the checksum, or throws with the name of what is damaged. */
    static ByteBuffer unseal(byte[] bytes, String name) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        require(bytes.length > Integer.BYTES && in.getInt() == checksumOf(bytes), name + " has a wrong checksum");
        return in;
    }

    private static int checksumOf(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, Integer.BYTES, bytes.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    private static void require(boolean holds, String problem) throws IOException {
        if (!holds) {
            throw new IOException(problem);
        }
    }
}
