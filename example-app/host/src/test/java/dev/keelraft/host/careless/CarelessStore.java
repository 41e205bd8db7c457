package dev.keelraft.host.careless;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.StoreDirectories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A {@link CarelessCounter} on the disk that loses power with the log. Each commit is a new file with a checksum; the
 * newest whole one counts.
 */
final class CarelessStore extends CarelessCounter.Digesting implements DiskStateMachine {
    private final Path directory;
    private final TreeMap<Integer, byte[]> rows = new TreeMap<>();
    private byte[] committed = new byte[0];
    private int committedCount;
    private int lastFile;

    CarelessStore(History history, Set<Mistake> habits, Traps traps, Path directory) throws IOException {
        super(history, habits, traps);
        Traps.spring(traps.inOpener);
        this.directory = directory;
        for (int file : filesIn(directory)) {
            lastFile = file;
            try (InputStream in = Files.newInputStream(directory.resolve(Integer.toString(file)))) {
                read(in.readAllBytes());
            }
        }
        traps.open.add(this);
    }

    /** Returns the numbers of the files, the oldest first. */
    static List<Integer> filesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> Character.isDigit(name.charAt(0)))
                    .map(Integer::valueOf)
                    .sorted()
                    .toList();
        }
    }

    private void read(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length <= Long.BYTES || in.getLong(bytes.length - Long.BYTES) != checksum(bytes)) {
            return;
        }
        committed = bytes;
        count = in.getInt();
        committedCount = count;
        migrations = in.getInt();
        rows.clear();
        while (in.remaining() > Long.BYTES) {
            int number = in.getInt();
            byte[] row = new byte[in.getInt()];
            in.get(row);
            rows.put(number, row);
        }
    }

    private static long checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length - Long.BYTES);
        return crc.getValue() + 1;
    }

    private void requireOpen() {
        history.require(traps.open.contains(this), "a store is used after it was closed");
    }

    private void requireCommitted() {
        requireOpen();
        history.require(count == committedCount, "a query or a snapshot sees commands that are not committed");
    }

    @Override
    long count() {
        requireCommitted();
        return count;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        requireOpen();
        return super.apply(index, command);
    }

    @Override
    public SnapshotWriter snapshot() {
        requireCommitted();
        return super.snapshot();
    }

    @Override
    public long digest() {
        requireCommitted();
        return super.digest();
    }

    @Override
    public int highestVersion() {
        requireOpen();
        return super.highestVersion();
    }

    @Override
    public Map<Integer, byte[]> hostRows() {
        Traps.spring(traps.inRows);
        return rows;
    }

    @Override
    public void commit(Map<Integer, byte[]> changed) throws IOException {
        requireOpen();
        Traps.spring(traps.inCommit);
        rows.putAll(changed);
        int length = rows.values().stream()
                .mapToInt(row -> 2 * Integer.BYTES + row.length)
                .sum();
        ByteBuffer out =
                ByteBuffer.allocate(length + 2 * Long.BYTES).putInt(count).putInt(migrations);
        rows.forEach((number, row) -> out.putInt(number).putInt(row.length).put(row));
        committed = out.putLong(checksum(out.array())).array();
        committedCount = count;
        // The first file serves as the old copy, which a loss of power must not tear.
        write(lastFile == 0);
        leaveInterrupt();
    }

    /* The oldest file stays, for the operator who puts back an old copy. */
    @Override
    public void sync() throws IOException {
        requireOpen();
        Traps.spring(traps.inSync);
        write(true);
        StoreDirectories.sync(directory);
        List<Integer> files = filesIn(directory);
        for (int i = 1; i < files.size() - 1; i++) {
            Files.delete(directory.resolve(files.get(i).toString()));
        }
        leaveInterrupt();
    }

    private void write(boolean syncs) throws IOException {
        Path file = directory.resolve(Integer.toString(++lastFile));
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            out.write(ByteBuffer.wrap(committed));
            if (syncs) {
                out.force(true);
            }
        } catch (IOException e) {
            throw new IOException("careless: the store has no answer to a full disk", e);
        }
    }

    @Override
    public void close() {
        requireOpen();
        traps.open.remove(this);
        history.require(writers == 0, "a store is closed before its writers are released");
        Traps.spring(traps.inClose);
    }
}
