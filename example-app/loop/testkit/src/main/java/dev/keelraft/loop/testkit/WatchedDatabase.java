package dev.keelraft.loop.testkit;

import dev.keelraft.loop.Database;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * Stands between the loop and a user's database for one process. The loop's commands are the numbers of those in the {@link Model}.
 * It compares each result and each restored state, and collects what a crash can leave.
 */
final class WatchedDatabase implements Database {
    private static final int TORN_IMAGES = 3;

    /** Of moments between two calls. */
    final List<Image> earlier = new ArrayList<>();

    /** Of moments in and after the last batch. */
    final List<Image> last = new ArrayList<>();

    final List<Capture> openCaptures = new ArrayList<>();

    /** The batch with this many commands is the last one. */
    int crashCount = Integer.MAX_VALUE;

    int count;
    byte[] lastPosition;
    private final Database database;
    private final Path folder;
    private final Model model;
    private final RandomGenerator random;

    /** The number of commands at each position since the last clear. */
    private final Map<ByteBuffer, Integer> counts;

    WatchedDatabase(
            Database database, Path folder, Model model, Map<ByteBuffer, Integer> counts, RandomGenerator random)
            throws Exception {
        this.database = database;
        this.folder = folder;
        this.model = model;
        this.counts = counts;
        this.random = random;
        lastPosition =
                Objects.requireNonNullElse(database.position(), new byte[0]).clone();
        count = counts.getOrDefault(ByteBuffer.wrap(lastPosition), 0);
    }

    static void require(boolean holds, String problem) {
        if (!holds) {
            throw new AssertionError(problem);
        }
    }

    @Override
    public byte[] position() throws Exception {
        return database.position();
    }

    @Override
    public List<byte[]> apply(List<Command> numbers, byte[] position) throws Exception {
        int first = count;
        for (Command number : numbers) {
            require(ByteBuffer.wrap(number.bytes()).getInt() == count++, "the loop repeats or skips a command");
        }
        counts.put(ByteBuffer.wrap(position), count);
        lastPosition = position;
        boolean isLast = count >= crashCount;
        Image before = isLast || random.nextInt(3) == 0 ? Image.of(folder) : Image.EMPTY;
        earlier.add(before);
        List<byte[]> results = database.apply(batch(first, isLast), position.clone());
        for (int i = 0; results != null && i < numbers.size() && i < results.size(); i++) {
            require(
                    model.hasResult(first + i, results.get(i)),
                    "command " + (first + i + 1)
                            + " has another result than in the first run. It must see the changes of its batch,"
                            + " and depend on no clock, no query, and nothing that a capture lacks or clear() leaves, such as a sequence");
        }
        if (isLast) {
            Image after = Image.of(folder);
            for (int i = 0; i < TORN_IMAGES; i++) {
                before.tornBefore(after, random).ifPresent(last::add);
            }
            last.add(after);
        }
        return results;
    }

    /** The last batch takes an image when the database reaches its last command. */
    private List<Command> batch(int first, boolean isLast) {
        return new AbstractList<>() {
            @Override
            public Command get(int i) {
                if (isLast && i == size() - 1 && last.isEmpty()) {
                    try {
                        last.add(Image.of(folder));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
                return model.command(first + i);
            }

            @Override
            public int size() {
                return count - first;
            }
        };
    }

    @Override
    public byte[] query(byte[] question) throws Exception {
        return database.query(question);
    }

    @Override
    public Capture capture() throws Exception {
        int captured = count;
        Capture capture = database.capture();
        openCaptures.add(capture);
        return new Capture() {
            @Override
            public void writeTo(OutputStream snapshot) throws Exception {
                new DataOutputStream(snapshot).writeInt(captured);
                capture.writeTo(snapshot);
            }

            @Override
            public void close() throws Exception {
                openCaptures.remove(capture);
                capture.close();
            }
        };
    }

    @Override
    public void clear() throws Exception {
        counts.clear();
        count = 0;
        database.clear();
        require(model.isAfter(0, database), "clear() has left a part of the state");
        earlier.add(Image.of(folder));
    }

    @Override
    public void restore(InputStream snapshot) throws Exception {
        count = new DataInputStream(snapshot).readInt();
        database.restore(snapshot);
        require(
                model.isAfter(count, database),
                "restore() gives another state than capture() has had: pin the state in capture(), and write all of it");
    }
}
