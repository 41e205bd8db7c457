package dev.keelraft.loop;

import dev.keelraft.wal.SnapshotFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/** Checks the snapshot file that a start has not read, a part in each step. A new snapshot then replaces it before a start needs it. */
final class SnapshotScrub {
    private static final int STEP_BYTES = 1 << 20;

    private final CRC32C crc = new CRC32C();
    private final Retained.Kept snapshot;
    private final Jobs jobs;
    private final Consumer<String> damaged;
    private long offset;

    /** Also true after the last step. */
    private boolean isBusy;

    SnapshotScrub(Retained.Kept snapshot, Jobs jobs, Consumer<String> damaged) {
        this.snapshot = snapshot;
        this.jobs = jobs;
        this.damaged = damaged;
    }

    void step() {
        if (!isBusy) {
            isBusy = true;
            jobs.onDisk(this::read);
        }
    }

    private void read() {
        SnapshotFile file = snapshot.use().file();
        try (InputStream in = Files.newInputStream(snapshot.use().uncheckedPath())) {
            in.skipNBytes(offset);
            crc.update(in.readNBytes(STEP_BYTES));
            offset += STEP_BYTES;
            if (offset < file.bytes()) {
                jobs.onLoop(() -> isBusy = false);
            } else if ((int) crc.getValue() != file.crc32c()) {
                throw new IOException("the file is damaged");
            }
        } catch (IOException e) { // A later snapshot may have replaced the file.
            jobs.onLoop(() -> damaged.accept(e.toString()));
        }
    }
}
