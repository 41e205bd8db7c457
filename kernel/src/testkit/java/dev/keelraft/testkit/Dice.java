package dev.keelraft.testkit;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Random numbers that are equal on every JVM and in every version: SplitMix64 with its own bounded {@code nextInt}. The
 * JDK specifies the bounded algorithm only for {@link java.util.Random}, which is slower because it is thread-safe.
 */
public final class Dice implements RandomGenerator {
    private long state;

    /** Creates a generator; equal seeds give equal numbers. */
    public Dice(long seed) {
        state = seed;
    }

    @Override
    public long nextLong() {
        state += 0x9e3779b97f4a7c15L;
        return mix(state);
    }

    static long mix(long value) {
        long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }

    @Override
    public int nextInt() {
        return (int) (nextLong() >>> 32);
    }

    /** Returns a number in {@code [0, bound)}. */
    @Override
    public int nextInt(int bound) {
        return (int) (((nextLong() >>> 32) * bound) >>> 32);
    }

    @Override
    public boolean nextBoolean() {
        return nextLong() < 0;
    }

    /** Returns a number in {@code [low, high]}. */
    public int between(int low, int high) {
        return low + nextInt(high - low + 1);
    }

    /** Returns true with a probability of {@code permille} in a thousand. */
    public boolean chance(int permille) {
        return permille > 0 && nextInt(1000) < permille;
    }

    <T> T of(List<T> list) {
        return list.get(nextInt(list.size()));
    }

    /** Returns an independent generator: its numbers do not depend on how this one is used afterwards. */
    Dice fork() {
        return new Dice(nextLong());
    }

    /** Returns an independent generator, without an effect on the numbers of this one. */
    Dice aside() {
        return new Dice(mix(~state));
    }
}
