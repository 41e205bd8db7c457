package dev.keelraft.wal;

import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Random;

/** A disk in memory for a log and its snapshot files. It is in this package because it needs the log's file layer. */
public final class VolatileDisk {
    private final MemoryFiles files = new MemoryFiles();
    private final Path data = new MemoryFileSystem(files).getPath("/data");
    private final Random random;

    public VolatileDisk(Random random) {
        this.random = random;
    }

    /** Opens the log, or creates it. */
    public Wal open(long member) {
        WalOptions options = WalOptions.defaults()
                .withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES)
                .withRandom(random)
                .withClock(InstantSource.fixed(Instant.EPOCH));
        LogOpener opener = new LogOpener(files, data, new WalIdentity(1, member), options);
        return files.exists(Layout.in(data).raft()) ? opener.open() : opener.create();
    }

    /** Loses power at the n-th changing operation from now. */
    public void powerOffIn(int operations) {
        files.powerOffAt(files.operations() + operations, random);
    }

    public boolean isOff() {
        return files.isOff();
    }

    /** Loses or tears a random part of what was not synced, and turns the power on again. */
    public void crash() {
        files.crash(random, MemoryFiles.Damage.TORN);
        files.powerOffAt(0, random);
    }
}
