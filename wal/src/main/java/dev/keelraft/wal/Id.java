package dev.keelraft.wal;

import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** A random number of 128 bits that identifies a log, or the incarnation of a member. */
record Id(long low, long high) {
    static Id random(RandomGenerator random) {
        return new Id(random.nextLong(), random.nextLong());
    }

    void writeTo(ByteBuffer out) {
        out.putLong(low).putLong(high);
    }

    static Id read(ByteBuffer in, int at) {
        return new Id(in.getLong(at), in.getLong(at + 8));
    }

    UUID toUuid() {
        return new UUID(high, low);
    }

    /* The generated method makes a new JVM load and generate 90 classes. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Id that && low == that.low && high == that.high;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(low) + Long.hashCode(high);
    }
}
