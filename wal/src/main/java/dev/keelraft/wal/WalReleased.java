package dev.keelraft.wal;

/**
 * A {@link WalReader} was asked for an entry that the log has released, or that a leader's snapshot has replaced. The log and
 * the reader stay usable. The consumer has missed entries: let it begin again from a state, or accept the gap.
 */
public final class WalReleased extends WalException {
    private static final long serialVersionUID = 1L;

    private final long firstIndex;

    WalReleased(long group, long index, long firstIndex) {
        super(
                "entry " + index + " of group " + Long.toUnsignedString(group) + " is released, and the log begins at "
                        + firstIndex + ". Nothing was changed. Continue there, or release entries later.",
                null);
        this.firstIndex = firstIndex;
    }

    /** Returns the first index that the log still had. */
    public long firstIndex() {
        return firstIndex;
    }
}
