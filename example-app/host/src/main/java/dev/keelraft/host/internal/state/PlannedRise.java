package dev.keelraft.host.internal.state;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;

/**
 * A rise of the version that carries its migration, so that it succeeds or fails alike on members with any code.
 *
 * @param from the entry has no effect at another version
 * @param to equal to {@code from} in the entry that opens the {@linkplain StoreHooks#hasPassedGate gate}
 * @param asked the entry has no effect if the group has any other member
 * @param plan see {@link StoreHooks#plan}
 */
public record PlannedRise(int from, int to, Set<Long> asked, byte[] plan) {
    private static final int HEAD_BYTES = Proposal.NAME_BYTES + 3 * Integer.BYTES;

    /**
     * How such an entry has ended on this member.
     *
     * @param failure why the migration has failed; otherwise empty
     */
    public record Result(long index, String failure) {
        public static final Result NONE = new Result(0, "");
    }

    /* After an empty name: u32 from, to, count; u64 for each member; the plan. */
    public byte[] encode() {
        byte[] data = new byte[HEAD_BYTES + asked.size() * Long.BYTES + plan.length];
        ByteBuffer out = ByteBuffer.wrap(data).put(Proposal.PLANNED_RISE).position(Proposal.NAME_BYTES);
        out.putInt(from).putInt(to).putInt(asked.size());
        asked.forEach(out::putLong);
        out.put(plan);
        return data;
    }

    static boolean isWellFormed(byte[] data) {
        return data.length >= HEAD_BYTES
                && Integer.toUnsignedLong(ByteBuffer.wrap(data).getInt(HEAD_BYTES - Integer.BYTES))
                        <= (data.length - HEAD_BYTES) / Long.BYTES;
    }

    static PlannedRise decode(byte[] data) {
        ByteBuffer in = ByteBuffer.wrap(data).position(Proposal.NAME_BYTES);
        int from = in.getInt();
        int to = in.getInt();
        Set<Long> asked = new TreeSet<>();
        for (int left = in.getInt(); left > 0; left--) {
            asked.add(in.getLong());
        }
        return new PlannedRise(from, to, asked, Arrays.copyOfRange(data, in.position(), data.length));
    }
}
