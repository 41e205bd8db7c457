package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedOutputStream;
import dev.keelraft.loop.Packet.Form;
import dev.keelraft.loop.Packet.Item;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Message;
import dev.keelraft.proto.DecodeLimits;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The bytes of a {@link Packet}. All numbers are big-endian. A receiver skips an item of an unknown kind, so a new kind needs no new form.
 *
 * <pre>
 * packet       int CRC-32C of the rest, byte 1, byte kind, byte stage, long cluster, long from, long to, directories, rest
 * stage        0: has not begun; 1: has begun; 2: has begun, and the form is FALLBACK
 * first form   the kind is 0, or that of the only item, whose content is the rest
 * second form  the kind is 4. The rest: long applied, int count, marks, and for each item: byte kind, int length, content
 *
 * 1 Raft          a message
 * 2 Chunk         long bytes of the file, int CRC-32C, long offset, int length, the chunk, a message
 * 3 Receipt       long index, long offset, and in the second form long laterBits
 * 5 Piece         long stream, long number, long confirmed, byte isFirst, byte isLast, the piece
 * 6 PieceReceipt  long stream, long count, long laterBits
 * 7 Ping, 8 Exclusion, 14 Removal
 * 9 EntriesRequest  long firstIndex
 * 10 Entries      long firstIndex, and for each: long term, byte type, int length, the payload
 * 11 Addresses    int digest, int count, and for each in the order of the ids: long member, long version, int length, UTF-8
 * 12 Calls        long process, long term, long oldestNumber, long firstNumber, and for each: byte isAddition, int length, bytes
 * 13 Answers      long process, and for each: long number, byte kind, long index, int length, the result or the reason
 * </pre>
 */
