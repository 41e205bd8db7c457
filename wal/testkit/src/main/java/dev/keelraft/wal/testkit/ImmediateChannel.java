package dev.keelraft.wal.testkit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.CompletionHandler;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** The kind of channel that the log uses. Each operation is complete when its call returns. */
final class ImmediateChannel extends AsynchronousFileChannel {
    private final FileChannel file;

    private interface Operation<V> {
        V run() throws IOException;
    }

    ImmediateChannel(FileChannel file) {
        this.file = file;
    }

    @Override
    public Future<Integer> read(ByteBuffer into, long position) {
        return result(() -> file.read(into, position));
    }

    @Override
    public <A> void read(ByteBuffer into, long position, A attachment, CompletionHandler<Integer, ? super A> handler) {
        complete(() -> file.read(into, position), attachment, handler);
    }

    @Override
    public Future<Integer> write(ByteBuffer from, long position) {
        return result(() -> file.write(from, position));
    }

    @Override
    public <A> void write(ByteBuffer from, long position, A attachment, CompletionHandler<Integer, ? super A> handler) {
        complete(() -> file.write(from, position), attachment, handler);
    }

    @Override
    public Future<FileLock> lock(long position, long size, boolean shared) {
        return result(() -> file.lock(position, size, shared));
    }

    @Override
    public <A> void lock(
            long position, long size, boolean shared, A attachment, CompletionHandler<FileLock, ? super A> handler) {
        complete(() -> file.lock(position, size, shared), attachment, handler);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return file.tryLock(position, size, shared);
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public AsynchronousFileChannel truncate(long size) throws IOException {
        file.truncate(size);
        return this;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        file.force(metadata);
    }

    @Override
    public boolean isOpen() {
        return file.isOpen();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private static <V> Future<V> result(Operation<V> operation) {
        try {
            return CompletableFuture.completedFuture(operation.run());
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static <V, A> void complete(Operation<V> operation, A attachment, CompletionHandler<V, ? super A> handler) {
        try {
            handler.completed(operation.run(), attachment);
        } catch (IOException e) {
            handler.failed(e, attachment);
        }
    }
}
