package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The snapshots from the last one before the retained entries to the newest one. A member that needs a snapshot gets the oldest,
 * and then those entries. The later ones take its place when the retained entries move on. A start restores only the newest.
 *
 * <p>The log names just its own snapshots, so the file {@code RETAINED} lists these. Without it, frequent restarts would keep the
 * oldest one, and with it all entries, for good. Raft's safety does not depend on that file.
 *
 * <pre>
 * snapshot  long bytes of entries, long bytes of its file, int CRC-32C, int length, the file's name, int length, a message
 * </pre>
 */
final class Retained {
    /** Bounds the disk space for states. Their gaps are then at most about an eighth of the retained entries. */
    static final int MAX_SNAPSHOTS = 16;

    /** A snapshot, and how many bytes of entries were applied up to there, from an arbitrary origin. */
    record Kept(Snapshot snapshot, long entryBytes, SnapshotInUse use) {
        long index() {
            return snapshot.index();
        }
    }

    /** From old to new. */
    private final List<Kept> kept = new ArrayList<>();

    private final Wal wal;
    private final StoredFile file;
    private boolean isStored;

    Retained(Wal wal) {
        this.wal = wal;
        file = StoredFile.of(wal, "RETAINED");
    }

    /** Takes the listed snapshots that fit the log, and the newest one. Call this before unused files are deleted. */
    void load(Snapshot newest, SnapshotFile newestFile, Jobs jobs) {
        long entryBytes = 0;
        try {
            ByteBuffer in = read();
            for (isStored = in.hasRemaining(); in.hasRemaining(); ) {
                entryBytes = in.getLong();
                long bytes = in.getLong();
                int crc32c = in.getInt();
                SnapshotFile its = new SnapshotFile(new String(readBytes(in), UTF_8), bytes, crc32c);
                Snapshot snapshot = ((Body.InstallSnapshot) MessageCodec.decode(readBytes(in), PacketCodec.LIMITS)
                                .body())
                        .snapshot();
                boolean fits = snapshot.index() >= wal.storage().firstIndex() - 1 && snapshot.index() < newest.index();
                if (fits && !add(snapshot, its, entryBytes)) {
                    jobs.warn("lacks the snapshot file " + its.name() + ", so a new member may lack retained entries");
                }
            }
        } catch (IOException | MalformedMessageException e) {
            isStored = true;
            jobs.warn("continues, but " + e.getMessage());
        }
        var _ = add(newest, newestFile, entryBytes);
    }

    /** A list in the file's first place is the newer one, also after a rollback. */
    private ByteBuffer read() throws IOException {
        String consequence = "a new member may lack retained entries";
        try {
            Optional<ByteBuffer> outside = file.outside().load(consequence);
            if (outside.isPresent()) {
                file.save(PacketCodec.readBytes(outside.get(), Integer.MAX_VALUE));
            }
        } finally {
            file.outside().delete();
        }
        return file.load(consequence).orElse(ByteBuffer.allocate(0));
    }

    private static byte[] readBytes(ByteBuffer in) {
        return PacketCodec.readBytes(in, in.getInt());
    }

    /** Returns false if the file is gone. */
    boolean add(Snapshot snapshot, SnapshotFile its, long entryBytes) {
        Optional<SnapshotInUse> use = wal.keepSnapshotFile(its);
        use.ifPresent(found -> kept.add(new Kept(snapshot, entryBytes, found)));
        return use.isPresent();
    }

    /** Gives up a snapshot whose file is lost. Returns false if it is already gone. */
    boolean remove(Kept lost) {
        lost.use().close();
        return kept.remove(lost);
    }

    /** Changes the origin of the counts, so that the oldest snapshot has this one. */
    void countFrom(long entryBytes) {
        long shift = entryBytes - oldest().map(Kept::entryBytes).orElse(0L);
        kept.replaceAll(each -> new Kept(each.snapshot(), each.entryBytes() + shift, each.use()));
    }

    List<Kept> all() {
        return List.copyOf(kept);
    }

    Optional<Kept> oldest() {
        return kept.stream().findFirst();
    }

    /** Gives up the snapshots that the entries from an index on do not need. Returns their uses. */
    List<SnapshotInUse> keepFor(long firstIndex) {
        List<SnapshotInUse> ended = new ArrayList<>();
        while (kept.size() > 1 && kept.get(1).index() < firstIndex) {
            ended.add(kept.removeFirst().use());
        }
        if (kept.size() > MAX_SNAPSHOTS) {
            int densest = IntStream.range(1, kept.size() - 1)
                    .boxed()
                    .min(Comparator.comparingLong(
                            at -> kept.get(at + 1).index() - kept.get(at - 1).index()))
                    .orElseThrow();
            ended.add(kept.remove(densest).use());
        }
        return ended;
    }

    /** Returns the job that stores the present list. A loop that retains nothing has no such file. */
    Jobs.Job storing() {
        List<Kept> listed = kept.size() > 1 ? all() : List.of();
        boolean isDue = isStored || !listed.isEmpty();
        isStored = !listed.isEmpty();
        return isDue ? () -> file.save(encode(listed)) : () -> {};
    }

    private static byte[] encode(List<Kept> listed) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (Kept each : listed) {
            SnapshotFile its = each.use().file();
            out.writeLong(each.entryBytes());
            out.writeLong(its.bytes());
            out.writeInt(its.crc32c());
            Body body = new Body.InstallSnapshot(each.snapshot());
            byte[] message = MessageCodec.encode(new Message(MessageType.INSTALL_SNAPSHOT, 1, 2, 1, body));
            for (byte[] part : List.of(its.name().getBytes(UTF_8), message)) {
                out.writeInt(part.length);
                out.write(part);
            }
        }
        return bytes.toByteArray();
    }
}
