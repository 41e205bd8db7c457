package dev.keelraft.tool;

import static dev.keelraft.tool.Programs.run;
import static dev.keelraft.tool.Programs.runs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** A real ext4 file system in a file, which can fill and lose power. Skips the test where it cannot be mounted. */
final class LoopDisk implements AutoCloseable {
    private static final String SIZE = "400M";

    private final Path directory;
    private final Path image;
    private final Path filler;

    LoopDisk(Path directory) throws IOException {
        this.directory = Files.createDirectory(directory);
        this.image = Path.of(directory + ".image");
        this.filler = directory.resolve("filler");
        assumeTrue(
                runs("mkfs.ext4", "-q", "-m0", "-b4096", image, SIZE) && mounts(),
                "only root on Linux may mount a small disk");
    }

    private boolean mounts() {
        return runs("mount", "-o", "loop,noinit_itable", image, directory);
    }

    /* The first program is fast, and the second takes the last blocks. */
    void fill() {
        assertThat(runs("fallocate", "-l", SIZE, filler)).isFalse();
        assertThat(runs(
                        "dd",
                        "if=/dev/zero",
                        "of=" + filler,
                        "bs=4k",
                        "count=" + SIZE,
                        "iflag=count_bytes",
                        "oflag=append",
                        "conv=notrunc"))
                .isFalse();
    }

    void free() throws IOException {
        Files.delete(filler);
    }

    /** Drops all that is only in the page cache, and so not in the image. No process may use the disk. */
    void losePower() throws IOException {
        Path copy = Path.of(image + ".copy");
        // The system may write pages back meanwhile, and the copy must be of one moment.
        do {
            run("cp", "--sparse=always", image, copy);
        } while (!runs("cmp", "--silent", image, copy));
        run("umount", "--lazy", directory);
        Files.move(copy, image, StandardCopyOption.REPLACE_EXISTING);
        assertThat(mounts()).isTrue();
    }

    @Override
    public void close() {
        run("umount", "--lazy", directory);
    }
}
