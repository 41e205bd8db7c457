package dev.keelraft.simulator;

import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.TimedStateMachine;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.host.internal.state.StoreHooks;
import dev.keelraft.simulator.internal.ObservedHooks;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A {@link Watched} state machine on the disk. It keeps its count in a row of its own, and remembers what a loss of
 * power could leave of its files: those of any moment since the last sync.
 *
 * @param <M> the state machine, which is a {@link DiskStateMachine}
 */
class WatchedStore<M extends StateMachine> extends Watched<M> implements DiskStateMachine {
    /** What a crash leaves in a directory, and how many commands it must have at least. */
    record Remains(Path directory, Image files, int synced) {}

    /** See {@link Watched.Timed}. */
    static class TimedStore<M extends StateMachine> extends WatchedStore<M> implements TimedStateMachine {
        TimedStore(Run<M> run, Member<M> member, Path directory) {
            super(run, member, directory);
        }
    }

    /** The host compares no rows of a store with its own digest. The reference compares that digest. */
    static final class DigestingStore<M extends StateMachine> extends TimedStore<M> implements DigestingStateMachine {
        DigestingStore(Run<M> run, Member<M> member, Path directory) {
            super(run, member, directory);
        }

        @Override
        public long digest() {
            return count;
        }
    }

    /** A plan is a step like a command. It may fail, but then must fail alike everywhere. */
    private final class Plans extends ObservedHooks {
        Plans(StoreHooks own) {
            super(own, run.uses);
        }

        @Override
        public Reached follow(int version, byte[] plan) {
            return watch("a migration", () -> {
                Reached own = super.follow(version, plan);
                step(0, "the step to version " + version, own.version(), other -> {
                    Reached reached = StoreHooks.of(other).orElseThrow().follow(version, plan);
                    ((VersionedStateMachine) other).useVersion(reached.version());
                    return answerOf(reached);
                });
                run.reference.checkAnswer(count, answerOf(own), member.toString());
                changed();
                return own;
            });
        }

        private static byte[] answerOf(Reached reached) {
            return ("version " + reached.version() + " " + reached.failure()).getBytes(StandardCharsets.UTF_8);
        }
    }

    static {
        StoreHooks.register(WatchedStore.class, watched -> ((WatchedStore<?>) watched).hooks.orElse(null));
    }

    private final Optional<StoreHooks> hooks;
    private final DiskStateMachine store;
    private final Path directory;

    /** The count at the last call of {@link #useTime}. */
    private int countAtTime = -1;

    private int committed;
    private int synced;

    /** One of the moments since the last sync, each with the same chance. */
    private Image earlier;

    private int moments = 1;
    private boolean isChecked = true;
    private boolean hasCrashed;

    WatchedStore(Run<M> run, Member<M> member, Path directory) {
        super(run, member, directory);
        this.store = (DiskStateMachine) machine;
        this.directory = directory;
        this.earlier = Image.of(directory);
        this.hooks = StoreHooks.of(machine).map(Plans::new);
    }

    @Override
    public void useTime(Optional<Instant> next) {
        countLoneTime();
        hooks.ifPresent(own -> own.useTime(next));
        super.useTime(next);
        countAtTime = hooks.isEmpty() ? count : -1;
    }

    /* The host tells all members the time if one store lacks it. That is a step too. */
    private void countLoneTime() {
        if (countAtTime == count) {
            watchAction("useTime", () -> step(0, "the time alone", version(), other -> new byte[0]));
        }
    }

    /* With hooks, a query runs in a view of the last commit, while later commands may be executed already. */
    @Override
    int query() {
        if (hooks.isEmpty()) {
            if (this instanceof TimedStateMachine && !hasTime() && run.reference.hadTime(count)) {
                run.found(new Problem("a store is read before it has the time", member.toString()), member.id);
            }
            return count;
        }
        watchAction("a query", () -> checkInvariants("in a query at " + member));
        return committed;
    }

    private void moment() {
        if (run.dice.nextInt(++moments) == 0) {
            earlier = Image.of(directory);
        }
    }

    /** Returns what the directory has after a crash. The host's last calls no longer reach the store. */
    Remains crash(boolean losesPower) {
        hasCrashed = true;
        return new Remains(directory, losesPower ? earlier : Image.of(directory), synced);
    }

    @Override
    void changed() {
        moment();
    }

    @Override
    public Map<Integer, byte[]> hostRows() {
        return watch("hostRows", () -> {
            Map<Integer, byte[]> rows = new TreeMap<>();
            store.hostRows().forEach((number, row) -> rows.put(number - 1, row));
            byte[] own = rows.remove(Rows.COUNT - 1);
            count = own == null ? 0 : ByteBuffer.wrap(own).getInt();
            if (count < member.syncedIn(directory)) {
                throw new Problem(
                        "a store has lost commits that it had synced",
                        member + " had synced " + member.syncedIn(directory) + " commands, and has " + count
                                + " after a crash");
            }
            committed = count;
            synced = count;
            isChecked = own == null;
            return rows;
        });
    }

    /* Only now can the state be looked at. */
    @Override
    public void useVersion(int version) {
        super.useVersion(version);
        if (!isChecked) {
            isChecked = true;
            watchAction(
                    "opening a store",
                    () -> checkState(
                            "the data in a store does not belong to the host's rows; only commit may store anything, and both at once",
                            member + " has opened its store again"));
        }
    }

    @Override
    public void commit(Map<Integer, byte[]> hostRows) {
        if (hasCrashed) {
            return;
        }
        countLoneTime();
        Map<Integer, byte[]> rows = Rows.withCount(count);
        hostRows.forEach((number, row) -> rows.put(number + 1, row));
        watchAction("commit", () -> {
            store.commit(new Rows(rows, this::moment));
            committed = count;
            moment();
            checkState("states differ", member.toString());
        });
    }

    @Override
    public void sync() {
        watchAction("sync", store::sync);
        synced = committed;
        earlier = Image.of(directory);
        moments = 1;
    }

    @Override
    public void close() {
        member.closed(this);
        watchAction("close", store::close);
    }
}
