package dev.keelraft.multiraft.internal.disk;

import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.files.CaptureOutput;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Connects the user's code with the files of snapshots, on any thread. Each stream shows its progress to the
 * {@link Watchdog}, and fails when the process closes. It remembers a failure of its file, which the user's code may wrap or
 * swallow.
 */
public final class CopyStreams {
    private static final int BUFFER_BYTES = 64 << 10;

    public interface Decoder<T> {
        T decode(InputStream in) throws IOException;
    }

    /** The user's code has thrown, although its file has not. */
    static final class StateFailure extends IOException {
        private static final long serialVersionUID = 1;

        final long group;

        StateFailure(String problem, long group, Exception cause) {
            super(problem + " of " + Ids.nameOf(group) + ": " + cause, cause);
            this.group = group;
        }
    }

    private final Watchdog watchdog;
    /** The group of each running {@link #write}. */
    private final Map<Watchdog.Watch, Long> writers = new ConcurrentHashMap<>();

    private volatile boolean hasEnded;

    CopyStreams(Watchdog watchdog) {
        this.watchdog = watchdog;
    }

    /** Lets each further read and write fail. */
    public void end() {
        hasEnded = true;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /** Writes a capture to a file, and closes the capture. */
    public SnapshotFile write(long group, StateMachine.Capture capture, Path file) throws IOException {
        Watchdog.Watch watch = watchdog.watch("Capture.writeTo", group);
        Guard guard = new Guard(watch);
        writers.put(watch, group);
        try (watch;
                capture;
                OutputStream out = guard.create(file)) {
            capture.writeTo(out);
        } catch (Exception e) {
            guard.checkFile();
            throw new StateFailure("failed capture", group, e);
        } finally {
            writers.remove(watch);
        }
        guard.checkFile();
        return new SnapshotFile(String.valueOf(file.getFileName()), Files.size(file), (int) guard.written.getValue());
    }

    /** Returns whether a capture of a group has written no byte for so long. Only the loop may call this. */
    public boolean writesNothing(long group, int timeouts) {
        return writers.entrySet().stream()
                .anyMatch(each -> each.getValue() == group && each.getKey().isIdleFor(timeouts));
    }

    /** Passes a file to the user's method with this name. */
    public <T> T read(String method, long group, Path file, Decoder<T> decoder) throws IOException {
        Watchdog.Watch watch = watchdog.watch(method, group);
        Guard guard = new Guard(watch);
        T result;
        try (watch;
                InputStream in = guard.open(file)) {
            result = decoder.decode(in);
        } catch (Exception e) {
            guard.checkFile();
            throw new StateFailure("unreadable snapshot", group, e);
        }
        guard.checkFile();
        return result;
    }

    /** Checks and decodes a file that has arrived. */
    public SnapshotFile decode(String method, Offer offer, Path path, Decoder<?> decoder) throws IOException {
        SnapshotFile file = describe(offer.group(), path);
        if (file.bytes() != offer.bytes() || file.crc32c() != offer.checksum()) {
            throw new IOException(
                    "the snapshot of " + Ids.nameOf(offer.group()) + " was damaged on its way, or at its sender");
        }
        read(method, offer.group(), path, decoder);
        return file;
    }

    /** Reads a whole file for its length and its checksum. */
    SnapshotFile describe(long group, Path file) throws IOException {
        CRC32C checksum = new CRC32C();
        long bytes = read(
                "the check of a snapshot",
                group,
                file,
                in -> new CheckedInputStream(in, checksum).transferTo(OutputStream.nullOutputStream()));
        return new SnapshotFile(String.valueOf(file.getFileName()), bytes, (int) checksum.getValue());
    }

    /** Begins to watch a file that a transport writes. */
    public Guard arrival(long group) {
        return new Guard(watchdog.watch("the arrival of a snapshot", group));
    }

    /** The stream of one file. It also fails after the close of its watch. */
    public final class Guard {
        public final Watchdog.Watch watch;
        private final CRC32C written = new CRC32C();
        private @Nullable IOException failure;

        private Guard(Watchdog.Watch watch) {
            this.watch = watch;
        }

        public Optional<IOException> failure() {
            return Optional.ofNullable(failure);
        }

        private void checkFile() throws IOException {
            if (failure != null) {
                throw failure;
            }
        }

        private void beforeUse() throws IOException {
            if (failure != null) {
                throw new IOException(failure);
            } else if (hasEnded || watch.isClosed()) {
                throw fail(new IOException(hasEnded ? "the process is closing" : "this copy has ended"));
            }
            watch.progress();
        }

        private IOException fail(IOException cause) {
            failure = failure == null ? cause : failure;
            return cause;
        }

        public OutputStream create(Path file) throws IOException {
            beforeUse();
            try {
                return new Output(new CheckedOutputStream(SteadyOutput.create(file), written));
            } catch (IOException e) {
                throw fail(e);
            }
        }

        private InputStream open(Path file) throws IOException {
            beforeUse();
            try {
                return new Input(Files.newInputStream(file));
            } catch (IOException e) {
                throw fail(e);
            }
        }

        private final class Output extends OutputStream {
            private final OutputStream file;
            private boolean isClosed;

            Output(OutputStream file) {
                this.file = new CaptureOutput(file);
            }

            private void beforeWrite() throws IOException {
                if (isClosed) {
                    throw new IOException("the stream is closed");
                }
                beforeUse();
            }

            @Override
            public void write(int value) throws IOException {
                beforeWrite();
                try {
                    file.write(value);
                } catch (IOException e) {
                    throw fail(e);
                }
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                beforeWrite();
                try {
                    file.write(bytes, offset, length);
                } catch (IOException e) {
                    throw fail(e);
                }
            }

            @Override
            public void close() throws IOException {
                isClosed = true;
                try {
                    file.close();
                } catch (IOException e) {
                    throw fail(e);
                }
            }
        }

        /** The superclass locks, because a state may read whole records from several threads. A second lock would double that cost. */
        @SuppressWarnings("UnsynchronizedOverridesSynchronized")
        private final class Input extends BufferedInputStream {
            Input(InputStream file) {
                super(file, BUFFER_BYTES);
            }

            @Override
            public int read() throws IOException {
                beforeUse();
                try {
                    return super.read();
                } catch (IOException e) {
                    throw failUnlessClosed(e);
                }
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                beforeUse();
                try {
                    return super.read(bytes, offset, length);
                } catch (IOException e) {
                    throw failUnlessClosed(e);
                }
            }

            private IOException failUnlessClosed(IOException cause) {
                return buf == null ? cause : fail(cause);
            }
        }
    }
}
