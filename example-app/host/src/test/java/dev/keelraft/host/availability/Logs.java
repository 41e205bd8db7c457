package dev.keelraft.host.availability;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.Storage;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.SimulatedDisk;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The logs of all processes at one moment, read from copies of their disks. They tell which processes are a core. */
final class Logs {
    /**
     * The log of one group on one member.
     *
     * @param terms by their indexes, from the entry before the first one
     * @param configurations by the indexes from which they hold
     */
    private record Log(long commit, NavigableMap<Long, Long> terms, NavigableMap<Long, ConfState> configurations) {
        /** Returns whether this log still has all of its committed entries that another log lacks. */
        boolean canComplete(Log other) {
            Map.Entry<Long, Long> end = other.terms.lastEntry();
            return terms.firstKey() <= other.commit || end.getValue().equals(terms.get(end.getKey()));
        }

        /** Returns the configurations with which this member may elect, now or later. */
        Collection<ConfState> current() {
            return configurations.tailMap(configurations.floorKey(commit)).values();
        }
    }

    private final AvailabilityRun run;

    /** By groups and members. */
    private final Map<Long, Map<Long, Log>> logs = new TreeMap<>();

    Logs(AvailabilityRun run) {
        this.run = run;
        run.servers().stream()
                .filter(server -> server.hasRun && !server.isOutsideOfHistory)
                .forEach(this::read);
    }

    private void read(Server server) {
        SimulatedDisk copy = run.hosts.disk(server.id).copy();
        copy.heal();
        VirtualHosts.withLog(copy, wal -> {
            for (long group : wal.groups()) {
                if (wal.storage(group).lastIndex() > 0) {
                    long commit = server.group(group)
                            .map(running -> running.status().commitIndex())
                            .orElse(0L);
                    logs.computeIfAbsent(group, any -> new TreeMap<>())
                            .put(
                                    server.id,
                                    logOf(
                                            wal.storage(group),
                                            wal.recovered(group).snapshot(),
                                            commit));
                }
            }
            return wal;
        });
    }

    private static Log logOf(Storage storage, Snapshot snapshot, long knownCommit) {
        NavigableMap<Long, Long> terms =
                new TreeMap<>(Map.of(storage.firstIndex() - 1, storage.term(storage.firstIndex() - 1)));
        NavigableMap<Long, ConfState> configurations = new TreeMap<>(Map.of(snapshot.index(), snapshot.confState()));
        while (terms.lastKey() < storage.lastIndex()) {
            for (Entry entry : storage.entries(terms.lastKey() + 1, storage.lastIndex() + 1, Long.MAX_VALUE)) {
                terms.put(entry.index(), entry.term());
                if (entry.type() != EntryType.NORMAL && entry.index() > snapshot.index()) {
                    configurations.put(
                            entry.index(),
                            RawNode.membersAt(
                                    entry.index(), storage, new Applied(snapshot.index(), snapshot.confState())));
                }
            }
        }
        long commit = Math.max(
                Math.max(knownCommit, snapshot.index()), storage.hardState().commit());
        return new Log(Math.min(commit, storage.lastIndex()), terms, configurations);
    }

    private Map<Long, Log> of(History history) {
        return logs.getOrDefault(history.group, Map.of());
    }

    /**
     * Returns whether these processes are a core of each group: a majority of its voters that together has the state
     * and all committed entries.
     */
    boolean isCore(Collection<Server> servers) {
        return run.histories().stream().allMatch(history -> isCore(servers, history));
    }

    /*
     * A change of the members takes effect when it is applied. So the core must be a majority in the last configuration
     * that it knows to be committed, and in each later one that any log has. Such a majority has all committed entries.
     */
    boolean isCore(Collection<Server> servers, History history) {
        Map<Long, Log> core = new TreeMap<>(of(history));
        core.keySet()
                .retainAll(servers.stream()
                        .filter(server -> server.canServe(history))
                        .map(server -> server.id)
                        .toList());
        Optional<Log> informed = core.values().stream().max(Comparator.comparingLong(Log::commit));
        if (informed.isEmpty()) {
            return false;
        }
        List<ConfState> possible = new ArrayList<>(informed.get().current());
        of(history)
                .values()
                .forEach(log -> possible.addAll(
                        log.configurations.tailMap(informed.get().commit, false).values()));
        if (!possible.stream().allMatch(members -> isMajority(core.keySet(), members))) {
            return false;
        }
        List<Log> withoutState = new ArrayList<>();
        List<Log> withState = new ArrayList<>();
        core.forEach((id, log) -> {
            if (run.server(id).orElseThrow().withoutState.contains(history.group)) {
                withoutState.add(log);
            } else if (possible.stream().allMatch(members -> members.voters().contains(id))) {
                withState.add(log);
            }
        });
        return withState.stream().anyMatch(holder -> withoutState.stream().allMatch(log -> log.canComplete(holder)));
    }

    private static boolean isMajority(Set<Long> ids, ConfState members) {
        return isMajority(ids, members.voters()) && (!members.isJoint() || isMajority(ids, members.votersOutgoing()));
    }

    private static boolean isMajority(Set<Long> ids, List<Long> voters) {
        return 2 * voters.stream().filter(ids::contains).count() > voters.size();
    }

    /**
     * Returns whether each member that counts the vote of a process knows its disk, and so ignores it with another one.
     * Otherwise a lost disk can lose commands in any Raft.
     */
    boolean isFenced(Server server) {
        return logs.values().stream()
                .flatMap(group -> group.values().stream())
                .flatMap(log -> log.current().stream())
                .filter(members -> members.voters().contains(server.id)
                        || members.votersOutgoing().contains(server.id))
                .allMatch(members -> members.incarnation(server.id) != 0);
    }

    /** Returns whether a process has another incarnation for a member than that member has for itself. */
    boolean knowsEarlierDisk(Server server, Server member, History history) {
        return Stream.of(server, member)
                        .flatMap(each -> Stream.ofNullable(of(history).get(each.id)))
                        .mapToLong(log -> log.current().iterator().next().incarnation(member.id))
                        .filter(incarnation -> incarnation != 0)
                        .distinct()
                        .count()
                > 1;
    }

    /** Returns whether a process is a voter in all that its own log says about a group. */
    boolean votes(Server server, History history) {
        Log log = of(history).get(server.id);
        return log != null
                && log.current().stream().allMatch(members -> members.voters().contains(server.id));
    }

    /** Returns whether a process alone could elect itself in some group. */
    boolean isMajorityAlone(Server server) {
        return logs.values().stream()
                .flatMap(group -> Stream.ofNullable(group.get(server.id)))
                .flatMap(log -> log.current().stream())
                .anyMatch(members -> isMajority(Set.of(server.id), members));
    }
}
