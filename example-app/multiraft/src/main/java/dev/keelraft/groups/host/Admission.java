package dev.keelraft.groups.host;

import java.util.function.Consumer;

/**
 * Bounds the open requests of a process, in number and in bytes. A group may take only as much as is still free. So
 * groups that cannot commit leave space for the others.
 */
final class Admission {
    /** The units of one group. */
    static final class Account {
        private int units;
    }

    private final int maxUnits;
    private int units;

    Admission(int maxUnits) {
        this.maxUnits = maxUnits;
    }

    boolean admits(Account account) {
        return account.units < maxUnits - units;
    }

    /** Counts a request until its reply, which must be called exactly once. */
    Consumer<Response> count(Account account, int bytes, Consumer<Response> reply) {
        int cost = Limits.unitsOf(bytes);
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
