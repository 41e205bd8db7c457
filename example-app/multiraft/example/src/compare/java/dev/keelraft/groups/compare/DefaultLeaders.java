package dev.keelraft.groups.compare;

/** Where the library puts the leaders by default. A measurement begins when they are there, and times out if this rule is outdated. */
final class DefaultLeaders {
    private DefaultLeaders() {}

    /** Returns the process that should lead a group with voters on the processes 1 to 3. */
    static int of(long group) {
        return 1 + (int) ((((group * 0x9e3779b97f4a7c15L) >>> 32) * 3) >>> 32);
    }
}
