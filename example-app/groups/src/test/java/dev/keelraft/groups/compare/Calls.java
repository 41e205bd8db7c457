package dev.keelraft.groups.compare;

import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Outcome;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jctools.queues.varhandle.MpscBlockingConsumerVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/** Passes requests to the library, and their answers to a callback or to the client thread. */
final class Calls {
    private static final int MAX_OPEN = 1 << 15;
    private static final byte[] QUESTION = {};

    private static final int COMMANDS = 256;

    /** One request. It can be sent again after its answer. */
    final class Call implements Consumer<Outcome> {
        /** Gets the answer first, and returns true if it has sent the call again. */
        Predicate<Call> continues = call -> false;

        int group;
        long nanos;
        int failures;
        boolean isDone;

        /** The number of commands that the group has applied. */
        long count;

        @Override
        public void accept(Outcome outcome) {
            isDone = outcome.kind() == Outcome.Kind.OK;
            count = isDone ? Counter.countIn(outcome.result()) : 0;
            if (!continues.test(this)) {
                answered.add(this);
            }
        }
    }

    private final BlockingQueue<Call> answered = new MpscBlockingConsumerVarHandleArrayQueue<>(MAX_OPEN);
    private final MultiRaft raft;

    /** Random bytes, so that compression would gain nothing. The library copies each command. */
    private byte[][] commands = {{}};

    private int next;

    Calls(MultiRaft raft) {
        this.raft = raft;
    }

    Call newCall() {
        return new Call();
    }

    /** Sends a write, or a read if {@code bytes} is 0. Only one thread at a time may call this. */
    void send(Call call, int bytes) {
        var unused = (bytes == 0 ? raft.read(call.group, QUESTION) : raft.write(call.group, command(bytes)))
                .thenAccept(call);
    }

    private byte[] command(int bytes) {
        if (commands[0].length != bytes) {
            commands = new byte[COMMANDS][bytes];
            Arrays.stream(commands).forEach(new Random(1)::nextBytes);
        }
        next = (next + 1) % COMMANDS;
        return commands[next];
    }

    Call take() throws InterruptedException {
        return answered.take();
    }

    @Nullable
    Call poll(long millis) throws InterruptedException {
        return answered.poll(millis, TimeUnit.MILLISECONDS);
    }
}
