package dev.keelraft.simulator;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The files of a directory at one moment.
 *
 * @param files by their paths in the directory. That of a directory ends with a slash
 */
record Image(TreeMap<String, byte[]> files) {
    /** A store may have threads of its own, so the files are read until they are twice the same. */
    private static final int MOST_ATTEMPTS = 100;

    static Image of(Path directory) {
        Optional<Image> before = Optional.empty();
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            Optional<Image> now = read(directory);
            if (now.isPresent()
                    && before.isPresent()
                    && now.get().changesSince(before.get()).isEmpty()) {
                return now.get();
            }
            before = now;
        }
        throw new Problem(
                "the files of a store cannot be copied", "they change all the time, or cannot be read: " + directory);
    }

    private static Optional<Image> read(Path directory) {
        TreeMap<String, byte[]> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path path : all.skip(1).toList()) {
                boolean isDirectory = Files.isDirectory(path);
                files.put(
                        directory.relativize(path) + (isDirectory ? "/" : ""),
                        isDirectory ? new byte[0] : StoreFile.read(path));
            }
            return Optional.of(new Image(files));
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }

    /** Returns the files that were made, changed or deleted. */
    List<String> changesSince(Image before) {
        return Stream.concat(files.keySet().stream(), before.files.keySet().stream())
                .distinct()
                .filter(name -> !Arrays.equals(files.get(name), before.files.get(name)))
                .toList();
    }

    /** Returns these files, but one of them as it is in another image. */
    Image with(String name, Image other) {
        TreeMap<String, byte[]> mixed = new TreeMap<>(files);
        mixed.compute(name, (any, old) -> other.files.get(name));
        return new Image(mixed);
    }

    /** Replaces a directory by this image. */
    void writeTo(Path directory) throws IOException {
        delete(directory);
        Files.createDirectories(directory);
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            Path path = directory.resolve(file.getKey());
            if (file.getKey().endsWith("/")) {
                Files.createDirectories(path);
            } else {
                Files.createDirectories(requireNonNull(path.getParent()));
                Files.write(path, file.getValue());
            }
        }
    }

    static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> all = Files.walk(directory)) {
                for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }
}
