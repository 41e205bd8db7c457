package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.loop.example.Member.Answer;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Keeps an error after a write from saying that nothing has changed. A write on another thread names no request, so it counts for
 * each one that runs at that time. Thread-safe.
 */
final class Effects {
    /** How many writes may have taken effect, and how many calls the member has refused. */
    private record Counts(AtomicLong writes, AtomicLong refusals) {
        Counts(long writes, long refusals) {
            this(new AtomicLong(writes), new AtomicLong(refusals));
        }
    }

    private static final ScopedValue<Counts> OF_REQUEST = ScopedValue.newInstance();

    private final Counts ofOthers = new Counts(0, 0);
    private final AtomicLong openOtherWrites = new AtomicLong();

    Answer write(Supplier<Answer> write) {
        int open = OF_REQUEST.isBound() ? 0 : 1;
        Answer answer = null;
        openOtherWrites.addAndGet(open);
        try {
            answer = note(write.get());
            return answer;
        } finally {
            OF_REQUEST.orElse(ofOthers).writes.addAndGet(answer != null && deniesEffect(answer) ? 0 : 1);
            openOtherWrites.addAndGet(-open);
        }
    }

    Answer note(Answer ofMember) {
        OF_REQUEST.orElse(ofOthers).refusals.addAndGet(deniesEffect(ofMember) ? 1 : 0);
        return ofMember;
    }

    private static boolean deniesEffect(Answer answer) {
        return answer.status() != 200 && answer.status() != 500 && answer.status() != 504;
    }

    /** Runs a request. If the member has refused none of its calls, its answer is the handler's own verdict, and stays. */
    Answer serve(ScopedValue.CallableOp<Answer, IOException> handler) throws IOException {
        Counts own = new Counts(-ofOthers.writes.get(), -ofOthers.refusals.get());
        try {
            Answer answer = ScopedValue.where(OF_REQUEST, own).call(handler);
            boolean isOfMember = answer.status() == 400 || answer.status() == 503;
            return isOfMember && own.refusals.get() + ofOthers.refusals.get() > 0 && mayHaveWritten(own)
                    ? new Answer(500, "a later step has failed after a write: " + new String(answer.body(), UTF_8))
                    : answer;
        } catch (IllegalArgumentException e) {
            throw mayHaveWritten(own) ? new IllegalStateException("after a write: " + e, e) : e;
        }
    }

    private boolean mayHaveWritten(Counts own) {
        return openOtherWrites.get() > 0 || own.writes.get() + ofOthers.writes.get() > 0;
    }
}
