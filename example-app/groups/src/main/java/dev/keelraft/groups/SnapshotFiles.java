package dev.keelraft.groups;

import dev.keelraft.map.Parts;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.PreparedSnapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Writes and reads the files of snapshots on their own thread, in small rounds. The files of a round share the sync of their names. */
final class SnapshotFiles {
    static final int MAX_PER_ROUND = 32;
    private static final long MAX_WAITING_BYTES = 16 << 20;
    private static final long FILE_OVERHEAD_BYTES = 1 << 10;
    private static final int MAX_READS = 4096;

    /** A durable file. Close its use when the log has it, or does not need it. */
    record Stored(SnapshotInUse use, PreparedSnapshot prepared, byte[] state) {}

    private record Job(SnapshotInUse use, byte[] state, Consumer<Stored> then) {}

    private final Host host;
    private final Queue<Job> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private int reads;
    private boolean isWriting;
    private boolean hasGarbage = true;

    SnapshotFiles(Host host) {
        this.host = host;
    }

    boolean isIdle() {
        return !isWriting && waiting.isEmpty();
    }

    /** Stores a state, or drops it: a leader sends its snapshot again, and an own one becomes due again. */
    void write(byte[] state, Consumer<Stored> then) {
        if (waitingBytes < MAX_WAITING_BYTES) {
            waitingBytes += FILE_OVERHEAD_BYTES + state.length;
            waiting.add(new Job(host.wal.newSnapshotFile(), state, then));
        }
    }

    /** Tries a leader's state before it stores that state. An unreadable one would also prevent each restart. */
    void receive(Group group, Message message, byte[] state) {
        try {
            host.environment.newMachine(group.id).restore(state);
        } catch (RuntimeException e) {
            host.environment.warn("drops an unreadable snapshot of group " + group.id + ": " + e);
            return;
        }
        write(state, file -> group.install(message, file));
    }

    void close(Stored stored) {
        stored.use().close();
        deleteUnused();
    }

    void deleteUnused() {
        hasGarbage = true;
    }

    void flush() {
        if (isWriting || (waiting.isEmpty() && !hasGarbage)) {
            return;
        }
        List<Job> round = Stream.generate(waiting::remove)
                .limit(Math.min(MAX_PER_ROUND, waiting.size()))
                .toList();
        isWriting = true;
        hasGarbage = false;
        host.environment.onFiles(() -> {
            List<PreparedSnapshot> prepared = store(round);
            host.post(() -> finish(round, prepared));
        });
    }

    /** Returns nothing after a failure, such as a full disk. The log does not depend on these files yet. */
    private List<PreparedSnapshot> store(List<Job> round) {
        try {
            host.wal.deleteUnusedSnapshots();
            List<SnapshotFile> files = new ArrayList<>();
            for (Job job : round) {
                Path path = Files.write(job.use().path(), job.state());
                files.add(new SnapshotFile(
                        path.getFileName().toString(), job.state().length, Parts.checksum(job.state())));
            }
            return files.isEmpty() ? List.of() : host.wal.prepareAll(files);
        } catch (IOException e) {
            host.environment.warn("cannot store snapshots: " + e);
            return List.of();
        }
    }

    private void finish(List<Job> round, List<PreparedSnapshot> prepared) {
        isWriting = false;
        for (int i = 0; i < round.size(); i++) {
            Job job = round.get(i);
            waitingBytes -= FILE_OVERHEAD_BYTES + job.state().length;
            if (prepared.isEmpty()) {
                job.use().close();
                deleteUnused();
            } else {
                job.then().accept(new Stored(job.use(), prepared.get(i), job.state()));
            }
        }
    }

    void send(Group group, Message message, Snapshot snapshot) {
        Optional<SnapshotInUse> found =
                reads < MAX_READS ? host.wal.snapshotToSend(group.id, snapshot) : Optional.empty();
        if (found.isEmpty()) { // The kernel tries again, with its newest snapshot.
            group.call(node -> node.reportSnapshot(message.to(), false));
            return;
        }
        reads++;
        host.environment.onFiles(() -> {
            try (SnapshotInUse use = found.get()) {
                Packet.Raft item = new Packet.Raft(group.id, message, read(use.file()));
                host.post(() -> {
                    reads--;
                    host.outbox.add(message.to(), item);
                });
            }
        });
    }

    byte[] read(SnapshotFile file) {
        Path path = host.wal.snapshotDirectory().resolve(file.name());
        try {
            byte[] state = Files.readAllBytes(path);
            if (Parts.checksum(state) != file.crc32c()) {
                throw new IOException("damaged snapshot file: " + path);
            }
            return state;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
