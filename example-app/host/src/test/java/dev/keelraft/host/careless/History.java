package dev.keelraft.host.careless;

import dev.keelraft.host.LocalRead;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * The one order in which a group executes its commands, as its state machines report it, and what clients were told. A
 * command is a number. Its answer, and that of a read, is how many commands the group has executed.
 */
final class History {
    private final List<String> problems;
    private final long group;
    private final List<Long> executed = new ArrayList<>();
    private final Map<Long, Integer> places = new HashMap<>();
    private final Set<Long> sent = new HashSet<>();
    private final Set<Long> refused = new HashSet<>();
    private long highestTold;

    /** The fence of each command of a leader's job, and the highest one whose job has begun. */
    private final Map<Long, Long> fences = new HashMap<>();

    private long highestFence;

    LocalRead<Long> lastLocalRead = new LocalRead<>(0L, 0);

    History(long group, List<String> problems) {
        this.group = group;
        this.problems = problems;
    }

    /** Returns a new command. */
    long next() {
        long command = group * 1_000_000 + sent.size();
        sent.add(command);
        return command;
    }

    /** Returns a new command of a leader's job. */
    long nextOf(long fence) {
        long command = next();
        fences.put(command, fence);
        return command;
    }

    void jobBegins(long fence) {
        highestFence = Math.max(highestFence, fence);
    }

    /** A state machine executes a command as its n-th one, counted from 1. */
    void executes(int place, long command) {
        if (place <= executed.size()) {
            require(
                    executed.get(place - 1) == command,
                    "members execute " + executed.get(place - 1) + " and " + command + " at " + place);
            return;
        }
        require(place == executed.size() + 1, "a state machine has come to " + place + " of " + executed.size());
        require(sent.contains(command), "no client has sent " + command);
        require(
                !refused.contains(command),
                command + " is executed, although its client was told that it would not be");
        require(places.put(command, place) == null, command + " is executed twice");
        require(
                fences.getOrDefault(command, highestFence) >= highestFence,
                command + " is executed after the job of a later term has begun");
        executed.add(command);
    }

    void answered(long command, long place) {
        require(
                places.getOrDefault(command, -1) == place,
                command + " was executed at " + places.get(command) + ", and answered with " + place);
        highestTold = Math.max(highestTold, place);
    }

    /** A client was told that its command has no effect, now or later. */
    void refused(long command) {
        refused.add(command);
        require(!places.containsKey(command), command + " was executed, and refused");
    }

    /** Begins a read, and returns what takes its answer. */
    LongConsumer read() {
        long least = highestTold;
        return count -> {
            require(
                    count >= least && count <= executed.size(),
                    "a read gives " + count + " after a client was told " + least);
            highestTold = Math.max(highestTold, count);
        };
    }

    long highestTold() {
        return highestTold;
    }

    void require(boolean holds, String problem) {
        if (!holds) {
            problems.add("group " + group + ": " + problem);
        }
    }
}
