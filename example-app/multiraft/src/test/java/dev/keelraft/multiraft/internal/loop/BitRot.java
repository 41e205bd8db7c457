package dev.keelraft.multiraft.internal.loop;

import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.testsupport.Rot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Flips a bit in a file of a running process, whose disk must not be full. Each method returns the file, or nothing if
 * there is no such data. A process cannot start with damage in its last segment that it has not found.
 */
public final class BitRot {
    /** Where the header of a segment has the segment's position: see {@code wal/docs/format.md}. */
    private static final int START_POSITION_OFFSET = 72;

    private BitRot() {}

    /** Damages the oldest entry of a member, if it is applied. Later entries of the same write become unreadable too. */
    public static Optional<Path> inAppliedEntry(Member process, Group group) {
        long index = group.storage.firstIndex();
        return index <= group.appliedIndex() ? inEntry(process, group, index) : Optional.empty();
    }

    /** Damages an entry, and drops it from the cache. It finds no entry after earlier damage. */
    public static Optional<Path> inEntry(Member process, Group group, long index) {
        List<Long> positions = new ArrayList<>();
        Path raft = Founders.directoryOf(process.wal).resolve("raft");
        WalInspection.of(Founders.directoryOf(process.wal)).read(found -> {
            if (found.type() == WalRecord.Type.ENTRY && found.group() == group.key && found.index() == index) {
                positions.add(found.position());
            }
        });
        group.storage.trim();
        return positions.stream().max(Long::compare).map(position -> inLog(raft.resolve("wal"), position));
    }

    private static Path inLog(Path directory, long position) {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(each -> each.toString().endsWith(".wal"))
                    .sorted(Comparator.comparing(Path::toString).reversed())
                    .toList()) {
                long start = ByteBuffer.wrap(Files.readAllBytes(file))
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .getLong(START_POSITION_OFFSET);
                if (start <= position) {
                    return Rot.flip(file, position - start);
                }
            }
            throw new IllegalStateException("no segment has position " + position);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Damages the newest snapshot file of a member. A second call restores the bit. */
    public static Optional<Path> inSnapshot(Member process, Group group) {
        return process.wal.referencedSnapshots(group.key).stream()
                .reduce((older, newer) -> newer)
                .filter(file -> file.bytes() > 0)
                .map(SnapshotFile::name)
                .map(name -> Rot.flip(process.wal.snapshotDirectory().resolve(name), 0));
    }
}
