package dev.keelraft.wal.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A file layer that passes each call to another layer. A subclass changes some of the calls. */
public abstract class ForwardingFiles implements FileLayer {
    private final FileLayer files;

    protected ForwardingFiles(FileLayer files) {
        this.files = files;
    }

    @Override
    public boolean exists(Path path) {
        return files.exists(path);
    }

    @Override
    public boolean isLinked(Path path) throws IOException {
        return files.isLinked(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return files.list(directory);
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        files.createDirectory(directory);
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        return files.create(file);
    }

    @Override
    public OpenFile open(Path file) throws IOException {
        return files.open(file);
    }

    @Override
    public OpenFile openToRead(Path file) throws IOException {
        return files.openToRead(file);
    }

    @Override
    public OpenFile openDirectory(Path directory) throws IOException {
        return files.openDirectory(directory);
    }

    @Override
    public boolean sharesBlocks(Path directory) {
        return files.sharesBlocks(directory);
    }

    @Override
    public long usableBytes(Path directory) {
        return files.usableBytes(directory);
    }

    @Override
    public boolean overwritesInPlace(Path directory) {
        return files.overwritesInPlace(directory);
    }

    @Override
    public FileStamp stamp(Path file) throws IOException {
        return files.stamp(file);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        files.rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        files.delete(path);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        files.syncDirectory(directory);
    }

    @Override
    public @Nullable HeldLock lock(Path file) throws IOException {
        return files.lock(file);
    }
}
