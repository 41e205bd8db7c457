package dev.keelraft.testkit;

/** How the settings of the members of a run relate to each other. */
enum Variety {
    /** The run draws its settings once. No fault is aimed, so the group has calm times between its faults. */
    FIXED,
    /** All members have the default settings of {@link dev.keelraft.RaftConfig}, as most users run them. */
    DEFAULTS,
    /** Each member draws settings at each start, see {@link MemberSettings}. */
    UNEQUAL;

    /** Returns the variety of a seed. The modulus is a prime, because tests select their options by the lowest bits. */
    static Variety of(long seed) {
        int remainder = Math.floorMod(seed, 13);
        return remainder < 4 ? FIXED : remainder < 7 ? DEFAULTS : UNEQUAL;
    }
}
