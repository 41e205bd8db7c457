package dev.keelraft.host.transport;

/** Checks the sizes and limits that a transport passes. A negative one would switch a bound off without a sign. */
final class Sizes {
    private Sizes() {}

    static void check(String name, long size) {
        if (size < 0) {
            throw new IllegalArgumentException(name + " is negative: " + size);
        }
    }
}
