package dev.keelraft.wal.testkit;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import org.jspecify.annotations.Nullable;

/** Reports the type of the file system, from which the log decides whether to gather frames and to reuse files. */
final class MemoryStore extends FileStore {
    private final String type;

    MemoryStore(String type) {
        this.type = type;
    }

    @Override
    public String name() {
        return "keel-memory";
    }

    @Override
    public String type() {
        return type;
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public long getTotalSpace() throws IOException {
        throw unknownSpace();
    }

    /** Gives no warning of a full disk, like a file system with quotas. */
    @Override
    public long getUsableSpace() {
        return Long.MAX_VALUE;
    }

    @Override
    public long getUnallocatedSpace() throws IOException {
        throw unknownSpace();
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> view) {
        return view == BasicFileAttributeView.class;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
        return name.equals("basic");
    }

    @Override
    public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> view) {
        return null;
    }

    @Override
    public Object getAttribute(String attribute) {
        throw MemoryProvider.unsupported("attributes by name");
    }

    private static IOException unknownSpace() {
        return new IOException("the simulated disk does not report its space");
    }
}
