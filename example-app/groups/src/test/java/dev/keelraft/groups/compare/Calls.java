package dev.keelraft.groups.compare;

import dev.keelraft.groups.host.Host;
import dev.keelraft.groups.host.Outcome;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jctools.queues.varhandle.MpscBlockingConsumerVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/** Passes requests from one client thread to the host, and their answers back. */
final class Calls {
    private static final int MAX_OPEN = 1 << 15;
    private static final byte[] QUESTION = {};

    /** Random bytes, so that compression would gain nothing. */
    private static final byte[] COMMANDS = new byte[4 << 20];

    static {
        new Random(1).nextBytes(COMMANDS);
    }

    /** One request. It can be sent again after its answer. */
    final class Call implements Consumer<Outcome> {
        int group;
        long nanos;
        int failures;
        boolean isDone;

        /** The number of commands that the group has applied. */
        long count;

        @Override
        public void accept(Outcome outcome) {
            isDone = outcome.kind() == Outcome.Kind.OK;
            count = isDone ? Counter.countIn(outcome.content()) : 0;
            answered.add(this);
        }
    }

    private final BlockingQueue<Call> answered = new MpscBlockingConsumerVarHandleArrayQueue<>(MAX_OPEN);
    private final Host host;
    private int offset;

    Calls(Host host) {
        this.host = host;
    }

    Call newCall() {
        return new Call();
    }

    /** Sends a write, or a read if {@code bytes} is 0. */
    void send(Call call, int bytes) {
        if (bytes == 0) {
            host.post(() -> host.read(call.group, QUESTION, call));
        } else {
            offset = (offset + bytes) % (COMMANDS.length - bytes);
            byte[] command = Arrays.copyOfRange(COMMANDS, offset, offset + bytes);
            host.post(() -> host.write(call.group, command, call));
        }
    }

    Call take() throws InterruptedException {
        return answered.take();
    }

    @Nullable
    Call poll(long millis) throws InterruptedException {
        return answered.poll(millis, TimeUnit.MILLISECONDS);
    }
}
