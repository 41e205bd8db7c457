package dev.keelraft.groups.host;

import java.util.function.Consumer;

/**
 * Bounds the open requests of a process, in number and in bytes. A group may take only as much as is still free. So
 * groups that cannot commit leave space for the others.
 */
final class Admission {
    /** A request takes one unit, and another one for each full {@link #UNIT_BYTES}. */
    static final int MAX_UNITS = 20_000;

    static final int UNIT_BYTES = 2 << 10;

    /** The units of one group. */
    static final class Account {
        private int units;
    }

    private int units;

    boolean admits(Account account) {
        return account.units < MAX_UNITS - units;
    }

    /** Counts a request until its reply, which must be called exactly once. */
    Consumer<Outcome> count(Account account, int bytes, Consumer<Outcome> reply) {
        int cost = 1 + bytes / UNIT_BYTES;
        account.units += cost;
        units += cost;
        return outcome -> {
            account.units -= cost;
            units -= cost;
            reply.accept(outcome);
        };
    }

    boolean isIdle() {
        return units == 0;
    }
}
