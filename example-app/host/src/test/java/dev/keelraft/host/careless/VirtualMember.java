package dev.keelraft.host.careless;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.VirtualOptions;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.SimulatedDisk;
import dev.keelraft.wal.OpenLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A process with a whole {@link RaftHost} and two groups, in virtual time. It uses only the public API, and is turned by hand. */
final class VirtualMember {
    static final List<Long> GROUPS = List.of(1L, 2L);

    final long id;
    final Map<Long, RaftGroup<CarelessCounter>> groups = new TreeMap<>();
    final Map<Long, CarelessCounter.Traps> traps = new TreeMap<>();

    /** The futures of this start that a client waits for. */
    final List<CompletableFuture<?>> requests = new ArrayList<>();

    SimulatedDisk disk;
    String address;
    int snapshots;

    /** Whether the operator has given this member a directory that lacks what it has promised. */
    boolean hasForgotten;

    private final CarelessRun run;
    private @Nullable RaftHost host;
    private VirtualNetwork.@Nullable Port port;
    private long turnAt;
    private boolean turnsAtOnce;
    private long pausedUntil;

    VirtualMember(CarelessRun run, long id) {
        this.run = run;
        this.id = id;
        address = "member-" + id + ":1";
        disk = OpenLog.disk(id, new Dice(run.dice.nextLong()));
        GROUPS.forEach(group -> traps.put(group, new CarelessCounter.Traps()));
    }

    boolean isUp() {
        return host != null;
    }

    RaftHost host() {
        return requireNonNull(host);
    }

    RaftGroup<CarelessCounter> group(long group) {
        return requireNonNull(groups.get(group));
    }

    CarelessCounter.Traps traps(long group) {
        return requireNonNull(traps.get(group));
    }

    void start(Map<Long, String> members, boolean joins) {
        disk.heal();
        port = run.network
        .new Port(id, address, this::whileTurning, () -> run.sometimesThrow(Mistake.TRANSPORT_THROWS, 20));
        try {
            host = RaftHost.over(((OpenLog) disk.open()).wal(), 0xc1, id, port, options());
        } catch (Exception e) {
            throw new AssertionError("member " + id + " does not start", e);
        }
        turnAt = Long.MAX_VALUE;
        GROUPS.forEach(group -> startGroup(group, members, joins));
        turnIn(0);
    }

    private HostOptions options() {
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
            public void snapshotInstalled(long group, long bytes) {
                run.sometimesThrow(Mistake.LISTENERS_THROW, 500);
            }
        };
        HostOptions.Builder options = HostOptions.builder()
                .snapshotLogBytes(1500)
                .requestTimeout(Duration.ofSeconds(2))
                .requireAllFounders(run.requiresAllFounders)
                .listener(listener)
                .onFailure(failure -> run.sometimesThrow(Mistake.LISTENERS_THROW, 500))
                .turnedByHand(this::wakeUp);
        return VirtualOptions.of(
                options, () -> TimeUnit.MILLISECONDS.toNanos(run.network.millis()), new Dice(run.dice.nextLong()));
    }

    /** Starts a group. A failure of the user's own code goes to the caller, who tries again. */
    void startGroup(long group, Map<Long, String> members, boolean joins) {
        Supplier<CarelessCounter> machines = () -> new CarelessCounter(run.history(group), run.mistakes, traps(group));
        Map<Long, String> given = new HashMap<>(members);
        try {
            groups.put(group, joins ? host().join(group, machines, given) : host().group(group, machines, given));
        } catch (Throwable thrown) {
            if (!CarelessRun.isCareless(thrown)) {
                throw new AssertionError("group " + group + " does not start on member " + id, thrown);
            }
            startGroup(group, members, joins);
        } finally {
            Thread.interrupted();
        }
        if (run.mistakes.contains(Mistake.CHANGES_MEMBER_MAP)) {
            given.replaceAll((member, old) -> "changed");
        }
    }

    private void wakeUp() {
        if (turnsAtOnce) {
            turnsAtOnce = false;
            turn();
        } else {
            turnIn(0);
        }
        run.sometimesThrow(Mistake.LISTENERS_THROW, 10);
    }

    /* The thread of a real transport would wait for the next turn. */
    private void whileTurning(Runnable action) {
        if (run.network.millis() >= pausedUntil && turn()) {
            turnsAtOnce = true;
            action.run();
            turnsAtOnce = false;
        }
    }

    private void turnIn(long millis) {
        long at = Math.max(run.network.millis() + millis, pausedUntil);
        RaftHost turned = host;
        if (at < turnAt) {
            turnAt = at;
            run.network.in(at - run.network.millis(), () -> {
                if (turnAt == at && host == turned && turned != null) {
                    turnAt = Long.MAX_VALUE;
                    turn();
                }
            });
        }
    }

    /** Turns the host until it has nothing to do. Returns whether it still runs. */
    private boolean turn() {
        RaftHost turned = host();
        long pause = 0;
        for (int turns = 0; pause == 0; turns++) {
            assertThat(turns).as("turns of member %d in a row", id).isLessThan(10_000);
            pause = turned.turn();
            Thread.interrupted();
        }
        if (!turned.ended().isDone()) {
            turnIn(Math.max(1, TimeUnit.NANOSECONDS.toMillis(pause)));
            return true;
        }
        turned.ended().join().filter(failure -> !disk.isOff()).ifPresent(failure -> {
            throw new AssertionError("the whole host of member " + id + " has ended", failure);
        });
        requireAnswers();
        kill(disk.isOff());
        return false;
    }

    void requireAnswers() {
        assertThat(requests).as("futures of member %d", id).allMatch(CompletableFuture::isDone, "complete");
    }

    void pause(long millis) {
        pausedUntil = run.network.millis() + millis;
        turnAt = Long.MAX_VALUE;
        turnIn(0);
    }

    void close() {
        if (isUp()) {
            // A hand-over would wait in real time.
            host().stop();
            host().close();
            requireAnswers();
            kill(disk.isOff());
        }
    }

    void kill(boolean losesPower) {
        if (isUp()) {
            requireNonNull(port).close();
            host = null;
            requests.clear();
            if (losesPower) {
                disk.losePower(run.dice);
            } else {
                disk.kill();
            }
        }
    }
}
