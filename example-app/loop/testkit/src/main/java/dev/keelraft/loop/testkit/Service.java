package dev.keelraft.loop.testkit;

import dev.keelraft.loop.Machine;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfState;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Lets the simulator call a user's {@link Machine}, and checks the duties that its own state machines lack. */
record Service<M extends Machine>(
        Supplier<M> machines,
        BiFunction<? super M, RandomGenerator, byte[]> commands,
        BiFunction<? super M, RandomGenerator, byte[]> queries) {
    private static final int COMPARED_COMMANDS = 20;
    private static final int REPETITIONS = 10;

    Instance<M> newInstance() {
        return new Instance<>(this);
    }

    static final class Instance<M extends Machine> implements StateMachine {
        final M machine;
        private final Service<M> service;

        /* A second capture of the last snapshot, which is encoded after the next command. */
        private Machine.@Nullable Capture late;
        private byte[] early = {};
        private long lastIndex;

        Instance(Service<M> service) {
            this.service = service;
            machine = service.machines.get();
            clear(machine);
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            byte[] result = machine.apply(index, command.clone());
            lastIndex = index;
            checkLateCapture();
            return result == null ? new byte[0] : result.clone();
        }

        @Override
        public void applyChange(long index, ConfChange change, ConfState members) {
            byte[] context = change.context().clone();
            machine.applyChange(
                    new ConfChange(change.form(), change.id(), change.transition(), change.changes(), context),
                    members);
            checkLateCapture();
        }

        /** Two encodings of one state may differ, so different bytes are only a reason to compare the states. */
        private void checkLateCapture() {
            if (late != null) {
                byte[] bytes = encode(late);
                late = null;
                if (!Arrays.equals(bytes, early)) {
                    service.requireAlike(
                            () -> service.restored(bytes),
                            () -> service.restored(early),
                            lastIndex,
                            "a later call has changed a capture: copy or pin the state in capture()");
                }
            }
        }

        @Override
        public byte[] query(byte[] question) {
            byte[] answer = machine.query(question);
            return answer == null ? new byte[0] : answer.clone();
        }

        @Override
        public byte[] snapshot() {
            checkLateCapture();
            early = encode(machine.capture());
            late = machine.capture();
            return early.clone();
        }

        @Override
        public void restore(byte[] snapshot) {
            Supplier<M> cleared = () -> {
                M used = service.restored(snapshot);
                clear(used);
                return used;
            };
            service.requireAlike(cleared, service::empty, 0, "clear() has left a part of the state");
            fill(machine, snapshot);
            checkLateCapture();
        }
    }

    private M empty() {
        return newInstance().machine;
    }

    private M restored(byte[] snapshot) {
        M machine = machines.get();
        fill(machine, snapshot);
        return machine;
    }

    /**
     * A machine that is not deterministic also differs from its like. One that reads a clock differs only now and then. The
     * simulator names those faults.
     */
    private void requireAlike(Supplier<M> suspects, Supplier<M> models, long lastIndex, String problem) {
        for (int i = 0; i < REPETITIONS; i++) {
            if (answerAlike(suspects.get(), models.get(), lastIndex)
                    || !answerAlike(models.get(), models.get(), lastIndex)) {
                return;
            }
        }
        throw new AssertionError(problem);
    }

    private boolean answerAlike(M machine, M model, long lastIndex) {
        Dice dice = new Dice(lastIndex);
        for (long index = lastIndex + 1; index <= lastIndex + COMPARED_COMMANDS; index++) {
            byte[] question = queries.apply(model, dice);
            byte[] command = commands.apply(model, dice);
            if (!answers(machine, index, question, command).equals(answers(model, index, question, command))) {
                return false;
            }
        }
        return true;
    }

    /** An exception is an answer too. The simulator reports it with its command, when it makes such a call itself. */
    private static String answers(Machine machine, long index, byte[] question, byte[] command) {
        try {
            return Arrays.toString(machine.query(question.clone()))
                    + Arrays.toString(machine.apply(index, command.clone()));
        } catch (Exception | AssertionError e) {
            return e.getClass().getName();
        }
    }

    private static byte[] encode(Machine.Capture capture) {
        try (capture) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            capture.writeTo(out);
            return out.toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void clear(Machine machine) {
        try {
            machine.clear();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void fill(Machine machine, byte[] snapshot) {
        clear(machine);
        try {
            machine.restore(new ByteArrayInputStream(snapshot));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
