package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.loop.Packet.Address;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The address of each member, for a {@link Transport.ByAddress}. The file {@code ADDRESSES} has those that the builder has given
 * at the last start, and then all that are known: see {@link Packet.Addresses}.
 *
 * <ol>
 *   <li>Each packet has a digest of the known addresses. It has all of them if the receiver has shown another digest, and if it
 *       is a greeting. The receiver stores them before the entries of that packet.
 *   <li>Of two addresses for one member, the higher version counts. But a member's own word counts in any case, and gets a higher
 *       version. A member that has moved hears no leader, and so greets the voters.
 *   <li>An address in the builder counts at a start if the last start has not had it. So a whole group can move at once.
 * </ol>
 */
final class Addresses {
    static final int MAX_BYTES = 255;
    static final String RULE = "an address has 1 to " + MAX_BYTES + " bytes";

    /** Whether the transport needs them. Other members only pass them on. */
    final boolean areUsed;

    private final Map<Long, Address> given = new TreeMap<>();
    private final long self;
    private final StoredFile file;
    private final Writes writes;
    private Packet.Addresses known;
    private Packet.Addresses digest;

    Addresses(AsyncLoop.Builder settings, Wal wal, Jobs jobs, Writes writes) throws IOException {
        this.writes = writes;
        areUsed = settings.usesAddresses;
        self = wal.identity().memberId();
        file = StoredFile.of(wal, "ADDRESSES");
        settings.addresses.forEach((member, text) -> given.put(member, new Address(text, 0)));
        Map<Long, Address> givenBefore = Map.of();
        Map<Long, Address> all = new TreeMap<>();
        try {
            Optional<ByteBuffer> stored = file.load("it knows only the given addresses");
            if (stored.isPresent()) {
                givenBefore = PacketCodec.readAddresses(stored.get());
                all = PacketCodec.readAddresses(stored.get());
            }
        } catch (IOException e) {
            jobs.warn("continues, but " + e.getMessage());
        }
        for (Map.Entry<Long, Address> each : given.entrySet()) {
            if (each.getKey() == self) {
                all.put(self, corrected(all.getOrDefault(self, new Address("", 0)), each.getValue()));
            } else if (!each.getValue().equals(givenBefore.get(each.getKey()))) {
                all.put(each.getKey(), each.getValue());
            }
        }
        known = Packet.Addresses.of(all);
        digest = known.withoutAddresses();
        if (!given.equals(givenBefore)) {
            file.save(content());
        }
    }

    static boolean isValid(String address) {
        return !address.isBlank() && address.getBytes(UTF_8).length <= MAX_BYTES;
    }

    /** Returns the empty text if the address is not known. */
    String of(long member) {
        return known.textOf(member);
    }

    /** Returns what a bare packet needs, so that its receiver can answer. */
    List<Packet.Item> own() {
        return areUsed ? List.of(new Packet.Addresses(0, Map.of(self, new Address(of(self), 0)))) : List.of();
    }

    /** Returns the items of a packet, with what its receiver needs to know. */
    List<Packet.Item> addTo(List<Packet.Item> items, int digestOfReceiver) {
        if (known.byMember().isEmpty()) {
            return items;
        }
        Packet.Item[] all = Arrays.copyOf(items.toArray(), items.size() + 1, Packet.Item[].class);
        all[items.size()] = items.isEmpty() || digestOfReceiver != known.digest() ? known : digest;
        return List.of(all);
    }

    /** Notes where an operator expects a member that has never answered. */
    void expect(long member, String text) {
        if (areUsed && !of(member).equals(text)) {
            Map<Long, Address> all = new TreeMap<>(known.byMember());
            all.merge(member, new Address(text, 0), Addresses::corrected);
            store(all);
        }
    }

    void learn(long sender, Packet.Addresses theirs) {
        if (theirs.byMember().isEmpty() || theirs.digest() == known.digest()) {
            return;
        }
        Map<Long, Address> all = new TreeMap<>(known.byMember());
        theirs.byMember()
                .forEach((member, address) -> all.merge(member, address, (own, other) -> {
                    Address newer = own.compareTo(other) > 0 ? own : other;
                    return corrected(newer, member == sender ? other : member == self && areUsed ? own : newer);
                }));
        if (!all.equals(known.byMember())) {
            store(all);
        }
    }

    private static Address corrected(Address newest, Address truth) {
        return newest.text().equals(truth.text()) ? newest : new Address(truth.text(), newest.version() + 1);
    }

    private void store(Map<Long, Address> all) {
        known = Packet.Addresses.of(all);
        digest = known.withoutAddresses();
        byte[] content = content();
        writes.add(0, () -> file.save(content), false, () -> {});
    }

    private byte[] content() {
        byte[] first = PacketCodec.encode(given);
        byte[] second = PacketCodec.encode(known.byMember());
        byte[] both = new byte[first.length + second.length];
        ByteBuffer.wrap(both).put(first).put(second);
        return both;
    }
}
