package dev.keelraft.host.internal.group;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.internal.threads.Inbox;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The commands that other threads have left for one group. The loop thread takes all of them at once, so only the first
 * one has to wake it. Any thread may call all methods.
 */
public final class Tray {
    /** What has become of a command. */
    public enum Added {
        /** The tray was empty: the caller must tell the loop thread. */
        FIRST,
        /** The loop thread has been told, and has not taken the tray yet. */
        BEHIND_OTHERS,
        /** The tray is full. */
        REFUSED
    }

    /** About how much memory a command takes in addition to its bytes. */
    private static final int OVERHEAD_BYTES = 192;

    private final Inbox inbox;
    private final AtomicReference<@Nullable Write> newest = new AtomicReference<>();

    /** Counts its bytes against the limit of an inbox. */
    public Tray(Inbox inbox) {
        this.inbox = inbox;
    }

    public Added add(Write write) {
        if (!inbox.reserve(write.bytes + OVERHEAD_BYTES)) {
            return Added.REFUSED;
        }
        Write previous;
        do {
            previous = newest.get();
            write.next = previous;
            write.place = previous == null ? 0 : previous.place + 1;
            if (write.place >= WaitingWrites.MAX_COMMANDS) {
                inbox.release(write.bytes + OVERHEAD_BYTES);
                return Added.REFUSED;
            }
        } while (!newest.compareAndSet(previous, write));
        return previous == null ? Added.FIRST : Added.BEHIND_OTHERS;
    }

    public boolean isEmpty() {
        return newest.get() == null;
    }

    /** Removes all commands, and gives them to a consumer in the order of their arrival. */
    void take(Consumer<Write> consumer) {
        Write oldest = null;
        long bytes = 0;
        for (Write write = newest.getAndSet(null); write != null; ) {
            Write previous = write.next;
            write.next = oldest;
            oldest = write;
            bytes += write.bytes + OVERHEAD_BYTES;
            write = previous;
        }
        inbox.release(bytes);
        while (oldest != null) {
            Write write = oldest;
            oldest = write.next;
            write.next = null;
            consumer.accept(write);
        }
    }

    /** Fails all commands, because the group has ended. */
    public void fail(RequestFailedException why) {
        take(write -> write.future.completeExceptionally(why));
    }
}