@SuppressWarnings("ByteBufferBackingArray") // encode allocates the buffer.
final class PacketCodec {
    /** The checksum and the cluster come first, so the length of the packet is limit enough. */
    static final DecodeLimits LIMITS = new DecodeLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);

    private static final List<EntryType> ENTRY_TYPES =
            List.of(EntryType.NORMAL, EntryType.CONF_CHANGE, EntryType.CONF_CHANGE_V2);

    private static final List<Outcome.Kind> KINDS =
            List.of(Outcome.Kind.OK, Outcome.Kind.UNAVAILABLE, Outcome.Kind.INVALID, Outcome.Kind.UNKNOWN);

    private static final byte VERSION = 1;
    private static final byte SECOND_FORM = 4;
    private static final int HEADER_BYTES = 31;

    private PacketCodec() {}

    static int encodedBytes(Packet packet) {
        boolean isSecond = packet.form() == Form.SECOND;
        int bytes = HEADER_BYTES + packet.directories().encodedBytes();
        for (Item item : packet.items()) {
            bytes += (isSecond ? 5 : 0)
                    + switch (item) {
                        case Packet.Raft raft -> MessageCodec.encodedBytes(raft.message());
                        case Packet.Chunk chunk ->
                            24 + chunk.bytes().length + MessageCodec.encodedBytes(chunk.message());
                        case Packet.Receipt _ -> isSecond ? 24 : 16;
                        case Packet.Piece piece -> 26 + piece.bytes().length;
                        case Packet.PieceReceipt _ -> 24;
                        case Packet.Ping _, Packet.Exclusion _, Packet.Removal _ -> 0;
                        case Packet.EntriesRequest _ -> 8;
                        case Packet.Entries(List<Entry> entries) ->
                            8 + 13 * entries.size() + (int) Entry.payloadBytes(entries);
                        case Packet.Addresses addresses -> 4 + encodedBytes(addresses.byMember());
                        case Packet.Calls calls ->
                            32
                                    + calls.calls().stream()
                                            .mapToInt(call -> Packet.Call.HEAD_BYTES + call.bytes().length)
                                            .sum();
                        case Packet.Answers answers ->
                            8
                                    + answers.answers().stream()
                                            .mapToInt(Packet.Answer::encodedBytes)
                                            .sum();
                    };
        }
        return bytes + (isSecond ? 12 + Mark.BYTES * packet.marks().size() : 0);
    }

    /** Encodes a packet whose {@link #encodedBytes} the caller has counted. */
    static byte[] encode(Packet packet, int bytes, long cluster, long to) {
        ByteBuffer out = ByteBuffer.allocate(bytes).putInt(0).put(VERSION);
        int kindPosition = out.position();
        int stage = !packet.hasBegun() ? 0 : packet.form() == Form.FALLBACK ? 2 : 1;
        out.put((byte) 0).put((byte) stage);
        packet.directories().writeTo(out.putLong(cluster).putLong(packet.from()).putLong(to));
        if (packet.form() != Form.SECOND) {
            packet.items().forEach(item -> out.put(kindPosition, write(item, out)));
            return seal(out.array());
        }
        out.put(kindPosition, SECOND_FORM).putLong(packet.applied());
        Mark.writeAll(packet.marks(), out);
        for (Item item : packet.items()) {
            int start = out.position();
            out.put(start, write(item, out.position(start + 5))).putInt(start + 1, out.position() - start - 5);
        }
        return seal(out.array());
    }

    /** Returns the kind of the item. */
    private static byte write(Item item, ByteBuffer out) {
        return switch (item) {
            case Packet.Raft raft -> {
                write(raft.message(), out);
                yield 1;
            }
            case Packet.Chunk chunk -> {
                out.putLong(chunk.fileBytes()).putInt(chunk.crc32c()).putLong(chunk.offset());
                write(chunk.message(), out.putInt(chunk.bytes().length).put(chunk.bytes()));
                yield 2;
            }
            case Packet.Receipt receipt -> {
                if (out.putLong(receipt.index()).putLong(receipt.offset()).hasRemaining()) {
                    out.putLong(receipt.laterBits());
                }
                yield 3;
            }
            case Packet.Piece piece -> {
                out.putLong(piece.stream()).putLong(piece.number()).putLong(piece.confirmed());
                out.put(byteOf(piece.isFirst())).put(byteOf(piece.isLast())).put(piece.bytes());
                yield 5;
            }
            case Packet.PieceReceipt receipt -> {
                out.putLong(receipt.stream()).putLong(receipt.count()).putLong(receipt.laterBits());
                yield 6;
            }
            case Packet.Ping _ -> 7;
            case Packet.Exclusion _ -> 8;
            case Packet.Removal _ -> 14;
            case Packet.EntriesRequest(long firstIndex) -> {
                out.putLong(firstIndex);
                yield 9;
            }
            case Packet.Entries(List<Entry> entries) -> {
                out.putLong(entries.getFirst().index());
                for (Entry entry : entries) {
                    out.putLong(entry.term()).put((byte) ENTRY_TYPES.indexOf(entry.type()));
                    out.putInt(entry.payloadBytes()).put(entry.data());
                }
                yield 10;
            }
            case Packet.Addresses addresses -> {
                write(addresses.byMember(), out.putInt(addresses.digest()));
                yield 11;
            }
            case Packet.Calls calls -> {
                out.putLong(calls.process()).putLong(calls.term());
                out.putLong(calls.oldestNumber()).putLong(calls.firstNumber());
                calls.calls().forEach(call -> write(call.bytes(), out.put(byteOf(call.isAddition()))));
                yield 12;
            }
            case Packet.Answers answers -> {
                out.putLong(answers.process());
                for (Packet.Answer answer : answers.answers()) {
                    out.putLong(answer.number())
                            .put((byte) KINDS.indexOf(answer.outcome().kind()));
                    write(answer.bytes(), out.putLong(answer.outcome().index()));
                }
                yield 13;
            }
        };
    }

    private static void write(byte[] bytes, ByteBuffer out) {
        out.putInt(bytes.length).put(bytes);
    }

    private static int encodedBytes(Map<Long, Packet.Address> addresses) {
        int bytes = 4;
        for (Packet.Address address : addresses.values()) {
            bytes += 20 + address.text().getBytes(UTF_8).length;
        }
        return bytes;
    }

    static byte[] encode(Map<Long, Packet.Address> addresses) {
        ByteBuffer out = ByteBuffer.allocate(encodedBytes(addresses));
        write(addresses, out);
        return out.array();
    }

    private static void write(Map<Long, Packet.Address> addresses, ByteBuffer out) {
        out.putInt(addresses.size());
        addresses.forEach((member, address) ->
                write(address.text().getBytes(UTF_8), out.putLong(member).putLong(address.version())));
    }

    private static void write(Message message, ByteBuffer out) {
        CodedOutputStream stream = CodedOutputStream.newInstance(out.array(), out.position(), out.remaining());
        try {
            MessageCodec.encode(message, stream);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.position(out.position() + stream.getTotalBytesWritten());
    }

    private static byte byteOf(boolean flag) {
        return (byte) (flag ? 1 : 0);
    }

    /** Reads a packet for a member, or throws with the reason of its refusal. */
    static Packet decode(byte[] bytes, WalIdentity receiver) throws IOException {
        try {
            ByteBuffer in = unseal(bytes, "it");
            require(in.get() == VERSION, "it has a newer format: upgrade this member");
            byte kind = in.get();
            byte stage = in.get();
            WalIdentity sender = new WalIdentity(in.getLong(), in.getLong());
            long to = in.getLong();
            if (sender.clusterId() != receiver.clusterId()) {
                throw new IOException("it is from " + sender + ", and this is " + receiver + ": check the addresses");
            } else if (to != receiver.memberId()) {
                throw new IOException("it is for member " + Long.toUnsignedString(to) + ": check the addresses");
            }
            Directories directories = Directories.read(in);
            List<Item> items = new ArrayList<>(1);
            if (kind != SECOND_FORM) {
                read(kind, in, items);
                Form form = stage == 2 ? Form.FALLBACK : Form.FIRST;
                return new Packet(form, sender.memberId(), stage != 0, directories, 0, List.of(), items);
            }
            long applied = in.getLong();
            List<Mark> marks = Mark.readAll(in);
            while (in.hasRemaining()) {
                byte itsKind = in.get();
                int end = in.getInt() + in.position();
                read(itsKind, in.limit(end), items);
                in.limit(bytes.length).position(end);
            }
            return new Packet(Form.SECOND, sender.memberId(), stage != 0, directories, applied, marks, items);
        } catch (BufferUnderflowException
                | IllegalArgumentException
                | NegativeArraySizeException
                | IndexOutOfBoundsException
                | MalformedMessageException e) {
            throw new IOException("it is malformed: " + e, e);
        }
    }

    private static void read(byte kind, ByteBuffer in, List<Item> items) throws MalformedMessageException {
        switch (kind) {
            case 1 -> items.add(new Packet.Raft(MessageCodec.decode(in, LIMITS)));
            case 2 -> {
                long fileBytes = in.getLong();
                int crc32c = in.getInt();
                long offset = in.getLong();
                byte[] bytes = readBytes(in, in.getInt());
                items.add(new Packet.Chunk(MessageCodec.decode(in, LIMITS), fileBytes, crc32c, offset, bytes));
            }
            case 3 -> items.add(new Packet.Receipt(in.getLong(), in.getLong(), in.hasRemaining() ? in.getLong() : 0));
            case 5 ->
                items.add(new Packet.Piece(
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        in.get() != 0,
                        in.get() != 0,
                        readBytes(in, in.remaining())));
            case 6 -> items.add(new Packet.PieceReceipt(in.getLong(), in.getLong(), in.getLong()));
            case 7 -> items.add(new Packet.Ping());
            case 8 -> items.add(new Packet.Exclusion());
            case 9 -> items.add(new Packet.EntriesRequest(in.getLong()));
            case 10 -> items.add(new Packet.Entries(readEntries(in)));
            case 11 -> items.add(new Packet.Addresses(in.getInt(), readAddresses(in)));
            case 12 ->
                items.add(new Packet.Calls(in.getLong(), in.getLong(), in.getLong(), in.getLong(), readCalls(in)));
            case 13 -> items.add(new Packet.Answers(in.getLong(), readAnswers(in)));
            case 14 -> items.add(new Packet.Removal());
            default -> {}
        }
    }

    static Map<Long, Packet.Address> readAddresses(ByteBuffer in) {
        Map<Long, Packet.Address> addresses = new TreeMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            long member = in.getLong();
            long version = in.getLong();
            addresses.put(member, new Packet.Address(new String(readBytes(in, in.getInt()), UTF_8), version));
        }
        return addresses;
    }

    private static List<Packet.Call> readCalls(ByteBuffer in) {
        List<Packet.Call> calls = new ArrayList<>();
        while (in.hasRemaining()) {
            calls.add(new Packet.Call(in.get() != 0, readBytes(in, in.getInt())));
        }
        return calls;
    }

    private static List<Packet.Answer> readAnswers(ByteBuffer in) {
        List<Packet.Answer> answers = new ArrayList<>();
        while (in.hasRemaining()) {
            long number = in.getLong();
            Outcome.Kind kind = KINDS.get(in.get());
            long index = in.getLong();
            byte[] bytes = readBytes(in, in.getInt());
            answers.add(new Packet.Answer(
                    number,
                    kind == Outcome.Kind.OK
                            ? Outcome.ok(bytes, index)
                            : Outcome.failed(kind, 0, new String(bytes, UTF_8))));
        }
        return answers;
    }

    private static List<Entry> readEntries(ByteBuffer in) {
        List<Entry> entries = new ArrayList<>();
        for (long index = in.getLong(); in.hasRemaining(); index++) {
            entries.add(new Entry(in.getLong(), index, ENTRY_TYPES.get(in.get()), readBytes(in, in.getInt())));
        }
        return entries;
    }

    static byte[] readBytes(ByteBuffer in, int length) {
        byte[] bytes = new byte[Math.min(length, in.remaining())];
        in.get(bytes);
        return bytes;
    }

    /** Puts the checksum of the other bytes into the first four. */
    static byte[] seal(byte[] bytes) {
        return ByteBuffer.wrap(bytes).putInt(checksumOf(bytes)).array();
    }

    /** Returns what follows the checksum, or throws with the name of what is damaged. */
    static ByteBuffer unseal(byte[] bytes, String name) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length <= Integer.BYTES || in.getInt() != checksumOf(bytes)) {
            throw new IOException(name + " has a wrong checksum");
        }
        return in;
    }

    /** Skips the first four bytes. */
    static int checksumOf(byte[] bytes) {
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
