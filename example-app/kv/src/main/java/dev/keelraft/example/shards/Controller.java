package dev.keelraft.example.shards;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerAnswer;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Ownership;
import dev.keelraft.example.shards.wire.Parcel;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The state machine that says which group serves which shard. It keeps all configurations, as a group that was away needs each of them. */
public final class Controller implements StateMachine {
    /** The configurations by their numbers. */
    private final List<Configuration> all = new ArrayList<>(List.of(Shards.none()));

    /** Returns the newest configuration. */
    public Configuration newest() {
        return all.get(all.size() - 1);
    }

    /** Returns a configuration, if there is one with this number yet. */
    Optional<Configuration> at(long number) {
        return number < all.size() ? Optional.of(all.get((int) number)) : Optional.empty();
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        String refusal;
        try {
            refusal = change(ControllerCommand.parseFrom(command));
        } catch (InvalidProtocolBufferException e) {
            refusal = "the command cannot be read";
        }
        return ControllerAnswer.newBuilder()
                .setConfiguration(newest())
                .setRefusal(refusal)
                .build()
                .toByteArray();
    }

    /** Adds the configuration that a command asks for, unless it is the newest one. Returns why the command is refused, or nothing. */
    private String change(ControllerCommand command) {
        if (command.hasSplit()) {
            return split(command.getSplit().getGroup(), command.getSplit().getBegins());
        }
        Configuration.Builder next = newest().toBuilder();
        for (Group group : command.getJoinList()) {
            Optional<Group> known = joined(next, group.getName());
            if (group.getName() <= 0 || group.getNodesCount() == 0) {
                return "a group needs a name and nodes";
            }
            if (known.isPresent() && !known.get().getNodesList().equals(group.getNodesList())) {
                return "group " + group.getName() + " has other nodes: "
                        + known.get().getNodesList();
            }
            if (known.isEmpty()) {
                next.setLastGroup(next.getLastGroup() + 1);
                next.addGroups(group.toBuilder()
                        .setId(next.getLastGroup())
                        .setJoined(true)
                        .setSince(all.size()));
            }
        }
        for (long name : command.getLeaveList()) {
            Optional<Group> known = joined(next, name);
            if (known.isEmpty()) {
                return hasNotJoined(name);
            }
            int place = next.getGroupsList().indexOf(known.get());
            next.setGroups(place, known.get().toBuilder().setJoined(false));
        }
        boolean isRegrouped = !next.getGroupsList().equals(newest().getGroupsList());
        List<Long> owners = isRegrouped
                ? Shards.spread(next.build())
                : next.getShardsList().stream().map(Ownership::getOwner).collect(Collectors.toList());
        if (command.hasMove()) {
            int shard = command.getMove().getShard();
            Optional<Group> owner = joined(next, command.getMove().getGroup());
            if (shard < 0 || shard >= Shards.COUNT) {
                return "there is no shard " + shard;
            }
            if (owner.isEmpty()) {
                return hasNotJoined(command.getMove().getGroup());
            }
            owners.set(shard, owner.get().getId());
        }
        List<Group> groups = new ArrayList<>(next.getGroupsList());
        groups.removeIf(group -> group.getId() == command.getEnd() && !group.getJoined());
        next.clearGroups().addAllGroups(groups);
        for (int shard = 0; shard < Shards.COUNT; shard++) {
            next.setShards(shard, ownership(newest().getShards(shard), owners.get(shard), shard));
        }
        if (!next.build().equals(newest())) {
            all.add(next.setNumber(all.size()).build());
        }
        return "";
    }

    /** Gives half of a group's shards to a new one on the same nodes. */
    private String split(long name, long newName) {
        Configuration.Builder next = newest().toBuilder();
        Optional<Group> old = joined(next, name);
        if (old.isEmpty()) {
            return hasNotJoined(name);
        }
        if (newName <= 0 || joined(next, newName).isPresent()) {
            return "the new group needs a name that no other group has: " + newName;
        }
        List<Integer> shards = IntStream.range(0, Shards.COUNT)
                .filter(shard -> next.getShards(shard).getOwner() == old.get().getId())
                .boxed()
                .toList();
        if (shards.size() < 2) {
            return "group " + name + " has only one shard";
        }
        long id = next.getLastGroup() + 1;
        // The data is there when the group begins, so its shards have no source.
        shards.subList((shards.size() + 1) / 2, shards.size())
                .forEach(shard -> next.setShards(shard, Ownership.newBuilder().setOwner(id)));
        next.setLastGroup(id)
                .addGroups(old.get().toBuilder()
                        .setId(id)
                        .setName(newName)
                        .setSince(all.size())
                        .setSplitFrom(old.get().getId()));
        all.add(next.setNumber(all.size()).build());
        return "";
    }

    private static Optional<Group> joined(Configuration.Builder configuration, long name) {
        return configuration.getGroupsList().stream()
                .filter(group -> group.getJoined() && group.getName() == name)
                .findFirst();
    }

    private static String hasNotJoined(long name) {
        return "group " + name + " has not joined";
    }

    private Ownership ownership(Ownership before, long owner, int shard) {
        Ownership.Builder now = before.toBuilder().setOwner(owner);
        if (before.getOwner() != owner && before.getOwner() != Shards.NOBODY) {
            now.setSource(Parcel.newBuilder()
                    .setGroup(before.getOwner())
                    .setConfiguration(all.size())
                    .setShard(shard));
        }
        return now.build();
    }

    @Override
    public SnapshotWriter snapshot() {
        List<Configuration> copy = List.copyOf(all);
        return out -> {
            for (Configuration configuration : copy) {
                configuration.writeDelimitedTo(out);
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        all.clear();
        Configuration next = Configuration.parseDelimitedFrom(in);
        while (next != null) {
            all.add(next);
            next = Configuration.parseDelimitedFrom(in);
        }
    }
}
