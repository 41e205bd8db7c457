package dev.keelraft.loop.example;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The directories that earlier releases have written. {@code .ci/compat/README.md} describes them. */
final class Archives {
    private Archives() {}

    static void unpack(String release, Path to) throws IOException {
        String resource = "/tickets-" + release + ".zip";
        try (ZipInputStream zip = new ZipInputStream(Archives.class.getResourceAsStream(resource))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(to.resolve(entry.getName()));
                } else {
                    Files.copy(zip, to.resolve(entry.getName()));
                }
            }
        }
    }
}
