package dev.keelraft.sqlite;

import dev.keelraft.host.internal.state.Overrun;
import dev.keelraft.host.internal.state.StoreHooks;
import java.util.Optional;

/**
 * What has become of the limits that one member can exceed and another not: processor time, written bytes and memory. A
 * host lets its group decide about such a command: see {@link Overrun}.
 */
final class OwnLimits {
    static final String REFUSAL = "the SQL has run for too long, written too much, or needed too much memory."
            + " Look for an endless recursion, or split the work";

    private boolean isRefused;
    private boolean areLifted;
    private Optional<String> exceeded = Optional.empty();

    /** See {@link StoreHooks#settle}. */
    void settle(boolean refuses) {
        isRefused = refuses;
        areLifted = !refuses;
    }

    /** Returns whether the group has refused the present command. */
    boolean isRefused() {
        return isRefused;
    }

    /** Returns whether another member has executed the present command. */
    boolean areLifted() {
        return areLifted;
    }

    void exceed(String limit) {
        exceeded = Optional.of(limit);
    }

    /** Says which limit the present command has exceeded. */
    Optional<String> exceeded() {
        return exceeded;
    }

    /** Ends the present command. */
    void reset() {
        isRefused = false;
        areLifted = false;
        exceeded = Optional.empty();
    }
}
