package dev.keelraft.proto;

/**
 * The limits for what a decoder accepts from other members. Each limit is checked before the memory that it bounds is
 * allocated. If a message exceeds a limit, decoding fails with {@link MalformedMessageException.Reason#TOO_LARGE}.
 *
 * <p>All members of a group need limits that fit the largest message that any of them sends. A follower that refuses its
 * leader's append never catches up.
 *
 * @param maxMessageBytes the maximum length of one encoded message, or of any other value that is decoded. All its payloads
 *     together take no more memory than this
 * @param maxEntries the maximum number of entries in one message. An entry of 2 bytes on the wire takes 60 to 80 bytes in
 *     memory, so the length alone does not bound the memory well
 * @param maxMembers the maximum number of ids in each list of a configuration, for the same reason
 */
public record DecodeLimits(int maxMessageBytes, int maxEntries, int maxMembers) {
    /**
     * The default limits: 64 MiB, 262,144 entries, and 1,024 members in each list.
     *
     * <p>A message with one entry of the kernel's default {@code maxEntryBytes}, 8 MiB, is far below these limits. An append
     * of 1 MiB always fits, whatever its entries are: the smallest entry that a leader sends takes 4 bytes (term and index
     * of one byte each, no payload). If you raise the kernel's {@code maxMessageBytes}, raise {@code maxEntries} to a
     * quarter of it.
     */
    public static final DecodeLimits DEFAULT = new DecodeLimits(64 << 20, 1 << 18, 1 << 10);

    /**
     * Checks the limits.
     *
     * @param maxMessageBytes at least 1
     * @param maxEntries at least 1
     * @param maxMembers at least 1
     */
    public DecodeLimits {
        if (maxMessageBytes < 1 || maxEntries < 1 || maxMembers < 1) {
            throw new IllegalArgumentException("limits must be at least 1: maxMessageBytes " + maxMessageBytes
                    + ", maxEntries " + maxEntries + ", maxMembers " + maxMembers);
        }
    }
}
