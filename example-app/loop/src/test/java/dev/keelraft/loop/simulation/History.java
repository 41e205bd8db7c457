package dev.keelraft.loop.simulation;

import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Leadership;
import dev.keelraft.loop.Outcome;
import dev.keelraft.loop.Outcome.Kind;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The one sequence of commands that all members must apply. It judges each outcome by that sequence. */
final class History {
    /** While its process runs, each write ends within this time, whatever has happened to its packets. */
    private static final long MAX_WRITE_MICROS = 60 * World.SECOND;

    private record Command(long number, long index, long term) {}

    private final World world;
    private final List<Command> commands = new ArrayList<>();
    private final NavigableSet<Long> ledTerms = new TreeSet<>();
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

    /** Begins a backup, which must have each acknowledged command. */
    CompletableFuture<Outcome<Long>> backUp(Server server, OutputStream out) {
        long before = acknowledged;
        return server.loop
                .backup(out)
                .whenComplete((outcome, _) -> world.check(
                        outcome.kind() != Kind.OK || sizeAt(outcome.index()) >= before,
                        server + " backs up a state without a write"));
    }

    int sizeAt(long index) {
        return (int)
                commands.stream().filter(command -> command.index() <= index).count();
    }

    /** Forgets the later commands, as the restore of a whole group does. */
    void cutTo(int size) {
        commands.subList(size, commands.size()).clear();
        positions.values().removeIf(position -> position >= size);
        refused.clear();
        ledTerms.clear();
        acknowledged = Math.min(acknowledged, size);
    }

    void leads(Server server, long term) {
        world.check(ledTerms.add(term), "two leaderships have the term " + term);
        world.check(
                server.count == commands.size() || commands.get(server.count).term() >= term,
                server + " leads without all commands of the earlier terms");
    }

    void applies(Server server, long index, long term, ByteBuffer payload) {
        int position = server.count;
        long command = payload.getLong();
        long ledTerm = payload.getLong();
        if (position == commands.size()) {
            world.check(positions.put(command, position) == null, "command " + command + " is applied twice");
            world.check(!refused.contains(command), "the refused command " + command + " is applied");
            world.check(ledTerms.higher(term) == null, "command " + command + " follows a later leadership");
            world.check(ledTerm == 0 || ledTerm == term, "command " + command + " is of a former leadership");
            commands.add(new Command(command, index, term));
        }
        world.check(
                position < commands.size() && commands.get(position).equals(new Command(command, index, term)),
                server + " applies command " + command + " in place of another");
    }

    CompletableFuture<Outcome<byte[]>> write(Server server, int bytes) {
        return write(server, bytes, 0, server.loop::propose);
    }

    CompletableFuture<Outcome<byte[]>> write(Server server, Leadership leadership) {
        return write(server, 20, leadership.term(), leadership::propose);
    }

    private CompletableFuture<Outcome<byte[]>> write(
            Server server, int bytes, long ledTerm, Function<byte[], CompletableFuture<Outcome<byte[]>>> call) {
        long command = ++lastCommand;
        byte[] payload =
                ByteBuffer.allocate(bytes).putLong(command).putLong(ledTerm).array();
        CompletableFuture<Outcome<byte[]>> written = call.apply(payload).whenComplete((outcome, _) -> {
            judge(server, command, outcome);
            world.check(ledTerm != 0 || outcome.kind() != Kind.INVALID, "command " + command + " is " + outcome);
        });
        world.in(
                MAX_WRITE_MICROS,
                () -> world.check(
                        written.isDone() || !world.running.containsValue(server),
                        "command " + command + " does not end"));
        return written;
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

    /** It waits for an acknowledged command, or for the entry after it. */
    CompletableFuture<Outcome<byte[]>> readLocally(Server server) {
        long minIndex = acknowledged == 0 || world.dice.nextBoolean()
                ? 0
                : commands.get((int) acknowledged - 1).index() + world.dice.nextInt(2);
        return server.loop.query(new byte[1], minIndex).whenComplete((outcome, _) -> {
            if (outcome.kind() == Kind.OK) {
                countIn(server, outcome);
                world.check(outcome.index() >= minIndex, server + " reads a state before index " + minIndex);
            }
        });
    }

    /** Also checks that the outcome tells the index of that state. */
    private long countIn(Server server, Outcome<byte[]> outcome) {
        world.check(server.isTrue, server + " serves from a wrong directory");
        int count = (int) ByteBuffer.wrap(outcome.result()).getLong();
        world.check(
                (count == 0 || commands.get(count - 1).index() <= outcome.index())
                        && (count == commands.size() || commands.get(count).index() > outcome.index()),
                server + " answers with " + count + " commands at index " + outcome.index());
        return count;
    }
}
