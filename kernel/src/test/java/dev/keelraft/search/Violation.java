package dev.keelraft.search;

import org.jspecify.annotations.Nullable;

/** A broken rule. The message begins with the name of the rule. */
final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1;

    enum Rule {
        ELECTION_SAFETY,
        ONLY_VOTERS_WIN,
        LEADER_COMPLETENESS,
        STATE_MACHINE_SAFETY,
        DURABLE_COMMITS,
        FRESH_READS,
        NO_FAILURE;

        Violation broken(String how) {
            return new Violation(this + ": " + how, null);
        }
    }

    Violation(RuntimeException failure) {
        this(Rule.NO_FAILURE + ": " + failure, failure);
    }

    private Violation(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
