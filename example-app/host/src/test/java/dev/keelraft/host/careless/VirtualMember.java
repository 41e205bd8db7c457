package dev.keelraft.host.careless;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.fixtures.SqlitePath;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.client.Service;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.testkit.SimulatedDisk;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A process with a whole {@link RaftHost} and two groups, one of them on the disk, in virtual time. It uses only the
 * public API, and is turned by hand.
 */
final class VirtualMember {
    static final List<Long> GROUPS = List.of(1L, 2L);

    private static final long ON_DISK = 2;

    final long id;
    final Map<Long, RaftGroup<? extends CarelessCounter>> groups = new TreeMap<>();
    final Map<Long, CarelessCounter.Traps> traps = new TreeMap<>();

    /** The futures of this start that a client waits for. */
    final List<CompletableFuture<?>> requests = new ArrayList<>();

    String address;
    int snapshots;

    /** Whether the operator has given this member a directory that lacks what it has promised. */
    boolean hasForgotten;

    /** Whether a rescue has given this member up. */
    boolean isGivenUp;

    /** What this start offers the clients in other processes. */
    Service service;

    /** What the operator does to the store before the next start. */
    Optional<Mistake> storeMistake = Optional.empty();

    private final CarelessRun run;
    private @Nullable RaftHost host;

    VirtualMember(CarelessRun run, long id) {
        this.run = run;
        this.id = id;
        service = new Service(id, 1 << 20);
        address = VirtualHosts.address(id);
        GROUPS.forEach(group -> traps.put(group, new CarelessCounter.Traps()));
    }

    SimulatedDisk disk() {
        return run.hosts.disk(id);
    }

    boolean isUp() {
        return host != null;
    }

    RaftHost host() {
        return requireNonNull(host);
    }

    RaftGroup<? extends CarelessCounter> group(long group) {
        return requireNonNull(groups.get(group));
    }

    CarelessCounter.Traps traps(long group) {
        return requireNonNull(traps.get(group));
    }

    void start(Map<Long, String> members, boolean joins) {
        disk().heal();
        storeMistake.ifPresent(how -> run.hosts.withLog(id, wal -> spoilStore(wal, how)));
        storeMistake = Optional.empty();
        host = run.hosts.start(id, address, options(), this::ended);
        service = new Service(id, 1 << 20);
        GROUPS.forEach(group -> startGroup(group, members, joins));
    }

    private static Mistake spoilStore(Wal wal, Mistake how) throws IOException {
        StoreDirectories stores = new StoreDirectories(wal, ON_DISK);
        if (how == Mistake.DELETES_STORE) {
            stores.deleteAll();
            return how;
        }
        try (Stream<Path> directories = Files.list(requireNonNull(stores.of(0).getParent()))) {
            for (Path directory : directories
                    .filter(path -> !path.toString().endsWith(".keel"))
                    .toList()) {
                for (int file :
                        CarelessStore.filesIn(directory).stream().skip(1).toList()) {
                    Files.delete(directory.resolve(Integer.toString(file)));
                }
            }
        }
        return how;
    }

    private HostOptions.Builder options() {
        HostListener listener = new HostListener() {
            @Override
            public void synced(int count, long nanos) {
                run.sometimesThrow(Mistake.LISTENERS_THROW, 50);
            }

            @Override
            public void leaderChanged(long group, long term, long leader) {
                run.sometimesThrow(Mistake.LISTENERS_THROW, 500);
            }

            @Override
            public void applied(long group, int entries) {
                run.sometimesThrow(Mistake.LISTENERS_THROW, 50);
            }

            @Override
            public void snapshotWritten(long group, long bytes, long nanos) {
                snapshots++;
                run.sometimesThrow(Mistake.LISTENERS_THROW, 500);
            }

            @Override
            public void statesDiffer(long group, long index, long member) {
                run.require(
                        false, "the members " + id + " and " + member + " differ at " + index + " of group " + group);
            }

            @Override
            public void snapshotInstalled(long group, long bytes) {
                run.sometimesThrow(Mistake.LISTENERS_THROW, 500);
            }
        };
        return HostOptions.builder()
                .snapshotLogBytes(1500)
                .maxSessions(
                        run.mistakes.contains(Mistake.FEW_SESSIONS)
                                ? 1
                                : HostOptions.defaults().maxSessions())
                .compareStatesEvery(Duration.ofSeconds(3))
                .requestTimeout(Duration.ofSeconds(2))
                .requireAllFounders(run.requiresAllFounders)
                .listener(listener)
                .onFailure(failure -> run.sometimesThrow(Mistake.LISTENERS_THROW, 500));
    }

    /** Starts a group. A failure of the user's own code goes to the caller, who tries again. */
    void startGroup(long group, Map<Long, String> members, boolean joins) {
        Supplier<CarelessCounter> machines =
                () -> new CarelessCounter.Digesting(run.history(group), run.mistakes, traps(group));

        Map<Long, String> given = new HashMap<>(members);
        try {
            if (group == ON_DISK) {
                groups.put(
                        group,
                        run.sqlite != SqlitePath.NONE
                                ? startOnDisk(directory -> CarelessSql.open(run, this, group, directory), given, joins)
                                : startOnDisk(
                                        directory -> new CarelessStore(
                                                run.history(group), run.mistakes, traps(group), directory),
                                        given,
                                        joins));
            } else {
                groups.put(group, joins ? host().join(group, machines, given) : host().group(group, machines, given));
            }
            service.serve(group(group), (counter, query) -> CarelessClients.bytesOf(counter.count()));
            RaftHost started = host();
            var _ = group(group).whileLeading(lead -> {
                if (!isGivenUp && host == started) {
                    run.clients.lead(this, group, lead);
                }
            });
        } catch (Throwable thrown) {
            if (!CarelessRun.isCareless(thrown)) {
                throw new AssertionError("group " + group + " does not start on member " + id + ": " + thrown, thrown);
            }
            startGroup(group, members, joins);
        } finally {
            Thread.interrupted();
        }
        if (run.mistakes.contains(Mistake.CHANGES_MEMBER_MAP)) {
            given.replaceAll((member, old) -> "changed");
        }
    }

    private <M extends CarelessCounter & DiskStateMachine> RaftGroup<M> startOnDisk(
            DiskStateMachine.Opener<M> stores, Map<Long, String> members, boolean joins) throws IOException {
        return joins ? host().joinOnDisk(ON_DISK, stores, members) : host().groupOnDisk(ON_DISK, stores, members);
    }

    private void ended() {
        host().ended().join().filter(failure -> !disk().isOff()).ifPresent(failure -> {
            throw new AssertionError("the whole host of member " + id + " has ended", failure);
        });
        afterClose();
    }

    private void afterClose() {
        requireAnswers();
        assertThat(traps(ON_DISK).open)
                .as("stores of member %d that are open after its end", id)
                .isEmpty();
        kill(disk().isOff());
    }

    void requireAnswers() {
        assertThat(requests).as("futures of member %d", id).allMatch(CompletableFuture::isDone, "complete");
    }

    void pause(long millis) {
        if (isUp()) {
            run.hosts.pause(id, millis);
        }
    }

    void close() {
        if (isUp()) {
            run.hosts.close(id);
            afterClose();
        }
    }

    void kill(boolean losesPower) {
        if (isUp()) {
            host = null;
            requests.clear();
            traps(ON_DISK).open.clear();
            run.files.killed(id);
            traps.values().forEach(each -> each.highestVersion = 2);
            if (losesPower) {
                run.hosts.losePower(id);
            } else {
                run.hosts.kill(id);
            }
        }
    }
}
