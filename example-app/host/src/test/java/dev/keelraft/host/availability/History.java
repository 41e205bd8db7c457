package dev.keelraft.host.availability;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.GroupStatus;
import dev.keelraft.host.RaftGroup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What is true of one group: the one order of its commands, its version, and its members. */
final class History {
    final long group;
    final boolean isOnDisk;

    /** How many commands every read must see from now on. */
    int answered;

    /** Counts the rescues and restores. They may lose commands that were answered. */
    int epoch;

    int version = 1;

    /** Null unless the state of a member diverges. */
    @Nullable
    Divergence divergence;

    private final Consumer<String> problems;
    private final List<Integer> commands = new ArrayList<>();
    private final Map<Integer, Integer> positions = new HashMap<>();
    private final Map<Integer, Long> indexes = new HashMap<>();
    private final Set<Integer> refused = new HashSet<>();

    /** The commands after the last rescue or restore that may be lost. */
    private final ArrayDeque<Integer> doubtful = new ArrayDeque<>();

    private List<GroupMember> members = List.of();
    private List<GroupMember> replicas = List.of();
    private long membersIndex;

    History(long group, boolean isOnDisk, Consumer<String> problems) {
        this.group = group;
        this.isOnDisk = isOnDisk;
        this.problems = problems;
    }

    /** Checks that a member executes a command after so many others. */
    void executed(long member, int position, int command, long index) {
        while (commands.size() < position && !doubtful.isEmpty()) {
            append(doubtful.remove());
        }
        if (position == commands.size()) {
            if (!Objects.equals(doubtful.poll(), command)) {
                doubtful.clear();
            }
            append(command);
        } else if (position > commands.size() || commands.get(position) != command) {
            problems.accept("a group has two histories: member " + member + " executes command " + command
                    + " at position " + position + " of group " + group);
            return;
        }
        long before = position == 0 ? 0 : indexes.getOrDefault(commands.get(position - 1), 0L);
        if (index <= before || indexes.computeIfAbsent(command, any -> index) != index) {
            problems.accept("a command has a wrong index: member " + member + " executes command " + command
                    + " of group " + group + " at " + index);
        }
    }

    private void append(int command) {
        if (positions.put(command, commands.size()) != null) {
            problems.accept("a command is executed twice: " + command + " in group " + group);
        }
        commands.add(command);
        checkRefusal(command);
    }

    /** Checks the answer to a command. */
    void answered(int command, int position) {
        if (!Objects.equals(positions.get(command), position)) {
            problems.accept("a group has two histories: command " + command + " of group " + group
                    + " is answered with position " + position + ", and has " + positions.get(command));
        }
        answered = Math.max(answered, position + 1);
    }

    /** Checks that a query has seen exactly the commands up to its index. */
    void seen(int count, long index) {
        boolean hasMore =
                count > 0 && count <= commands.size() && indexes.getOrDefault(commands.get(count - 1), 0L) > index;
        boolean hasFewer =
                count < commands.size() && indexes.getOrDefault(commands.get(count), Long.MAX_VALUE) <= index;
        if (hasMore || hasFewer) {
            problems.accept("a query has a wrong index: " + count + " commands at " + index + " of group " + group);
        }
    }

    /** Notes that a command has failed without an effect. */
    void refused(int command) {
        refused.add(command);
        checkRefusal(command);
    }

    private void checkRefusal(int command) {
        if (refused.contains(command) && positions.containsKey(command)) {
            problems.accept("a refused command is executed: " + command + " in group " + group);
        }
    }

    /** Begins the next epoch, which must keep so many commands. */
    void keepAtLeast(int count) {
        while (commands.size() > count) {
            doubtful.addFirst(commands.removeLast());
            positions.remove(doubtful.getFirst());
            indexes.remove(doubtful.getFirst());
        }
        answered = Math.min(answered, count);
        membersIndex = 0;
        epoch++;
    }

    /** Takes the members from a member of the group, if no other one has applied more. */
    void look(RaftGroup<?> at) {
        GroupStatus status = at.status();
        if (status.appliedIndex() > membersIndex) {
            membersIndex = status.appliedIndex();
            members = status.members();
            replicas = at.replicas();
        }
    }

    /** Returns the ids of the voters, the learners and the replicas. */
    List<Long> members() {
        return Stream.concat(members.stream(), replicas.stream())
                .map(GroupMember::id)
                .sorted()
                .toList();
    }

    boolean hasReplicas() {
        return !replicas.isEmpty();
    }

    List<Long> voters() {
        return members.stream()
                .filter(GroupMember::isVoter)
                .map(GroupMember::id)
                .toList();
    }

    @Override
    public String toString() {
        return "group " + group + (isOnDisk ? " on the disk" : " on the heap") + ": version " + version + ", members "
                + members() + ", voters " + voters();
    }
}
