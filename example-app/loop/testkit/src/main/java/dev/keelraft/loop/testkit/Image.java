package dev.keelraft.loop.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The files of a database's folder at one moment, by their relative paths: what a crash leaves. */
record Image(Map<Path, byte[]> files) {
    static final Image EMPTY = new Image(Map.of());

    /** SQLite rebuilds its shared memory at an open. */
    static Image of(Path folder) throws IOException {
        Map<Path, byte[]> files = new HashMap<>();
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                if (!file.toString().endsWith("-shm")) {
                    files.put(folder.relativize(file), Files.readAllBytes(file));
                }
            }
        }
        return new Image(files);
    }

    Path writeTo(Path folder) throws IOException {
        for (Map.Entry<Path, byte[]> file : files.entrySet()) {
            Path path = folder.resolve(file.getKey());
            Files.createDirectories(path.resolveSibling(""));
            Files.write(path, file.getValue());
        }
        return folder;
    }

    /** Returns a moment before a later image, if that has only appended to one file. Of other changes, the order is unknown. */
    Optional<Image> tornBefore(Image later, RandomGenerator random) {
        List<Map.Entry<Path, byte[]>> changed = later.files.entrySet().stream()
                .filter(file -> !Arrays.equals(file.getValue(), files.get(file.getKey())))
                .toList();
        if (changed.size() != 1 || !later.files.keySet().equals(files.keySet())) {
            return Optional.empty();
        }
        byte[] whole = changed.getFirst().getValue();
        byte[] start = files.getOrDefault(changed.getFirst().getKey(), whole);
        if (Arrays.mismatch(start, whole) != start.length) {
            return Optional.empty();
        }
        Map<Path, byte[]> torn = new HashMap<>(files);
        torn.put(changed.getFirst().getKey(), Arrays.copyOf(whole, random.nextInt(start.length, whole.length)));
        return Optional.of(new Image(torn));
    }
}
