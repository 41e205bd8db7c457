package dev.keelraft.host;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** A count of commands in one file, with the rows of the host. It notes its calls. */
public final class ScriptedStore implements DiskStateMachine {
    /** What the stores of one member share. */
    public static final class Script {
        public final List<String> calls = new CopyOnWriteArrayList<>();

        /** Runs before the call with this name. */
        public final Map<String, Action> before = new ConcurrentHashMap<>();

        public ScriptedStore open(Path directory) throws IOException {
            return new ScriptedStore(this, directory);
        }

        long count(String call) {
            return calls.stream().filter(call::equals).count();
        }
    }

    public interface Action {
        void run() throws IOException;
    }

    private final Script script;
    private final Path file;
    private final TreeMap<Integer, byte[]> rows = new TreeMap<>();
    private int count;

    private ScriptedStore(Script script, Path directory) throws IOException {
        this.script = script;
        this.file = directory.resolve("count");
        call("open");
        if (Files.exists(file)) {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)));
            count = in.readInt();
            while (in.available() > 0) {
                rows.put(in.readInt(), in.readNBytes(in.readInt()));
            }
        }
    }

    private void call(String name) throws IOException {
        script.calls.add(name);
        script.before.getOrDefault(name, () -> {}).run();
    }

    int count() {
        return count;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        count++;
        try {
            call("apply");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteBuffer.allocate(Integer.BYTES).putInt(count).array();
    }

    @Override
    public Map<Integer, byte[]> hostRows() {
        return rows;
    }

    @Override
    public void commit(Map<Integer, byte[]> changed) throws IOException {
        call("commit");
        rows.putAll(changed);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(count);
        for (Map.Entry<Integer, byte[]> row : rows.entrySet()) {
            out.writeInt(row.getKey());
            out.writeInt(row.getValue().length);
            out.write(row.getValue());
        }
        Files.write(file, bytes.toByteArray());
    }

    @Override
    public void sync() throws IOException {
        call("sync");
    }

    @Override
    public void close() throws IOException {
        call("close");
    }

    @Override
    public SnapshotWriter snapshot() {
        int copy = count;
        return new SnapshotWriter() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                call("write");
                new DataOutputStream(out).writeInt(copy);
            }

            @Override
            public void release() {
                script.calls.add("release");
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        call("restore");
        count = new DataInputStream(in).readInt();
    }
}
