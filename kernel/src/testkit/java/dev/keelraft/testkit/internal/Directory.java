package dev.keelraft.testkit.internal;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The names of a directory: those that programs see, and those that would survive a power loss. */
public final class Directory implements Node {
    private final TreeMap<String, Node> cache = new TreeMap<>();
    private final TreeMap<String, Node> disk = new TreeMap<>();
    private final List<Change> unsynced = new ArrayList<>();

    /** Returns the directory at a path from this one. */
    public Directory directory(Path path) throws IOException {
        Directory directory = this;
        for (Path name : path) {
            if (!(directory.cache.get(name.toString()) instanceof Directory child)) {
                throw new NoSuchFileException(path.toString());
            }
            directory = child;
        }
        return directory;
    }

    public Directory parent(Path path) throws IOException {
        Path parent = path.getParent();
        return parent == null ? this : directory(parent);
    }

    public static String name(Path path) {
        Path name = path.getFileName();
        return name == null ? "" : name.toString();
    }

    /** Returns the names that programs see, in order. */
    public List<String> names() {
        return new ArrayList<>(cache.keySet());
    }

    /** Returns what programs see under a name, or null. */
    public @Nullable Node find(String name) {
        return cache.get(name);
    }

    /** Adds or replaces a name, on the disk and in the cache. */
    public void put(String name, Node node) {
        cache.put(name, node);
        disk.put(name, node);
    }

    /** Removes a name, on the disk and in the cache. */
    public void remove(String name) {
        cache.remove(name);
        disk.remove(name);
    }

    public Node get(Path path) throws IOException {
        Node node = cache.get(name(path));
        if (node == null) {
            throw new NoSuchFileException(path.toString());
        }
        return node;
    }

    public void change(Change change) {
        change.applyTo(cache);
        unsynced.add(change);
    }

    public void sync() {
        disk.clear();
        disk.putAll(cache);
        unsynced.clear();
    }

    /* Syncs a random part of the changes. Returns whether any change was left out. */
    public boolean syncSome(Random random) {
        unsynced.removeIf(change -> {
            boolean done = random.nextBoolean();
            if (done) {
                change.applyTo(disk);
            }
            return done;
        });
        return !unsynced.isEmpty();
    }

    public int unsyncedSectors() {
        int sum = 0;
        for (Node node : cache.values()) {
            sum += node instanceof Directory directory ? directory.unsyncedSectors() : ((Inode) node).unsyncedSectors();
        }
        return sum;
    }

    public void crash(PowerLoss loss) {
        for (Change change : unsynced) {
            if (loss.keepsChange()) {
                change.applyTo(disk);
            }
        }
        unsynced.clear();
        cache.clear();
        cache.putAll(disk);
        for (Node node : disk.values()) {
            if (node instanceof Directory directory) {
                directory.crash(loss);
            } else {
                ((Inode) node).crash(loss);
            }
        }
    }

    public long bytes() {
        long sum = 0;
        for (Node node : cache.values()) {
            sum += node instanceof Directory directory ? directory.bytes() : ((Inode) node).usedBytes();
        }
        return sum;
    }

    public void copyInto(Directory copy, IdentityHashMap<Node, Node> copies) {
        cache.forEach((name, node) -> copy.cache.put(name, copyOf(node, copies)));
        disk.forEach((name, node) -> copy.disk.put(name, copyOf(node, copies)));
        for (Change change : unsynced) {
            copy.unsynced.add(new Change(change.removed(), change.added(), copyOf(change.node(), copies)));
        }
    }

    private static Node copyOf(Node node, IdentityHashMap<Node, Node> copies) {
        Node known = copies.get(node);
        if (known != null) {
            return known;
        }
        if (node instanceof Directory directory) {
            Directory copy = new Directory();
            copies.put(node, copy);
            directory.copyInto(copy, copies);
            return copy;
        }
        Inode copy = ((Inode) node).copy();
        copies.put(node, copy);
        return copy;
    }
}
