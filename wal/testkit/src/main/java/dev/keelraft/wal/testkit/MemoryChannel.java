package dev.keelraft.wal.testkit;

import dev.keelraft.testkit.internal.Inode;
import dev.keelraft.testkit.internal.Node;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/** An open file or directory of a {@link Device}. It is closed when its process ends. */
final class MemoryChannel extends FileChannel {
    private final Device device;
    private final Node node;
    private final Set<? extends OpenOption> options;
    private final int process;
    private long position;

    MemoryChannel(Device device, Node node, Set<? extends OpenOption> options) {
        this.device = device;
        this.node = node;
        this.options = Set.copyOf(options);
        this.process = device.process();
    }

    static boolean writes(Set<? extends OpenOption> options) {
        return options.contains(StandardOpenOption.WRITE) || options.contains(StandardOpenOption.APPEND);
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int count = read(into, position);
        position += Math.max(0, count);
        return count;
    }

    @Override
    public int read(ByteBuffer into, long from) throws IOException {
        Inode file = file();
        device.read();
        return from >= file.bytes() ? -1 : file.read(into, from);
    }

    @Override
    public long read(ByteBuffer[] into, int offset, int length) throws IOException {
        if (position >= size()) {
            return -1;
        }
        long start = position;
        for (int i = offset; i < offset + length; i++) {
            read(into[i]);
        }
        return position - start;
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
        if (options.contains(StandardOpenOption.APPEND)) {
            position = size();
        }
        int count = write(from, position);
        position += count;
        return count;
    }

    @Override
    public int write(ByteBuffer from, long to) throws IOException {
        int count = from.remaining();
        device.write(writableFile(), from, to);
        if (options.contains(StandardOpenOption.SYNC) || options.contains(StandardOpenOption.DSYNC)) {
            force(true);
        }
        return count;
    }

    @Override
    public long write(ByteBuffer[] from, int offset, int length) throws IOException {
        long count = 0;
        for (int i = offset; i < offset + length; i++) {
            count += write(from[i]);
        }
        return count;
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public FileChannel position(long newPosition) {
        position = newPosition;
        return this;
    }

    @Override
    public long size() throws IOException {
        return file().bytes();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        Inode file = writableFile();
        if (size < file.bytes()) {
            device.change(() -> file.truncate((int) size));
        }
        return position(Math.min(position, size));
    }

    @Override
    public void force(boolean metadata) throws IOException {
        checkOpen();
        device.sync(node);
    }

    @Override
    public long transferTo(long from, long count, WritableByteChannel target) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(count, size()));
        read(bytes, from);
        return target.write(bytes.flip());
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long to, long count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(count, 1 << 16));
        return source.read(bytes) <= 0 ? 0 : write(bytes.flip(), to);
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long from, long size) {
        throw MemoryProvider.unsupported("mapped files");
    }

    @Override
    public FileLock lock(long from, long size, boolean shared) throws IOException {
        return tryLock(from, size, shared);
    }

    /** Grants the lock, because no other process runs on the disk. */
    @Override
    public FileLock tryLock(long from, long size, boolean shared) throws IOException {
        checkOpen();
        return new FileLock(this, from, size, shared) {
            private boolean released;

            @Override
            public boolean isValid() {
                return !released && isOpen() && process == device.process();
            }

            @Override
            public void release() {
                released = true;
            }
        };
    }

    @Override
    protected void implCloseChannel() {}

    private Inode writableFile() throws IOException {
        if (!writes(options)) {
            throw new NonWritableChannelException();
        }
        return file();
    }

    private Inode file() throws IOException {
        checkOpen();
        if (node instanceof Inode file) {
            return file;
        }
        throw new IOException("Is a directory");
    }

    private void checkOpen() throws IOException {
        if (!isOpen() || process != device.process()) {
            throw new ClosedChannelException();
        }
    }
}
