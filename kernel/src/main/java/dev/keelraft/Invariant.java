package dev.keelraft;

/**
 * Checks for facts that always hold, unless the kernel or its environment is broken. A check costs one comparison, and
 * allocates nothing.
 */
final class Invariant {
    private Invariant() {}

    /**
     * Fails the node if a fact does not hold.
     *
     * @param fact in positive form, with {@code %d} for each of the two numbers
     */
    static void check(boolean holds, String fact, long a, long b) {
        if (!holds) {
            throw broken(fact, a, b);
        }
    }

    private static RaftFailedException broken(String fact, long a, long b) {
        // String.format would be half of the kernel where it is compiled to JavaScript.
        int first = fact.indexOf("%d");
        int second = fact.indexOf("%d", first + 2);
        String text = fact.substring(0, first) + a + fact.substring(first + 2, second) + b + fact.substring(second + 2);
        return new RaftFailedException(FailureCause.INVARIANT, "does not hold: " + text, null);
    }
}
