package dev.keelraft.example.kv;

import java.util.function.Consumer;

/**
 * What a member remembers of the past. The state has the keys at its newest revision only. For an older one, the newer changes are taken
 * back.
 */
public interface Past {
    /** Remembers nothing: each older revision counts as compacted. */
    Past FORGOTTEN = (from, to, consumer) -> {
        throw new RefusedException(EtcdError.COMPACTED);
    };

    /**
     * Passes the changes of some revisions to a consumer, the oldest first.
     *
     * @param to the last revision, inclusive
     * @throws RefusedException with {@link EtcdError#COMPACTED} if some of them are forgotten
     */
    void forEachChange(long from, long to, Consumer<Change> consumer) throws RefusedException;
}
