package dev.keelraft.wal.testkit;

import dev.keelraft.testkit.internal.Change;
import dev.keelraft.testkit.internal.Directory;
import dev.keelraft.testkit.internal.Inode;
import dev.keelraft.testkit.internal.Node;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/** The operations of {@code java.nio.file} on a {@link Device}. */
final class MemoryProvider extends FileSystemProvider {
    private final Device device;

    MemoryProvider(Device device) {
        this.device = device;
    }

    static UnsupportedOperationException unsupported(String what) {
        return new UnsupportedOperationException("the simulated disk does not support " + what);
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        if (options.contains(StandardOpenOption.DELETE_ON_CLOSE)) {
            throw unsupported("DELETE_ON_CLOSE");
        }
        boolean writes = MemoryChannel.writes(options);
        boolean creates = options.contains(StandardOpenOption.CREATE_NEW)
                || (options.contains(StandardOpenOption.CREATE) && !isPresent(path));
        if (writes && creates) {
            add(path, new Inode());
        } else {
            device.read();
        }
        FileChannel channel = new MemoryChannel(device, find(path), options);
        return writes && options.contains(StandardOpenOption.TRUNCATE_EXISTING) ? channel.truncate(0) : channel;
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return newFileChannel(path, options, attributes);
    }

    @Override
    public AsynchronousFileChannel newAsynchronousFileChannel(
            Path path,
            Set<? extends OpenOption> options,
            @Nullable ExecutorService executor,
            FileAttribute<?>... attributes)
            throws IOException {
        return new ImmediateChannel(newFileChannel(path, options, attributes));
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path path, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        device.read();
        List<Path> found = new ArrayList<>();
        for (String name : device.root().directory(path.normalize()).names()) {
            if (filter.accept(path.resolve(name))) {
                found.add(path.resolve(name));
            }
        }
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return found.iterator();
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        add(path, new Directory());
    }

    private void add(Path path, Node node) throws IOException {
        if (isPresent(path)) {
            throw new FileAlreadyExistsException(path.toString());
        }
        change(parent(path), new Change(null, name(path), node));
    }

    @Override
    public void delete(Path path) throws IOException {
        Node node = find(path);
        if (node instanceof Directory directory && !directory.names().isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        change(parent(path), new Change(name(path), null, node));
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
        Node node = find(source);
        if (parent(source) != parent(target)) {
            throw unsupported("a move between directories: " + source + " to " + target);
        }
        List<CopyOption> all = List.of(options);
        boolean replaces =
                all.contains(StandardCopyOption.ATOMIC_MOVE) || all.contains(StandardCopyOption.REPLACE_EXISTING);
        if (isPresent(target) && (!replaces || find(target) instanceof Directory)) {
            throw new FileAlreadyExistsException(target.toString());
        }
        change(parent(source), new Change(name(source), name(target), node));
    }

    private void change(Directory directory, Change change) throws IOException {
        device.change(() -> directory.change(change));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        find(path);
    }

    /* This does not count as a read: the log checks its lock by the real clock, and runs must be repeatable. */
    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        if (type != BasicFileAttributes.class) {
            throw unsupported(type.getName());
        }
        Node node = find(path);
        return type.cast(
                node instanceof Inode file
                        ? new Attributes(false, file.bytes(), FileTime.fromMillis(file.writes()), device.keyOf(node))
                        : new Attributes(true, 0, FileTime.fromMillis(0), device.keyOf(node)));
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) {
        throw unsupported("attributes by name");
    }

    private boolean isPresent(Path path) throws IOException {
        return name(path).isEmpty() || parent(path).names().contains(name(path));
    }

    private Node find(Path path) throws IOException {
        return name(path).isEmpty() ? device.root() : parent(path).get(path.normalize());
    }

    private Directory parent(Path path) throws IOException {
        return device.root().parent(path.normalize());
    }

    private static String name(Path path) {
        return Directory.name(path.normalize());
    }

    @Override
    public boolean isSameFile(Path path, Path other) {
        return path.normalize().equals(other.normalize());
    }

    @Override
    public boolean isHidden(Path path) {
        return false;
    }

    @Override
    public String getScheme() {
        return "keel-memory";
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        find(path);
        return device.store();
    }

    @Override
    public <V extends FileAttributeView> @Nullable V getFileAttributeView(
            Path path, Class<V> type, LinkOption... options) {
        return null;
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
        throw unsupported("attributes by name");
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) {
        throw unsupported("Files.copy between its files: copy from a stream");
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
        throw unsupported("URIs");
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        throw unsupported("URIs");
    }

    @Override
    public Path getPath(URI uri) {
        throw unsupported("URIs");
    }

    private record Attributes(boolean isDirectory, long size, FileTime lastModifiedTime, Object fileKey)
            implements BasicFileAttributes {
        @Override
        public FileTime lastAccessTime() {
            return lastModifiedTime;
        }

        @Override
        public FileTime creationTime() {
            return FileTime.fromMillis(0);
        }

        @Override
        public boolean isRegularFile() {
            return !isDirectory;
        }

        @Override
        public boolean isSymbolicLink() {
            return false;
        }

        @Override
        public boolean isOther() {
            return false;
        }
    }
}
