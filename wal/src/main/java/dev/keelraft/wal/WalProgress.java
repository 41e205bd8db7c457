package dev.keelraft.wal;

/** Receives the progress of a long read of the log. */
@FunctionalInterface
public interface WalProgress {
    /** Ignores the progress. */
    WalProgress NONE = (readBytes, totalBytes) -> {};

    /**
     * Reports that more bytes were read. This method is called after each read of at most 1 MiB, on the thread that
     * reads.
     *
     * @param readBytes how many bytes were read so far. Data that looks damaged is read twice, so this may be more than
     *     the total
     * @param totalBytes how many bytes there seemed to be when the reading began
     */
    void read(long readBytes, long totalBytes);
}
