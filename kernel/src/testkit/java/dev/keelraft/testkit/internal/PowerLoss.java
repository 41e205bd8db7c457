package dev.keelraft.testkit.internal;

import java.util.Random;

/**
 * Decides what a power loss leaves of data that was written but not forced. The file system asks once about each part:
 * directories from the root down, each with its changes first, then its files in the order of their names, each file
 * with its length first and then its sectors from the first to the last. So the answers can be the bits of a number,
 * and all numbers give all outcomes.
 */
public interface PowerLoss {
    /** Returns whether a change of a directory has happened. */
    boolean keepsChange();

    /** Returns whether a file has its new length. */
    boolean keepsLength();

    /**
     * Decides about one sector.
     *
     * @param disk the old bytes of the file; the method changes them between the two offsets
     * @param cache the newest bytes of the file
     * @param from the offset of the first written byte in the sector
     * @param to the end of the written bytes in the sector
     */
    void sector(byte[] disk, byte[] cache, int from, int to);

    /**
     * Returns random decisions. "All", "nothing" and "a few of many" have their own probabilities, because independent
     * decisions hardly ever give them.
     */
    static PowerLoss random(Random random, Damage damage) {
        double chance = new double[] {0.0, 0.1, 0.5, 0.9, 1.0}[random.nextInt(5)];
        return new PowerLoss() {
            @Override
            public boolean keepsChange() {
                return damage == Damage.LENGTHS_ALONE || (damage != Damage.BYTES_ALONE && random.nextDouble() < chance);
            }

            @Override
            public boolean keepsLength() {
                return damage == Damage.LENGTHS_ALONE || (damage != Damage.BYTES_ALONE && random.nextDouble() < chance);
            }

            @Override
            public void sector(byte[] disk, byte[] cache, int from, int to) {
                boolean damaged = random.nextInt(4) == 0;
                boolean kept = random.nextDouble() < chance;
                switch (damage) {
                    case LENGTHS_ALONE -> {}
                    case BYTES_ALONE -> copy(cache, disk, from, to);
                    case TORN -> {
                        for (int i = from; damaged && i < to; i++) {
                            disk[i] = random.nextBoolean() ? cache[i] : disk[i];
                        }
                    }
                    case HALVES -> {
                        if (damaged) {
                            int middle = (from + to) / 2;
                            boolean first = random.nextBoolean();
                            copy(cache, disk, first ? from : middle, first ? middle : to);
                        }
                    }
                    case GARBAGE -> {
                        for (int i = from; damaged && i < to; i++) {
                            disk[i] = (byte) random.nextInt();
                        }
                    }
                    case NONE -> damaged = false;
                }
                if (kept && !damaged && damage != Damage.LENGTHS_ALONE) {
                    copy(cache, disk, from, to);
                }
            }
        };
    }

    /**
     * Returns a power loss that keeps every name and every length, and those sectors whose bit is set. The other
     * sectors have their old bytes.
     */
    static PowerLoss keeping(long sectors) {
        return keeping(sectors, Lost.AS_BEFORE, new Random(0));
    }

    /** The content of a sector that is not kept. */
    enum Lost {
        AS_BEFORE,
        FIRST_HALF_NEW,
        SECOND_HALF_NEW,
        GARBAGE
    }

    /**
     * Returns a power loss that keeps every name and every length, and those sectors whose bit is set. {@code others}
     * decides about the other sectors.
     */
    static PowerLoss keeping(long sectors, Lost others, Random garbage) {
        return new PowerLoss() {
            private int next;

            @Override
            public boolean keepsChange() {
                return true;
            }

            @Override
            public boolean keepsLength() {
                return true;
            }

            @Override
            public void sector(byte[] disk, byte[] cache, int from, int to) {
                int middle = (from + to) / 2;
                if ((sectors >> next++ & 1) == 1) {
                    copy(cache, disk, from, to);
                } else if (others == Lost.FIRST_HALF_NEW) {
                    copy(cache, disk, from, middle);
                } else if (others == Lost.SECOND_HALF_NEW) {
                    copy(cache, disk, middle, to);
                } else if (others == Lost.GARBAGE) {
                    for (int i = from; i < to; i++) {
                        disk[i] = (byte) garbage.nextInt();
                    }
                }
            }
        };
    }

    /** Returns a power loss that keeps all names or none, all lengths or none, and all written bytes or none. */
    static PowerLoss allOf(boolean names, boolean lengths, boolean bytes) {
        return new PowerLoss() {
            @Override
            public boolean keepsChange() {
                return names;
            }

            @Override
            public boolean keepsLength() {
                return lengths;
            }

            @Override
            public void sector(byte[] disk, byte[] cache, int from, int to) {
                if (bytes) {
                    copy(cache, disk, from, to);
                }
            }
        };
    }

    private static void copy(byte[] source, byte[] target, int from, int to) {
        System.arraycopy(source, from, target, from, to - from);
    }
}
