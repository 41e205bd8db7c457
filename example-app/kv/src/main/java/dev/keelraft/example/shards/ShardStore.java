package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Holding;
import dev.keelraft.example.shards.wire.Ownership;
import dev.keelraft.example.shards.wire.Page;
import dev.keelraft.example.shards.wire.Parcel;
import dev.keelraft.example.shards.wire.StoreAnswer;
import dev.keelraft.example.shards.wire.StoreAnswer.Outcome;
import dev.keelraft.example.shards.wire.StoreCommand;
import dev.keelraft.example.shards.wire.StoreSnapshot;
import dev.keelraft.example.shards.wire.Write;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.SplittableStateMachine;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The state machine of a group that serves shards. How a shard moves is in the description of this package. */
public final class ShardStore implements SplittableStateMachine<ShardStore> {
    private static final Comparator<Parcel> ORDER = Comparator.comparingLong(Parcel::getGroup)
            .thenComparingLong(Parcel::getConfiguration)
            .thenComparingInt(Parcel::getShard);

    /** A shard that has not arrived completely. */
    private record Arriving(Parcel source, ByteString position, ShardData data) {}

    private final long group;
    private Configuration configuration;
    private final Map<Integer, ShardData> served = new TreeMap<>();
    private final Map<Integer, Arriving> arriving = new TreeMap<>();
    private final Map<Parcel, ShardData> givenAway = new TreeMap<>(ORDER);

    /** What other groups still have, although its shards have arrived here. */
    private final Set<Parcel> undeleted = new TreeSet<>(ORDER);

    /**
     * Creates a group without shards.
     *
     * @param description of the group, as it is in the configurations
     */
    public ShardStore(Group description) {
        group = description.getId();
        configuration =
                Shards.none().toBuilder().setNumber(description.getSince() - 1).build();
    }

    /** Returns the id of the group. */
    long group() {
        return group;
    }

    /** Returns whether the group has left, and has nothing any more that others need. It stays so. */
    boolean isDone() {
        return givenAway.isEmpty()
                && undeleted.isEmpty()
                && configuration.getGroupsList().stream().anyMatch(one -> one.getId() == group && !one.getJoined());
    }

    /** Returns the number of the configuration that the group has adopted. */
    long configuration() {
        return configuration.getNumber();
    }

    /** Returns the shards that have not arrived completely, with the positions up to which they have. */
    List<Page> arriving() {
        return arriving.values().stream()
                .map(shard -> Page.newBuilder()
                        .setParcel(shard.source)
                        .setAfter(shard.position)
                        .build())
                .toList();
    }

    List<Parcel> undeleted() {
        return List.copyOf(undeleted);
    }

    /** Returns the shards that the group serves, with the number of their keys. */
    Map<Integer, Integer> served() {
        Map<Integer, Integer> sizes = new TreeMap<>();
        served.forEach((shard, data) -> sizes.put(shard, data.pairs().size()));
        return sizes;
    }

    /** Returns how many parcels wait until their new owners have them. */
    int givenAway() {
        return givenAway.size();
    }

    /** Reads a key. */
    StoreAnswer get(ByteString key) {
        ShardData data = served.get(Shards.of(key));
        return data == null
                ? ShardData.answer(Outcome.NOT_HERE, ByteString.EMPTY)
                : ShardData.answer(Outcome.DONE, data.pairs().getOrDefault(key, ByteString.EMPTY));
    }

    /** Returns the next page of a parcel; empty if the group has not given the shard away yet, or has deleted it. */
    Optional<Page> page(Parcel parcel, ByteString after, int maxBytes) {
        return Optional.ofNullable(givenAway.get(parcel)).map(data -> data.page(parcel, after, maxBytes));
    }

    @Override
    public byte[] apply(long index, byte[] bytes) {
        StoreCommand command;
        try {
            command = StoreCommand.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            return new byte[0];
        }
        switch (command.getChangeCase()) {
            case WRITE -> {
                return write(command.getWrite()).toByteArray();
            }
            case CONFIGURE -> {
                if (Shards.splitOff(command.getConfigure(), group).isEmpty()) {
                    configure(command.getConfigure());
                }
            }
            case ARRIVE -> arrive(command.getArrive());
            case DELETE -> givenAway.remove(command.getDelete());
            case DELETED -> undeleted.remove(command.getDeleted());
            case CHANGE_NOT_SET -> {
                // Of a version that this one does not know.
            }
        }
        return new byte[0];
    }

    private StoreAnswer write(Write write) {
        int shard = Shards.of(write.getKey());
        ShardData data = served.get(shard);
        if (data == null) {
            return ShardData.answer(Outcome.NOT_HERE, ByteString.EMPTY);
        }
        ShardData.Written written = data.write(write);
        served.put(shard, written.data());
        return written.answer();
    }

