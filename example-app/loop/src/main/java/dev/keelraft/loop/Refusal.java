package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The file {@code REFUSED} of a directory that a peer has proved wrong: long term, and the message. Without it, a supervisor
 * could restart the member while that peer is silent. A rescue raises the term, and so ends the refusal.
 */
final class Refusal {
    private final StoredFile file;
    private final Jobs jobs;

    /** Throws if the directory is refused. */
    Refusal(Wal wal, Jobs jobs) throws IOException {
        this.jobs = jobs;
        file = StoredFile.of(wal, "REFUSED");
        Optional<ByteBuffer> stored = file.load("this member cannot tell why its directory was refused");
        if (stored.isPresent()
                && wal.storage().hardState().term() <= stored.get().getLong()) {
            throw new IOException(UTF_8.decode(stored.get()).toString());
        }
        file.delete();
    }

    /** Begins to store the refusal, and returns the failure that stops the member. */
    IllegalStateException of(long peer, long term, String problem) {
        String member = "member " + Long.toUnsignedString(peer);
        return store(
                term,
                member + " says that " + problem + ". If " + member
                        + " is itself left from a group or a time that you have given up, wipe it, delete "
                        + file.path()
                        + ", and start this member again");
    }

    /** Does the same for a member whose leader has committed other entries. */
    IllegalStateException ofOtherHistory(long leader, long term) {
        return store(
                term,
                "member " + Long.toUnsignedString(leader) + " leads another history than this directory has:"
                        + " an older copy of a directory has voted. The two cannot be merged. To keep that history, replace this member."
                        + " To keep this one, follow kernel/docs/rescue.md, and count all other members as lost");
    }

    private IllegalStateException store(long term, String message) {
        byte[] text = message.getBytes(UTF_8);
        jobs.onDisk(() -> file.save(ByteBuffer.allocate(Long.BYTES + text.length)
                .putLong(term)
                .put(text)
                .array()));
        return new IllegalStateException(message);
    }
}
