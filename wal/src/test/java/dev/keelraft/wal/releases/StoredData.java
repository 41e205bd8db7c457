package dev.keelraft.wal.releases;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveStructSparse;
import org.tukaani.xz.XZInputStream;

/** The data that the releases have stored, in {@code .ci/compat}. */
final class StoredData {
    private static final Path ROOT = Path.of("../.ci/compat");
    private static final int PAGE_BYTES = 4096;

    private StoredData() {}

    static List<String> releases() throws IOException {
        try (Stream<Path> files = Files.list(ROOT)) {
            return files.filter(Files::isDirectory)
                    .map(file -> ROOT.relativize(file).toString())
                    .sorted()
                    .toList();
        }
    }

    /** Returns what {@link LogContents} has printed with the jars of the release. */
    static List<String> expectedLogs(String release) throws IOException {
        return Files.readAllLines(ROOT.resolve(release).resolve("logs.txt"));
    }

    /** Unpacks the files whose names begin with the prefix, from all archives of the release. */
    static void unpack(String release, String prefix, Path folder) throws IOException {
        try (DirectoryStream<Path> archives = Files.newDirectoryStream(ROOT.resolve(release), "*.tar.xz")) {
            for (Path archive : archives) {
                unpackArchive(archive, prefix, folder);
            }
        }
    }

    private static void unpackArchive(Path archive, String prefix, Path folder) throws IOException {
        try (InputStream file = new BufferedInputStream(Files.newInputStream(archive));
                TarArchiveInputStream tar = new TarArchiveInputStream(new XZInputStream(file))) {
            for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                Path target = folder.resolve(entry.getName());
                if (!entry.getName().startsWith(prefix)) {
                    tar.skipNBytes(entry.getRealSize());
                } else if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    unpackFile(tar, entry, target);
                }
            }
        }
    }

    /* The segments have gigabytes of holes. The stream skips a hole at once, but would read it byte by byte. */
    private static void unpackFile(InputStream tar, TarArchiveEntry entry, Path target) throws IOException {
        List<TarArchiveStructSparse> extents = entry.isSparse()
                ? entry.getOrderedSparseHeaders()
                : List.of(new TarArchiveStructSparse(0, entry.getSize()));
        try (RandomAccessFile file = new RandomAccessFile(target.toFile(), "rw")) {
            long position = 0;
            for (TarArchiveStructSparse extent : extents) {
                tar.skipNBytes(extent.getOffset() - position);
                position = extent.getOffset() + extent.getNumbytes();
                copyNonZeroPages(tar, file, extent.getOffset(), position);
            }
            file.setLength(entry.getRealSize());
        }
    }

    /* The archives before 0.5.0 have zeros in place of holes. */
    private static void copyNonZeroPages(InputStream tar, RandomAccessFile file, long start, long end)
            throws IOException {
        byte[] zeros = new byte[PAGE_BYTES];
        byte[] page = new byte[PAGE_BYTES];
        for (long position = start; position < end; position += PAGE_BYTES) {
            int bytes = tar.readNBytes(page, 0, (int) Math.min(PAGE_BYTES, end - position));
            if (!Arrays.equals(page, 0, bytes, zeros, 0, bytes)) {
                file.seek(position);
                file.write(page, 0, bytes);
            }
        }
    }
}