    /** Adopts the next configuration, which gives some of the shards to a new group. */
    @Override
    public Optional<ShardStore> split(byte[] next) {
        Configuration adopted;
        try {
            adopted = Configuration.parseFrom(next);
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty();
        }
        Optional<Group> begins = Shards.splitOff(adopted, group);
        if (begins.isEmpty() || !isNext(adopted)) {
            return Optional.empty();
        }
        ShardStore taken = new ShardStore(begins.get());
        for (int shard = 0; shard < Shards.COUNT; shard++) {
            if (adopted.getShards(shard).getOwner() == taken.group && served.containsKey(shard)) {
                taken.served.put(shard, served.remove(shard));
            }
        }
        configure(adopted);
        taken.configure(adopted);
        return Optional.of(taken);
    }

    /** Returns whether a configuration can be adopted: it is the next one, and all shards of the last one have arrived. */
    private boolean isNext(Configuration next) {
        return next.getNumber() == configuration.getNumber() + 1 && arriving.isEmpty();
    }

    private void configure(Configuration next) {
        if (!isNext(next)) {
            return;
        }
        for (int shard = 0; shard < Shards.COUNT; shard++) {
            Ownership ownership = next.getShards(shard);
            boolean isHere = ownership.getOwner() == group;
            ShardData data = served.get(shard);
            if (data != null && !isHere) {
                served.remove(shard);
                givenAway.put(parcel(next.getNumber(), shard), data);
            } else if (data == null && isHere && ownership.hasSource()) {
                arriving.put(shard, new Arriving(ownership.getSource(), ByteString.EMPTY, ShardData.EMPTY));
            } else if (data == null && isHere) {
                served.put(shard, ShardData.EMPTY);
            }
        }
        undeleted.removeIf(parcel -> Shards.hasEnded(next, parcel.getGroup()));
        configuration = next;
    }

    private Parcel parcel(long number, int shard) {
        return Parcel.newBuilder()
                .setGroup(group)
                .setConfiguration(number)
                .setShard(shard)
                .build();
    }

    private void arrive(Page page) {
        int shard = page.getParcel().getShard();
        Arriving known = arriving.get(shard);
        if (known == null || !known.source.equals(page.getParcel()) || !known.position.equals(page.getAfter())) {
            return; // It has arrived before.
        }
        ShardData data = known.data.with(page);
        if (page.getLast()) {
            arriving.remove(shard);
            served.put(shard, data);
            undeleted.add(known.source);
        } else {
            arriving.put(shard, new Arriving(known.source, page.getPosition(), data));
        }
    }

    // ---------------------------------------------------------------- snapshots

    private static final int PAGE_BYTES = 1 << 20;

    @Override
    public SnapshotWriter snapshot() {
        StoreSnapshot.Builder head =
                StoreSnapshot.newBuilder().setConfiguration(configuration).addAllUndeleted(undeleted);
        List<ShardData> all = new ArrayList<>();
        served.forEach((shard, data) -> hold(head, all, Holding.Kind.SERVED, parcel(0, shard), ByteString.EMPTY, data));
        arriving.forEach((shard, one) -> hold(head, all, Holding.Kind.ARRIVING, one.source, one.position, one.data));
        givenAway.forEach((parcel, data) -> hold(head, all, Holding.Kind.GIVEN_AWAY, parcel, ByteString.EMPTY, data));
        StoreSnapshot written = head.build();
        return out -> {
            written.writeDelimitedTo(out);
            for (int i = 0; i < all.size(); i++) {
                Parcel parcel = written.getHoldings(i).getParcel();
                Page page = all.get(i).page(parcel, ByteString.EMPTY, PAGE_BYTES);
                page.writeDelimitedTo(out);
                while (!page.getLast()) {
                    page = all.get(i).page(parcel, page.getPosition(), PAGE_BYTES);
                    page.writeDelimitedTo(out);
                }
            }
        };
    }

    private static void hold(
            StoreSnapshot.Builder head,
            List<ShardData> all,
            Holding.Kind kind,
            Parcel parcel,
            ByteString position,
            ShardData data) {
        head.addHoldings(Holding.newBuilder().setKind(kind).setParcel(parcel).setPosition(position));
        all.add(data);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        StoreSnapshot head = whole(StoreSnapshot.parseDelimitedFrom(in));
        configuration = head.getConfiguration();
        undeleted.addAll(head.getUndeletedList());
        for (Holding holding : head.getHoldingsList()) {
            ShardData data = ShardData.EMPTY;
            Page page;
            do {
                page = whole(Page.parseDelimitedFrom(in));
                data = data.with(page);
            } while (!page.getLast());
            Parcel parcel = holding.getParcel();
            switch (holding.getKind()) {
                case SERVED -> served.put(parcel.getShard(), data);
                case ARRIVING -> arriving.put(parcel.getShard(), new Arriving(parcel, holding.getPosition(), data));
                case GIVEN_AWAY -> givenAway.put(parcel, data);
                case UNRECOGNIZED -> throw new IOException("the snapshot is of a newer version");
            }
        }
    }

    private static <T> T whole(@Nullable T message) throws EOFException {
        if (message == null) {
            throw new EOFException("the snapshot ends early");
        }
        return message;
    }
}
