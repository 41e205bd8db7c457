package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * What one member sends to another. {@link PacketCodec} has its bytes. A packet without items, but for its addresses, is a <i>greeting</i>.
 *
 * @param hasBegun false while its sender waits for the other founders, or is an empty joiner
 * @param applied the index of the sender's state
 * @param marks those of the sender, the receiver and the voters, as far as the sender knows them
 */
record Packet(
        Form form,
        long from,
        boolean hasBegun,
        Directories directories,
        long applied,
        List<Mark> marks,
        List<Item> items) {

    /** The first form has no marks, no applied index, no pieces, and at most one item. */
    enum Form {
        /** From a member that knows only the first form. */
        FIRST,
        /** The first form, from a member that knows both. A receiver that knows both ignores it. */
        FALLBACK,
        /** A member that knows only the first form takes this for a greeting. */
        SECOND
    }

    sealed interface Item {}

    record Raft(Message message) implements Item {}

    /** A part of the file of a snapshot, whose length and checksum it names. */
    record Chunk(Message message, long fileBytes, int crc32c, long offset, byte[] bytes) implements Item {
        long index() {
            return ((Body.InstallSnapshot) message.body()).snapshot().index();
        }

        boolean isLast() {
            return offset + bytes.length == fileBytes;
        }
    }

    /**
     * Says how many bytes of the snapshot with this index have arrived, or that its transfer has ended.
     *
     * @param laterBits the later chunks that have arrived: see {@link Window#bitsOf}
     */
    record Receipt(long index, long offset, long laterBits) implements Item {
        static final long STORED = Long.MAX_VALUE;
        static final long UNKNOWN = -1;
    }

    /**
     * A part of a packet that is too large for the transport.
     *
     * @param stream the random number of a sequence of pieces
     * @param confirmed the sender no longer repeats the pieces before this number
     */
    record Piece(long stream, long number, long confirmed, boolean isFirst, boolean isLast, byte[] bytes)
            implements Item {}

    /** Says how many pieces of a stream have arrived, and which later ones. */
    record PieceReceipt(long stream, long count, long laterBits) implements Item {}

    /** Asks for a greeting at once. */
    record Ping() implements Item {}

    /** Says that a rescue has removed the receiver. */
    record Exclusion() implements Item {}

    /** Says that the receiver is no member at the sender's applied index. */
    record Removal() implements Item {}

    /** Asks for committed entries from an index on, because the sender cannot read its own. */
    record EntriesRequest(long firstIndex) implements Item {}

    /** Answers that with at least one entry. They are consecutive. */
    record Entries(List<Entry> entries) implements Item {}

    /** Where a member listens. */
    record Address(String text, long version) implements Comparable<Address> {
        @Override
        public int compareTo(Address other) {
            return Comparator.comparingLong(Address::version)
                    .thenComparing(Address::text)
                    .compare(this, other);
        }
    }

    /**
     * Follows the other items, if the sender knows any address.
     *
     * @param digest of all that the sender knows
     * @param byMember all of them, or none; after a piece, the sender's
     */
    record Addresses(int digest, Map<Long, Address> byMember) implements Item {
        static final Addresses NONE = new Addresses(0, Map.of());

        static Addresses of(Map<Long, Address> all) {
            return new Addresses(PacketCodec.checksumOf(PacketCodec.encode(all)), all);
        }

        Addresses withoutAddresses() {
            return new Addresses(digest, Map.of());
        }

        String textOf(long member) {
            Address address = byMember.get(member);
            return address == null ? "" : address.text();
        }
    }

    /**
     * Forwards requests with consecutive numbers to the leader of a term.
     *
     * @param process the random number of the sender's process
     * @param oldestNumber the sender no longer waits for the requests before this one
     */
    record Calls(long process, long term, long oldestNumber, long firstNumber, List<Call> calls) implements Item {}

    /** A command, or an {@link Addition}. */
    record Call(boolean isAddition, byte[] bytes) {
        static final int HEAD_BYTES = 5;
    }

    /** Answers calls of the process with this number. */
    record Answers(long process, List<Answer> answers) implements Item {}

    record Answer(long number, Outcome<byte[]> outcome) {
        byte[] bytes() {
            return outcome.kind() == Outcome.Kind.OK
                    ? outcome.result()
                    : outcome.reason().getBytes(UTF_8);
        }

        int encodedBytes() {
            return 21 + bytes().length;
        }
    }

    Addresses addresses() {
        return !items.isEmpty() && items.getLast() instanceof Addresses found ? found : Addresses.NONE;
    }

    /** Returns whether its sender takes the receiver for a member that votes or follows. A stranger only greets. */
    boolean isOfRaft() {
        return items.stream().anyMatch(item -> item instanceof Raft || item instanceof Chunk);
    }

    /** Returns whether it has only a piece or its receipt. These name no directories, which may be too many for the transport. */
    boolean isBare() {
        return !items.isEmpty() && (items.getFirst() instanceof Piece || items.getFirst() instanceof PieceReceipt);
    }
}
