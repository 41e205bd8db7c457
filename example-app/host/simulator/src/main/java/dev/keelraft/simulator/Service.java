package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.state.StoreHooks;
import dev.keelraft.testkit.internal.UserBytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The code of the user. Whatever that throws here becomes a {@link Problem}.
 *
 * @param <M> the state machine
 * @param old the code that the founders run until their first restart
 */
record Service<M extends StateMachine>(
        Maker<M> maker,
        boolean isOnDisk,
        Map<String, Predicate<M>> invariants,
        Optional<Function<M, ?>> view,
        Optional<Service<StateMachine>> old,
        Jobs<M> jobs) {
    /** The time before the first command. The clocks of the members differ a little from it. */
    static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

    /** Makes a state machine. One on the heap ignores the directory. */
    interface Maker<M> {
        M make(Path directory) throws IOException;
    }

    Service<M> with(String name, Predicate<M> holds) {
        Map<String, Predicate<M>> more = new LinkedHashMap<>(invariants);
        more.merge(name, holds, Predicate::and);
        return new Service<>(maker, isOnDisk, more, view, old, jobs);
    }

    Service<M> with(Jobs<M> next) {
        return new Service<>(maker, isOnDisk, invariants, view, old, next);
    }

    Service<M> comparing(Function<M, ?> next) {
        return new Service<>(maker, isOnDisk, invariants, Optional.of(next), old, jobs);
    }

    Service<M> upgradingFrom(Maker<StateMachine> oldMaker) {
        return new Service<>(
                maker,
                isOnDisk,
                invariants,
                view,
                Optional.of(
                        new Service<>(oldMaker, isOnDisk, Map.of(), Optional.empty(), Optional.empty(), Jobs.none())),
                jobs);
    }

    M open(Path directory) {
        M machine = Problem.unless(
                isOnDisk ? "opening a store" : "making a state machine",
                () -> requireNonNull(
                        maker.make(isOnDisk ? Files.createDirectories(directory) : directory), "it is null"));
        if (!isOnDisk && machine instanceof DiskStateMachine) {
            close(machine);
            throw new Problem("the state machine is on the disk", "use GroupSimulation.onDisk");
        }
        return machine;
    }

    byte[] apply(StateMachine machine, long index, byte[] command) {
        try {
            byte[] answer = machine.apply(index, command.clone());
            return answer == null ? new byte[0] : answer.clone();
        } catch (Throwable thrown) {
            throw new Problem(
                    "apply has failed, which would stop the group", UserBytes.textOf(command) + ": " + thrown, thrown);
        }
    }

    /** Commits a state machine that no host runs, with a number as its only row. */
    void commit(M machine, int number) {
        if (machine instanceof DiskStateMachine store) {
            run("commit", () -> store.commit(Rows.withCount(number)));
        }
    }

    void close(M machine) {
        if (machine instanceof DiskStateMachine store) {
            run("close", store::close);
        }
    }

    SnapshotWriter snapshot(StateMachine machine) {
        return Problem.unless("snapshot", () -> requireNonNull(machine.snapshot(), "it has returned null"));
    }

    /** Runs a writer, and releases it. */
    byte[] bytesOf(SnapshotWriter writer) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        run("writing a snapshot", () -> {
            try {
                writer.writeTo(out);
            } finally {
                writer.release();
            }
        });
        return out.toByteArray();
    }

    /** Returns a value that is equal for equal states. A store must be committed. */
    Object stateOf(M machine) {
        if (view.isPresent()) {
            Object seen = Problem.unless(
                    "the function of GroupSimulation.comparing",
                    () -> view.get().apply(machine));
            return seen instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : requireNonNullElse(seen, "null");
        }
        if (machine instanceof DigestingStateMachine digesting) {
            return "digest " + Long.toHexString(Problem.unless("digest", digesting::digest));
        }
        Optional<StoreHooks> hooks = StoreHooks.of(machine);
        if (hooks.isPresent()) {
            return Problem.unless("digest", () -> digestOf(hooks.get()));
        }
        return UserBytes.stateOf(bytesOf(snapshot(machine)));
    }

    private static String digestOf(StoreHooks hooks) throws IOException {
        try (StoreHooks.View state = hooks.view()) {
            long sum = 0;
            byte[] next = {};
            do {
                StoreHooks.Digest part = state.digest(next);
                sum += part.value();
                next = part.next();
            } while (next.length > 0);
            return "digest " + Long.toHexString(sum);
        }
    }

    void checkInvariants(M machine, String where) {
        invariants.forEach((name, holds) -> {
            String rule = "the invariant \"" + name + "\"";
            if (!Problem.unless(rule, () -> holds.test(machine))) {
                throw new Problem(rule + " is broken", where);
            }
        });
    }

    /** Something without a result. */
    interface Action {
        void run() throws IOException;
    }

    static void run(String what, Action action) {
        Problem.unless(what, () -> {
            action.run();
            return true;
        });
    }
}
