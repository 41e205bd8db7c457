package dev.keelraft.loop;

import dev.keelraft.model.ConfState;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * The newest {@link Mark} of each member. Packets spread them, so a member knows those of peers that it never hears. The file
 * {@code MARKS} may lag, because each older mark is true too. So no write waits for that file.
 */
final class Marks {
    private final Map<Long, Mark> known = new TreeMap<>();
    private final Wal wal;
    private final Jobs jobs;
    private final StoredFile file;
    private Mark own;
    private boolean isChanged;
    private volatile boolean isSaving;
    private volatile List<Mark> toSave = List.of();

    Marks(Wal wal, Jobs jobs) {
        this.wal = wal;
        this.jobs = jobs;
        file = StoredFile.of(wal, "MARKS");
        // Not the log's nonce: a copy of the directory has the same one as the original.
        Mark.Point start = Mark.Point.of(wal.storage());
        own = new Mark(wal.identity().memberId(), new SecureRandom().nextLong(), start, start);
        try {
            file.load("an older copy of a directory may stay unnoticed")
                    .ifPresent(in -> Mark.readAll(in).forEach(mark -> known.put(mark.member(), mark)));
        } catch (IOException e) {
            jobs.warn("continues, but " + e.getMessage());
        }
    }

    long process() {
        return own.process();
    }

    /** Notes what the log shows. Call this only when that is durable. */
    void update() {
        own = new Mark(own.member(), own.process(), own.start(), Mark.Point.of(wal.storage()));
    }

    /** Returns the marks for a packet. The first is the sender's. */
    List<Mark> toSend(long receiver, ConfState members) {
        List<Mark> marks = new ArrayList<>(List.of(own));
        for (Mark mark : known.values()) {
            if (mark.member() == receiver || members.voters().contains(mark.member())) {
                marks.add(mark);
            }
        }
        return marks;
    }

    /** Returns whether a packet proves that this directory is an older copy. */
    boolean isOutdatedBy(Packet packet) {
        for (Mark mark : packet.marks()) {
            if (mark.member() == own.member() && !own.covers(mark)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Learns from a packet. Returns false if its sender has an older copy, or if the packet is of an earlier process.
     *
     * @param suspects gets each other member of which two processes have run that do not know of each other
     */
    boolean admits(Packet packet, LongConsumer suspects) {
        for (Mark mark : packet.marks()) {
            Mark last = known.get(mark.member());
            if (last != null && !mark.covers(last)) {
                if (mark.member() == packet.from()) {
                    return false;
                } else if (!last.covers(mark)) {
                    suspects.accept(mark.member());
                }
            } else if (mark.member() != own.member()
                    && (last == null || mark.reached().isAfter(last.reached()))) {
                known.put(mark.member(), mark);
                isChanged = true;
            }
        }
        return true;
    }

    /** Begins to store new marks. Unless it is the last call, it does nothing while the disk is busy with the earlier ones. */
    void maybeSave(boolean isLast) {
        if (isChanged && (isLast || !isSaving)) {
            isChanged = false;
            isSaving = true;
            toSave = List.copyOf(known.values());
            jobs.onDisk(this::save);
        }
    }

    private synchronized void save() {
        List<Mark> marks = toSave;
        byte[] content = new byte[Integer.BYTES + Mark.BYTES * marks.size()];
        Mark.writeAll(marks, ByteBuffer.wrap(content));
        try {
            file.save(content);
        } catch (IOException e) {
            jobs.warn("cannot store its marks, so an older copy of a directory may stay unnoticed: " + e);
        }
        isSaving = false;
    }
}
