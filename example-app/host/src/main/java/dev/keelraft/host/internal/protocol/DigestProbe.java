package dev.keelraft.host.internal.protocol;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The entries with which members compare their digests. The leader appends a probe, and each member answers with an
 * entry of its own. Both have the form of a registration that is too old, so they open no session.
 *
 * @param member 0 in a probe
 * @param call the index of the probe that this answers; 0 in a probe
 * @param highestVersion 0 in a probe; in an answer the highest version that the member's code knows
 * @param digest in a probe any number, if digests are wanted
 * @param detail only with a digest. In a probe where the part to hash begins; ignored in an answer
 */
public record DigestProbe(long member, long call, int highestVersion, OptionalLong digest, byte[] detail) {
    private static final byte REGISTRATION = 2;
    private static final int NAME_BYTES = 1 + 3 * Long.BYTES;
    private static final int BYTES = NAME_BYTES + 3 * Long.BYTES + Integer.BYTES;
    private static final long TOO_OLD = -1;
    private static final byte[] NO_DETAIL = {};

    /** An answer to no call: an entry without any effect. */
    public static final DigestProbe NOTHING = new DigestProbe(0, -1, 0, OptionalLong.empty());

    public DigestProbe(long member, long call, int highestVersion, OptionalLong digest) {
        this(member, call, highestVersion, digest, NO_DETAIL);
    }

    /** Returns whether the data of an entry is a call that wants digests. */
    public static boolean wantsDigests(byte[] data) {
        return decode(data)
                .filter(part -> part.isCall() && part.digest.isPresent())
                .isPresent();
    }

    /** Returns whether this is a call, and no answer. */
    public boolean isCall() {
        return call == 0;
    }

    public byte[] encode() {
        byte[] data = new byte[BYTES + (digest.isPresent() ? Long.BYTES + detail.length : 0)];
        ByteBuffer out = ByteBuffer.wrap(data)
                .put(REGISTRATION)
                .position(NAME_BYTES)
                .putLong(TOO_OLD)
                .putLong(member)
                .putLong(call)
                .putInt(highestVersion);
        digest.ifPresent(value -> out.putLong(value).put(detail));
        return data;
    }

    /** Returns the call or the answer in the data of an entry; empty if it is something else. */
    public static Optional<DigestProbe> decode(byte[] data) {
        if (data.length < BYTES || data[0] != REGISTRATION) {
            return Optional.empty();
        }
        ByteBuffer in = ByteBuffer.wrap(data).position(NAME_BYTES);
        return in.getLong(1) != 0 || in.getLong() != TOO_OLD
                ? Optional.empty()
                : Optional.of(new DigestProbe(
                        in.getLong(),
                        in.getLong(),
                        in.getInt(),
                        in.remaining() < Long.BYTES ? OptionalLong.empty() : OptionalLong.of(in.getLong()),
                        in.hasRemaining() ? Arrays.copyOfRange(data, in.position(), data.length) : NO_DETAIL));
    }
}
