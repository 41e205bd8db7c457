package dev.keelraft.wal.internal.space;

import dev.keelraft.wal.files.OpenFile;
import java.nio.file.Path;

/** A file that is no segment yet. It reads as zeros, unless it is reused. Its claimed bytes have their disk space. */
public record NextFile(
        Path path, OpenFile file, long bytes, long claimedBytes, boolean isReused, boolean wasPrepared) {}
