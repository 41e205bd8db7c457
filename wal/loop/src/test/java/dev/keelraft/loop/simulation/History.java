package dev.keelraft.loop.simulation;

import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome;
import dev.keelraft.loop.Outcome.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The one sequence of commands that all members must apply. It judges each outcome by that sequence. */
final class History {
    private final World world;
    private final List<Long> commands = new ArrayList<>();
    private final Map<Long, Integer> positions = new HashMap<>();
    private final Set<Long> refused = new HashSet<>();
    private long lastCommand;
    private long acknowledged;

    History(World world) {
        this.world = world;
    }

    int size() {
        return commands.size();
    }

    /** Forgets the later commands, as the restore of a whole group does. */
    void cutTo(int size) {
        commands.subList(size, commands.size()).clear();
        positions.values().removeIf(position -> position >= size);
        refused.clear();
        acknowledged = Math.min(acknowledged, size);
    }

    void applies(Server server, int position, long command) {
        if (position == commands.size()) {
            world.check(positions.put(command, position) == null, "command " + command + " is applied twice");
            world.check(!refused.contains(command), "the refused command " + command + " is applied");
            commands.add(command);
        }
        world.check(
                position < commands.size() && commands.get(position) == command,
                server + " applies command " + command + " in place of another");
    }

    CompletableFuture<Outcome<byte[]>> write(Server server, int bytes) {
        long command = ++lastCommand;
        byte[] payload = ByteBuffer.allocate(bytes).putLong(command).array();
        return server.loop.propose(payload).whenComplete((outcome, _) -> judge(server, command, outcome));
    }

    private void judge(Server server, long command, Outcome<byte[]> outcome) {
        if (outcome.kind() == Kind.OK) {
            long count = countIn(server, outcome);
            world.check(positions.getOrDefault(command, -2) + 1 == count, "command " + command + " has a wrong result");
            acknowledged = Math.max(acknowledged, count);
        } else if (outcome.kind() != Kind.UNKNOWN) {
            world.check(!positions.containsKey(command), "the applied command " + command + " is " + outcome);
            refused.add(command);
        }
        world.check(outcome.kind() != Kind.INVALID, "command " + command + " is " + outcome);
        world.check(outcome.kind() != Kind.NOT_LEADER || outcome.leader() != 0, "NOT_LEADER names no leader");
    }

    CompletableFuture<Outcome<byte[]>> read(Server server) {
        long before = acknowledged;
        return server.loop.read(new byte[1], ReadPolicy.LINEARIZABLE).whenComplete((outcome, _) -> {
            if (outcome.kind() == Kind.OK) {
                world.check(countIn(server, outcome) >= before, server + " reads a state without a write");
            }
        });
    }

    private long countIn(Server server, Outcome<byte[]> outcome) {
        world.check(server.isTrue, server + " serves from a wrong directory");
        return ByteBuffer.wrap(outcome.result()).getLong();
    }
}
