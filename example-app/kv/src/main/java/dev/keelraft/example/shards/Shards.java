package dev.keelraft.example.shards;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Ownership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/** Which keys belong together, and how shards are spread over groups. */
public final class Shards {
    /** The number of shards. It can never change, because the place of each key depends on it. */
    public static final int COUNT = 24;

    /** The id of the controller. All other groups get higher ones. */
    static final long CONTROLLER = 1;

    /** The owner of a shard that no group serves. */
    static final long NOBODY = 0;

    private Shards() {}

    /** Returns the shard of a key. */
    public static int of(ByteString key) {
        CRC32C checksum = new CRC32C();
        checksum.update(key.asReadOnlyByteBuffer());
        return (int) (checksum.getValue() % COUNT);
    }

    /**
     * Spreads the shards over the groups that have joined, so that their numbers differ by one at most. No shard moves without need.
     *
     * @return the owner of each shard
     */
    static List<Long> spread(Configuration configuration) {
        Map<Long, List<Integer>> byGroup = new TreeMap<>();
        configuration.getGroupsList().stream()
                .filter(Group::getJoined)
                .forEach(group -> byGroup.put(group.getId(), new ArrayList<>()));
        List<Long> owners = new ArrayList<>();
        List<Integer> free = new ArrayList<>();
        for (int shard = 0; shard < COUNT; shard++) {
            long owner = configuration.getShards(shard).getOwner();
            owners.add(NOBODY);
            byGroup.getOrDefault(owner, free).add(shard);
        }
        // Groups that have many shards already may keep one more than the others.
        List<Map.Entry<Long, List<Integer>>> groups = new ArrayList<>(byGroup.entrySet());
        groups.sort(Comparator.comparingInt(
                (Map.Entry<Long, List<Integer>> group) -> -group.getValue().size()));
        for (int i = 0; i < groups.size(); i++) {
            List<Integer> shards = groups.get(i).getValue();
            while (shards.size() > share(i, groups.size())) {
                free.add(shards.removeLast());
            }
        }
        for (int i = 0; i < groups.size(); i++) {
            List<Integer> shards = groups.get(i).getValue();
            while (shards.size() < share(i, groups.size())) {
                shards.add(free.removeFirst());
            }
            long group = groups.get(i).getKey();
            shards.forEach(shard -> owners.set(shard, group));
        }
        return owners;
    }

    private static int share(int place, int groups) {
        return COUNT / groups + (place < COUNT % groups ? 1 : 0);
    }

    /** Returns whether a group has ended permanently: its nodes delete it. */
    static boolean hasEnded(Configuration configuration, long group) {
        return group > CONTROLLER
                && group <= configuration.getLastGroup()
                && configuration.getGroupsList().stream().noneMatch(one -> one.getId() == group);
    }

    /** Returns the group that begins when another one adopts a configuration, if the configuration splits it. */
    static Optional<Group> splitOff(Configuration configuration, long group) {
        return configuration.getGroupsList().stream()
                .filter(one -> one.getSplitFrom() == group && one.getSince() == configuration.getNumber())
                .findFirst();
    }

    /** Returns the configuration before the first group joins. */
    static Configuration none() {
        Configuration.Builder none = Configuration.newBuilder().setLastGroup(CONTROLLER);
        for (int shard = 0; shard < COUNT; shard++) {
            none.addShards(Ownership.getDefaultInstance());
        }
        return none.build();
    }
}
